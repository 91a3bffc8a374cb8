# Generated from the schema by proto/generate; do not edit.
"""The six calls of a checkout, which are the attribute orders of each client."""

from __future__ import annotations

from typing import Dict, List, TypedDict

from .._codec import AsyncService, Duration, NotRequired, Service
from . import messages


class CartLine(TypedDict):
    """CartLine is goods or shipping in a cart.
    """
    line_id: str
    #: The number of units. Defaults to 1.
    quantity: NotRequired[int]
    #: The price of all units together, before any discount.
    price_minor: int
    #: Marks a charge for shipping. Of the coupons, only one for free shipping lowers it.
    shipping: NotRequired[bool]
    #: A tax on top of the discounted price, such as 8.875. It is rounded half up. Leave it 0 if the price includes
    #: tax.
    tax_percent: NotRequired[float]
    #: If true, the line gets no discount, and does not count towards a coupon's minimum.
    no_discount: NotRequired[bool]
    #: Marks a gift card that is being bought. Only money can pay for it.
    gift_card: NotRequired[bool]


class CartDiscount(TypedDict):
    """CartDiscount is a discount that the shop has computed itself. It is given whole or not at all.
    """
    #: The campaign that pays.
    campaign: str
    amount_minor: int
    #: The lines that it lowers. Defaults to all goods.
    line_ids: NotRequired[List[str]]


class RefundLine(TypedDict):
    line_id: str
    quantity: int


