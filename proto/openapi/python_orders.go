package main

import (
	"fmt"
	"slices"
	"strings"

	"google.golang.org/protobuf/compiler/protogen"
)

// checkoutCalls are the methods of the clients' orders.
var checkoutCalls = strings.Fields("PriceCart HoldCart CommitOrder ReleaseOrder RefundOrder ReversePayment GetOrder")

// checkoutFields are the fields that a checkout must state, although the schema lets other callers omit them.
var checkoutFields = strings.Fields("HoldCartRequest.lines CartLine.price_minor CommitOrderRequest.revision CommitOrderRequest.amount_minor")

func requiredInCheckout(f *protogen.Field) bool {
	return required(f) || slices.Contains(checkoutFields, strings.TrimPrefix(string(f.Desc.FullName()), "coffer.v1."))
}

// pythonGiftCardCheck is the one method of orders that is not a call of the API. Its verbs take "def" and "", or
// "async def" and "await ".
const pythonGiftCardCheck = `
    %s check_gift_card(self, *, code: str, customer: str | None = None, address: str | None = None) -> messages.CheckCodeResponse:
        """Returns a gift card's balance_minor, and the held_minor that unpaid orders hold beside it. A refused code raises
        no error: the response is not valid, and has a rejection.

        A wrong code counts as a guess of the customer and of the shopper's IP address, so state at least one of them.
        """
        return %sself._unary("CouponService/CheckCode", messages.CheckCodeResponse, gift_card_check(code, customer, address))
`

// pythonOrders generates the module of a checkout's calls, whose types require what a checkout must state.
type pythonOrders struct {
	modules                      *pythonModules
	items, methods, asyncMethods strings.Builder
	declared                     map[string]bool // the names in items
}

func (o *pythonOrders) file() []byte {
	return []byte(pythonHeader + `"""The calls of a checkout, which are the attribute orders of each client."""

from __future__ import annotations

from typing import Dict, List, TypedDict

from .._codec import AsyncService, Duration, NotRequired, Service, Timestamp, check_prices, gift_card_check
from . import messages
` + o.items.String() + `

class Orders(Service):
    """The calls of a checkout. Each ends after 5 seconds, unless the client has another deadline."""
` + o.methods.String() + fmt.Sprintf(pythonGiftCardCheck, "def", "") + `

class AsyncOrders(AsyncService):
    """Orders for asyncio."""
` + o.asyncMethods.String() + fmt.Sprintf(pythonGiftCardCheck, "async def", "await "))
}

// method writes a call of both classes. If the response has nothing but the order, the call returns the order.
func (o *pythonOrders) method(m *protogen.Method) {
	call := o.modules.call(m, o.fieldType, func(f *protogen.Field) bool {
		isOrderOfHold := m.GoName == "HoldCart" && f.Desc.Name() == "order_id" // which PriceCart may omit
		return isOrderOfHold || requiredInCheckout(f)
	})

	result, key := call.response, ""
	if fields := m.Output.Fields; len(fields) == 1 {
		result, key = o.modules.fieldType(fields[0], "messages."), fmt.Sprintf("[%q]", fields[0].Desc.Name())
	}

	check := ""
	if m.Input.GoIdent.GoName == "HoldCartRequest" {
		check = "check_prices(lines)\n        "
	}

	ending := "        return response" + key + "\n"
	o.methods.WriteString(call.text("def", result, check+"response = self._unary") + ending)
	o.asyncMethods.WriteString(call.text("async def", result, check+"response = await self._unary") + ending)
}

// fieldType returns the annotation of a request's field, and declares the items of a list with their required keys.
func (o *pythonOrders) fieldType(f *protogen.Field, prefix string) string {
	if !f.Desc.IsList() || f.Message == nil {
		return o.modules.fieldType(f, prefix)
	}

	name := f.Message.GoIdent.GoName
	if o.declared[name] {
		return "List[" + name + "]"
	}

	o.declared[name] = true
	fmt.Fprintf(&o.items, "\n\nclass %s(TypedDict):\n%s", name, docstring("    ", commentText(f.Message.Comments)))

	for _, key := range f.Message.Fields {
		typ := o.modules.fieldType(key, prefix)
		if !requiredInCheckout(key) {
			typ = "NotRequired[" + typ + "]"
		}
		fmt.Fprintf(&o.items, "%s    %s: %s\n", wrap("    #: ", commentText(key.Comments)), key.Desc.Name(), typ)
	}
	return "List[" + name + "]"
}