class Orders(Service):
    """The calls of a checkout. Each ends after 5 seconds, unless the client has another deadline."""

    def hold_cart(
        self,
        *,
        order_id: str,
        currency: str,
        lines: List[CartLine],
        codes: List[str] | None = None,
        customer: str | None = None,
        address: str | None = None,
        use_wallet: bool | None = None,
        discounts: List[CartDiscount] | None = None,
        minimum_charge_minor: int | None = None,
        ttl: Duration | None = None,
        attributes: Dict[str, str] | None = None,
        correlation_id: str | None = None,
    ) -> messages.HoldCartResponse:
        """HoldCart sets aside the discounts and gift cards of a cart, and returns the amount to charge. Call it
        whenever the cart changes, with all its lines and codes. For shoes of 100.00, a coupon of 10 % and a gift
        card of 50.00, 40.00 are due. Keep the response's revision with the payment, and pass both to CommitOrder.

        A code or discount that cannot be used is left out, and listed in refused. An overload, an outage or a
        payment in flight is an error, and never a higher price. A paid order is rejected with ORDER_PAID.

        Each call renews the holds. If the result has not changed, it keeps its revision. A payment for an earlier
        revision, or after the holds have ended, still spends what that revision has promised, as far as the funds
        allow.

        currency: The currency of all amounts, such as BRL.

        lines: The goods and shipping.

        codes: Coupon codes and gift cards, as the shopper typed them. A repeated code counts once. The first coupon
        that fits applies, and gift cards pay in the order listed.

        customer: The customer, who must have logged in. Leave it empty for a guest.

        address: The shopper's IP address. Wrong codes are counted by customer and by address.

        use_wallet: If true, the customer's store credit pays what the gift cards leave. That is the wallet which
        GetWallet finds under the customer's id. It has no effect for a guest.

        discounts: The shop's own discounts, which need no code. They apply before the coupon.

        minimum_charge_minor: The least that your payment provider can charge. Gift cards and store credit pay
        everything, or leave this much.

        ttl: How long the holds last from now. Defaults to 15 minutes.

        attributes: Further attributes by which limits are counted, as in HoldOrder.

        correlation_id: An id for tracing. It does not affect the result.
        """
        response = self._unary("ReservationService/HoldCart", messages.HoldCartResponse, {
            "order_id": order_id,
            "currency": currency,
            "lines": lines,
            "codes": codes,
            "customer": customer,
            "address": address,
            "use_wallet": use_wallet,
            "discounts": discounts,
            "minimum_charge_minor": minimum_charge_minor,
            "ttl": ttl,
            "attributes": attributes,
            "correlation_id": correlation_id,
        })
        return response

    def commit_order(
        self,
        *,
        order_id: str,
        revision: int,
        payment_id: str | None = None,
        quotes: Dict[str, messages.Quote] | None = None,
        paid: bool | None = None,
        amount_minor: int,
        currency: str | None = None,
        channel: str | None = None,
        correlation_id: str | None = None,
    ) -> messages.Order:
        """CommitOrder spends one revision of an order, entirely or not at all. It first takes expired holds again,
        if their budget's late_commit policy allows it. With paid, it reports a successful payment and is not
        rejected.

        The same policy applies after ReleaseOrder, and wallets reclaim by default. While a hold lasts, the order
        can spend a gift card or code that has since expired, or a code that was revoked.

        After HoldCart, it requires revision and amount_minor, and paid unless that amount is 0.

        revision: The revision that was paid. 0 means the one that the payment is already bound to, or else the
        current one. Without paid, an older revision is rejected with STALE_REVISION, unless this payment is in
        flight for it.

        If a later revision only adds to the paid revision, the addition stays held until it is paid or expires. If
        the later revision lowers or removes anything, the payment discards it, and takes the freed money again as
        late_commit allows. With REJECT, the order is then underpaid although no hold has expired.

        An order remembers its last eight revisions, and those of its known payments. A payment for an older or
        skipped revision spends nothing and opens a case. A payment for a revision that has yet to arrive waits, and
        opens a case after facts.deadline.

        payment_id: The payment's id. A payment buys one revision: repeating the commit spends nothing that was
        added since. Only a commit without paid that names the current, higher revision lets the same payment buy an
        edit.

        quotes: New quotes by benefit key. The lines of each must add up to the benefit's amount.

        paid: True if the customer has already paid, so that the command must not be rejected. It spends what is
        held for the revision, even an older one, and takes the rest as late_commit allows. If anything is missing,
        a case is opened and Order.note says why. It cannot be combined with quotes.

        amount_minor: The payment's amount. If unset, it counts as what was due when its revision was held. A higher
        amount for the same payment replaces the earlier one. Without paid, less than is due is rejected with
        PAYMENT_TOO_LOW.

        currency: The currency of amount_minor. Defaults to that of the total. Any other gives the verdict REVIEW.

        channel: The channel whose statements must list the payment; it requires payment_id. If the order has a
        total, closing a statement opens a case for a payment that the channel lacks. The first channel that is
        named stands.

        correlation_id: An id for tracing. It does not affect the result.
        """
        response = self._unary("ReservationService/CommitOrder", messages.CommitOrderResponse, {
            "order_id": order_id,
            "revision": revision,
            "payment_id": payment_id,
            "quotes": quotes,
            "paid": paid,
            "amount_minor": amount_minor,
            "currency": currency,
            "channel": channel,
            "correlation_id": correlation_id,
        })
        return response["order"]

    def release_order(
        self,
        *,
        order_id: str,
        revision: int | None = None,
        correlation_id: str | None = None,
    ) -> messages.Order:
        """ReleaseOrder returns every hold of an order to its budget, even if a payment is in flight.

        The release of a paid order is rejected with ILLEGAL_STATE and changes nothing. Return everything with
        RefundOrder instead.

        revision: The last revision that was sent. A HoldOrder up to this revision is rejected even if it arrives
        later, and an order that holds a higher revision is not released. 0 means the order's current revision.

        correlation_id: An id for tracing. It does not affect the result.
        """
        response = self._unary("ReservationService/ReleaseOrder", messages.ReleaseOrderResponse, {
            "order_id": order_id,
            "revision": revision,
            "correlation_id": correlation_id,
        })
        return response["order"]

    def refund_order(
        self,
        *,
        order_id: str,
        refund_id: str,
        lines: List[RefundLine] | None = None,
        amounts_minor: Dict[str, int] | None = None,
        everything: bool | None = None,
        undo: bool | None = None,
        payment_id: str | None = None,
        keep_wallets: bool | None = None,
        payment_amount_minor: int | None = None,
        fee_minor: int | None = None,
        goodwill_minor: int | None = None,
        goodwill_line_id: str | None = None,
        reason: str | None = None,
        correlation_id: str | None = None,
    ) -> messages.Order:
        """RefundOrder refunds order lines, amounts or everything, over all benefits of a paid order, and returns
        each benefit's share. A refund id takes effect once, and a rejected refund moves nothing. If the order has
        priced lines, a return says what the customer is owed, and a payment's amount alone reports a payout.

        An approval rule for refunds counts the whole value of a return, except money that the same call reports as
        paid out. Credits return to the grants that paid, the last grant first, and keep their expiry. An archived
        order answers GONE, and also gets a case if the call names a payment or is an undo.

        refund_id: The refund's id within the order. The same id with other lines or amounts is an
        IDEMPOTENCY_CONFLICT.

        lines: The units that come back. Each benefit returns what its quote allots to them, and one without a quote
        returns nothing. Zero-cost uses return once every quoted unit is back and nothing remains spent. Priced
        lines need no quotes: the total falls by their price, each benefit gets its share back, and the order owes
        the rest.

        amounts_minor: Amounts by benefit key, such as for a gift card alone. If the benefit's quote has one of the
        lines, the amount must be its share, or 0 to leave the benefit out. For a zero-cost benefit, 0 returns its
        use.

        everything: Refunds all that is still spent, returns zero-cost uses and releases an unpaid edit. Until this
        refund is undone, the undo or the late report of another one moves nothing. It excludes lines and
        amounts_minor. On an order with priced lines, and without payment_id and keep_wallets, it is the return of
        all lines, whose money is then owed.

        undo: Takes the refund back, because it failed or a dispute was won. Only the order and refund ids are read.
        If the undo arrives first, the refund never takes effect. What cannot be taken back opens a case; repeat the
        undo to collect it.

        payment_id: The payment that the provider has refunded. With it, a refund that does not fit yet is not
        rejected: it waits for the payment's commit, and opens a case if it still does not fit after facts.deadline.
        Refunding everything of a duplicate payment returns no benefit.

        keep_wallets: With everything, leaves gift cards and store credit spent. Use it if only the bank payment has
        gone back, as in a chargeback. With payment_id, only what that payment bought returns while another payment
        stands.

        payment_amount_minor: What the payment gives back; it requires payment_id, unless it is 0. The order's total
        falls by this amount and the benefits' shares. Alone, it first pays back an overpayment, and is otherwise
        goodwill or a partial capture. It excludes everything. After a refund of lines without it, Coffer cannot say
        what is due for an edit; a repeat of the refund may add it.

        On an order with priced lines, it is a payout instead, which leaves the total as it is. It first pays back
        an overpayment, and then what is owed. Report a payout under an id of its own, so that it can be undone
        alone.

        A payout beyond what is owed, or before its return, leaves the order UNDERPAID.

        fee_minor: What the shop keeps of the returned lines' price. It comes from their money share, and then from
        the shares of wallets, and stays in the total. It requires priced lines.

        goodwill_minor: Lowers the total and the lines' money shares although no goods come back, so that the order
        owes this amount. It requires priced lines, and excludes lines, amounts_minor and everything.

        goodwill_line_id: The line that the goodwill is for. Only its money share falls, so a later return of the
        line owes that much less. The goodwill cannot exceed that share. By default, all lines bear the goodwill in
        proportion.

        reason: Why the refund or its undo is made. Only ExplainOrder and the console show it, and the erasure of
        the order's customer removes it. A repeat does not change it.

        correlation_id: An id for tracing. It does not affect the result.
        """
        response = self._unary("ReservationService/RefundOrder", messages.RefundOrderResponse, {
            "order_id": order_id,
            "refund_id": refund_id,
            "lines": lines,
            "amounts_minor": amounts_minor,
            "everything": everything,
            "undo": undo,
            "payment_id": payment_id,
            "keep_wallets": keep_wallets,
            "payment_amount_minor": payment_amount_minor,
            "fee_minor": fee_minor,
            "goodwill_minor": goodwill_minor,
            "goodwill_line_id": goodwill_line_id,
            "reason": reason,
            "correlation_id": correlation_id,
        })
        return response["order"]

    def reverse_payment(
        self,
        *,
        order_id: str,
        reversal_id: str,
        payment_id: str | None = None,
        amount_minor: int | None = None,
        wallets: messages.ReversalWallets | None = None,
        undo: bool | None = None,
        reason: str | None = None,
        correlation_id: str | None = None,
    ) -> messages.Order:
        """ReversePayment reports that a payment has gone back, though no goods did: a cancelled authorization, a
        failed capture, a chargeback, or the refund of a duplicate. Once all of it is back, the benefits that it
        bought return, unless the other payments cover the order. A reversal that arrives before its payment waits
        for it.

        If the payment bought an edit, the earlier revision applies again. If it was the only payment, the verdict
        is UNDERPAID while a wallet stays spent, and otherwise UNPAID, which opens no case. If the customer then
        pays for an older revision, that revision's benefits are not spent: the payment is compared with the
        revision that was paid first.

        If the order owes money, a reversal lowers that debt first. Reversing a payment for priced lines that you
        have paid out in full opens a case, because the customer has the money twice.

        If the reversal's approval is denied, or some benefits are archived, the verdict is REVIEW, and a case opens
        by facts.deadline. Undo a mistaken reversal. Otherwise call ResolveFact, which gets FACT_ILLEGAL_STATE while
        the request for approval is open. The payment then counts as gone, the benefits stay spent, and a new case
        shows what the order lacks.

        reversal_id: The reversal's id within the order, such as that of the dispute. It must differ from the ids of
        the order's refunds.

        payment_id: The payment that has gone back. Required unless undo is set.

        amount_minor: How much has gone back. If unset, all of it has. A part returns no benefit, and parts that
        reach the whole act as the whole. Together, reversals never count for more than the payment.

        wallets: Whether gift cards and store credit return with the other benefits. Required unless undo is set.

        undo: Takes the reversal back, as when a dispute is won. Only the order and reversal ids are read. It is
        final for this id, and spends the benefits again only if the paid revision lacks them.

        reason: As in RefundOrder.

        correlation_id: An id for tracing. It does not affect the result.
        """
        response = self._unary("ReservationService/ReversePayment", messages.ReversePaymentResponse, {
            "order_id": order_id,
            "reversal_id": reversal_id,
            "payment_id": payment_id,
            "amount_minor": amount_minor,
            "wallets": wallets,
            "undo": undo,
            "reason": reason,
            "correlation_id": correlation_id,
        })
        return response["order"]

    def get_order(
        self,
        *,
        order_id: str,
    ) -> messages.GetOrderResponse:
        """GetOrder returns an order's state, benefits and refunds. An unknown order is RESERVATION_NOT_FOUND.
        """
        response = self._unary("ReservationService/GetOrder", messages.GetOrderResponse, {
            "order_id": order_id,
        })
        return response


class AsyncOrders(AsyncService):
    """Orders for asyncio."""

    async def hold_cart(
        self,
        *,
        order_id: str,
        currency: str,
        lines: List[CartLine],
        codes: List[str] | None = None,
        customer: str | None = None,
        address: str | None = None,
        use_wallet: bool | None = None,
        discounts: List[CartDiscount] | None = None,
        minimum_charge_minor: int | None = None,
        ttl: Duration | None = None,
        attributes: Dict[str, str] | None = None,
        correlation_id: str | None = None,
    ) -> messages.HoldCartResponse:
        """HoldCart sets aside the discounts and gift cards of a cart, and returns the amount to charge. Call it
        whenever the cart changes, with all its lines and codes. For shoes of 100.00, a coupon of 10 % and a gift
        card of 50.00, 40.00 are due. Keep the response's revision with the payment, and pass both to CommitOrder.

        A code or discount that cannot be used is left out, and listed in refused. An overload, an outage or a
        payment in flight is an error, and never a higher price. A paid order is rejected with ORDER_PAID.

        Each call renews the holds. If the result has not changed, it keeps its revision. A payment for an earlier
        revision, or after the holds have ended, still spends what that revision has promised, as far as the funds
        allow.

        currency: The currency of all amounts, such as BRL.

        lines: The goods and shipping.

        codes: Coupon codes and gift cards, as the shopper typed them. A repeated code counts once. The first coupon
        that fits applies, and gift cards pay in the order listed.

        customer: The customer, who must have logged in. Leave it empty for a guest.

        address: The shopper's IP address. Wrong codes are counted by customer and by address.

        use_wallet: If true, the customer's store credit pays what the gift cards leave. That is the wallet which
        GetWallet finds under the customer's id. It has no effect for a guest.

        discounts: The shop's own discounts, which need no code. They apply before the coupon.

        minimum_charge_minor: The least that your payment provider can charge. Gift cards and store credit pay
        everything, or leave this much.

        ttl: How long the holds last from now. Defaults to 15 minutes.

        attributes: Further attributes by which limits are counted, as in HoldOrder.

        correlation_id: An id for tracing. It does not affect the result.
        """
        response = await self._unary("ReservationService/HoldCart", messages.HoldCartResponse, {
            "order_id": order_id,
            "currency": currency,
            "lines": lines,
            "codes": codes,
            "customer": customer,
            "address": address,
            "use_wallet": use_wallet,
            "discounts": discounts,
            "minimum_charge_minor": minimum_charge_minor,
            "ttl": ttl,
            "attributes": attributes,
            "correlation_id": correlation_id,
        })
        return response

    async def commit_order(
        self,
        *,
        order_id: str,
        revision: int,
        payment_id: str | None = None,
        quotes: Dict[str, messages.Quote] | None = None,
        paid: bool | None = None,
        amount_minor: int,
        currency: str | None = None,
        channel: str | None = None,
        correlation_id: str | None = None,
    ) -> messages.Order:
        """CommitOrder spends one revision of an order, entirely or not at all. It first takes expired holds again,
        if their budget's late_commit policy allows it. With paid, it reports a successful payment and is not
        rejected.

        The same policy applies after ReleaseOrder, and wallets reclaim by default. While a hold lasts, the order
        can spend a gift card or code that has since expired, or a code that was revoked.

        After HoldCart, it requires revision and amount_minor, and paid unless that amount is 0.

        revision: The revision that was paid. 0 means the one that the payment is already bound to, or else the
        current one. Without paid, an older revision is rejected with STALE_REVISION, unless this payment is in
        flight for it.

        If a later revision only adds to the paid revision, the addition stays held until it is paid or expires. If
        the later revision lowers or removes anything, the payment discards it, and takes the freed money again as
        late_commit allows. With REJECT, the order is then underpaid although no hold has expired.

        An order remembers its last eight revisions, and those of its known payments. A payment for an older or
        skipped revision spends nothing and opens a case. A payment for a revision that has yet to arrive waits, and
        opens a case after facts.deadline.

        payment_id: The payment's id. A payment buys one revision: repeating the commit spends nothing that was
        added since. Only a commit without paid that names the current, higher revision lets the same payment buy an
        edit.

        quotes: New quotes by benefit key. The lines of each must add up to the benefit's amount.

        paid: True if the customer has already paid, so that the command must not be rejected. It spends what is
        held for the revision, even an older one, and takes the rest as late_commit allows. If anything is missing,
        a case is opened and Order.note says why. It cannot be combined with quotes.

        amount_minor: The payment's amount. If unset, it counts as what was due when its revision was held. A higher
        amount for the same payment replaces the earlier one. Without paid, less than is due is rejected with
        PAYMENT_TOO_LOW.

        currency: The currency of amount_minor. Defaults to that of the total. Any other gives the verdict REVIEW.

        channel: The channel whose statements must list the payment; it requires payment_id. If the order has a
        total, closing a statement opens a case for a payment that the channel lacks. The first channel that is
        named stands.

        correlation_id: An id for tracing. It does not affect the result.
        """
        response = await self._unary("ReservationService/CommitOrder", messages.CommitOrderResponse, {
            "order_id": order_id,
            "revision": revision,
            "payment_id": payment_id,
            "quotes": quotes,
            "paid": paid,
            "amount_minor": amount_minor,
            "currency": currency,
            "channel": channel,
            "correlation_id": correlation_id,
        })
        return response["order"]

    async def release_order(
        self,
        *,
        order_id: str,
        revision: int | None = None,
        correlation_id: str | None = None,
    ) -> messages.Order:
        """ReleaseOrder returns every hold of an order to its budget, even if a payment is in flight.

        The release of a paid order is rejected with ILLEGAL_STATE and changes nothing. Return everything with
        RefundOrder instead.

        revision: The last revision that was sent. A HoldOrder up to this revision is rejected even if it arrives
        later, and an order that holds a higher revision is not released. 0 means the order's current revision.

        correlation_id: An id for tracing. It does not affect the result.
        """
        response = await self._unary("ReservationService/ReleaseOrder", messages.ReleaseOrderResponse, {
            "order_id": order_id,
            "revision": revision,
            "correlation_id": correlation_id,
        })
        return response["order"]

    async def refund_order(
        self,
        *,
        order_id: str,
        refund_id: str,
        lines: List[RefundLine] | None = None,
        amounts_minor: Dict[str, int] | None = None,
        everything: bool | None = None,
        undo: bool | None = None,
        payment_id: str | None = None,
        keep_wallets: bool | None = None,
        payment_amount_minor: int | None = None,
        fee_minor: int | None = None,
        goodwill_minor: int | None = None,
        goodwill_line_id: str | None = None,
        reason: str | None = None,
        correlation_id: str | None = None,
    ) -> messages.Order:
        """RefundOrder refunds order lines, amounts or everything, over all benefits of a paid order, and returns
        each benefit's share. A refund id takes effect once, and a rejected refund moves nothing. If the order has
        priced lines, a return says what the customer is owed, and a payment's amount alone reports a payout.

        An approval rule for refunds counts the whole value of a return, except money that the same call reports as
        paid out. Credits return to the grants that paid, the last grant first, and keep their expiry. An archived
        order answers GONE, and also gets a case if the call names a payment or is an undo.

        refund_id: The refund's id within the order. The same id with other lines or amounts is an
        IDEMPOTENCY_CONFLICT.

        lines: The units that come back. Each benefit returns what its quote allots to them, and one without a quote
        returns nothing. Zero-cost uses return once every quoted unit is back and nothing remains spent. Priced
        lines need no quotes: the total falls by their price, each benefit gets its share back, and the order owes
        the rest.

        amounts_minor: Amounts by benefit key, such as for a gift card alone. If the benefit's quote has one of the
        lines, the amount must be its share, or 0 to leave the benefit out. For a zero-cost benefit, 0 returns its
        use.

        everything: Refunds all that is still spent, returns zero-cost uses and releases an unpaid edit. Until this
        refund is undone, the undo or the late report of another one moves nothing. It excludes lines and
        amounts_minor. On an order with priced lines, and without payment_id and keep_wallets, it is the return of
        all lines, whose money is then owed.

        undo: Takes the refund back, because it failed or a dispute was won. Only the order and refund ids are read.
        If the undo arrives first, the refund never takes effect. What cannot be taken back opens a case; repeat the
        undo to collect it.

        payment_id: The payment that the provider has refunded. With it, a refund that does not fit yet is not
        rejected: it waits for the payment's commit, and opens a case if it still does not fit after facts.deadline.
        Refunding everything of a duplicate payment returns no benefit.

        keep_wallets: With everything, leaves gift cards and store credit spent. Use it if only the bank payment has
        gone back, as in a chargeback. With payment_id, only what that payment bought returns while another payment
        stands.

        payment_amount_minor: What the payment gives back; it requires payment_id, unless it is 0. The order's total
        falls by this amount and the benefits' shares. Alone, it first pays back an overpayment, and is otherwise
        goodwill or a partial capture. It excludes everything. After a refund of lines without it, Coffer cannot say
        what is due for an edit; a repeat of the refund may add it.

        On an order with priced lines, it is a payout instead, which leaves the total as it is. It first pays back
        an overpayment, and then what is owed. Report a payout under an id of its own, so that it can be undone
        alone.

        A payout beyond what is owed, or before its return, leaves the order UNDERPAID.

        fee_minor: What the shop keeps of the returned lines' price. It comes from their money share, and then from
        the shares of wallets, and stays in the total. It requires priced lines.

        goodwill_minor: Lowers the total and the lines' money shares although no goods come back, so that the order
        owes this amount. It requires priced lines, and excludes lines, amounts_minor and everything.

        goodwill_line_id: The line that the goodwill is for. Only its money share falls, so a later return of the
        line owes that much less. The goodwill cannot exceed that share. By default, all lines bear the goodwill in
        proportion.

        reason: Why the refund or its undo is made. Only ExplainOrder and the console show it, and the erasure of
        the order's customer removes it. A repeat does not change it.

        correlation_id: An id for tracing. It does not affect the result.
        """
        response = await self._unary("ReservationService/RefundOrder", messages.RefundOrderResponse, {
            "order_id": order_id,
            "refund_id": refund_id,
            "lines": lines,
            "amounts_minor": amounts_minor,
            "everything": everything,
            "undo": undo,
            "payment_id": payment_id,
            "keep_wallets": keep_wallets,
            "payment_amount_minor": payment_amount_minor,
            "fee_minor": fee_minor,
            "goodwill_minor": goodwill_minor,
            "goodwill_line_id": goodwill_line_id,
            "reason": reason,
            "correlation_id": correlation_id,
        })
        return response["order"]

    async def reverse_payment(
        self,
        *,
        order_id: str,
        reversal_id: str,
        payment_id: str | None = None,
        amount_minor: int | None = None,
        wallets: messages.ReversalWallets | None = None,
        undo: bool | None = None,
        reason: str | None = None,
        correlation_id: str | None = None,
    ) -> messages.Order:
        """ReversePayment reports that a payment has gone back, though no goods did: a cancelled authorization, a
        failed capture, a chargeback, or the refund of a duplicate. Once all of it is back, the benefits that it
        bought return, unless the other payments cover the order. A reversal that arrives before its payment waits
        for it.

        If the payment bought an edit, the earlier revision applies again. If it was the only payment, the verdict
        is UNDERPAID while a wallet stays spent, and otherwise UNPAID, which opens no case. If the customer then
        pays for an older revision, that revision's benefits are not spent: the payment is compared with the
        revision that was paid first.

        If the order owes money, a reversal lowers that debt first. Reversing a payment for priced lines that you
        have paid out in full opens a case, because the customer has the money twice.

        If the reversal's approval is denied, or some benefits are archived, the verdict is REVIEW, and a case opens
        by facts.deadline. Undo a mistaken reversal. Otherwise call ResolveFact, which gets FACT_ILLEGAL_STATE while
        the request for approval is open. The payment then counts as gone, the benefits stay spent, and a new case
        shows what the order lacks.

        reversal_id: The reversal's id within the order, such as that of the dispute. It must differ from the ids of
        the order's refunds.

        payment_id: The payment that has gone back. Required unless undo is set.

        amount_minor: How much has gone back. If unset, all of it has. A part returns no benefit, and parts that
        reach the whole act as the whole. Together, reversals never count for more than the payment.

        wallets: Whether gift cards and store credit return with the other benefits. Required unless undo is set.

        undo: Takes the reversal back, as when a dispute is won. Only the order and reversal ids are read. It is
        final for this id, and spends the benefits again only if the paid revision lacks them.

        reason: As in RefundOrder.

        correlation_id: An id for tracing. It does not affect the result.
        """
        response = await self._unary("ReservationService/ReversePayment", messages.ReversePaymentResponse, {
            "order_id": order_id,
            "reversal_id": reversal_id,
            "payment_id": payment_id,
            "amount_minor": amount_minor,
            "wallets": wallets,
            "undo": undo,
            "reason": reason,
            "correlation_id": correlation_id,
        })
        return response["order"]

    async def get_order(
        self,
        *,
        order_id: str,
    ) -> messages.GetOrderResponse:
        """GetOrder returns an order's state, benefits and refunds. An unknown order is RESERVATION_NOT_FOUND.
        """
        response = await self._unary("ReservationService/GetOrder", messages.GetOrderResponse, {
            "order_id": order_id,
        })
        return response
