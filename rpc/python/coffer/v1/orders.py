# Generated from the schema by proto/generate; do not edit.
"""The calls of a checkout, which are the attribute orders of each client."""

from __future__ import annotations

from typing import Dict, List, TypedDict

from .._codec import AsyncService, Duration, NotRequired, Service, Timestamp, check_prices, gift_card_check
from . import messages


class CartLine(TypedDict):
    """CartLine is goods or shipping in a cart.
    """
    line_id: str
    #: The number of units. Defaults to 1.
    quantity: NotRequired[int]
    #: The price of all units together, before any discount. Required. A price of 0 makes the line free.
    price_minor: int
    #: Marks a charge for shipping. Of the campaigns' discounts, only free shipping lowers it.
    shipping: NotRequired[bool]
    #: A tax on top of the discounted price, with up to four decimals, such as 8.875. The tax is rounded half up.
    #: Leave it 0 if the price includes tax.
    tax_percent: NotRequired[float]
    #: If true, the line gets no discount, and does not count towards a minimum.
    no_discount: NotRequired[bool]
    #: Marks a gift card that is being bought. Only money can pay for it.
    gift_card: NotRequired[bool]
    #: The line's categories, such as shoes or sale, by which a campaign selects or excludes it. Each has up to 64
    #: bytes, and its case and Unicode form are ignored. They are not stored.
    tags: NotRequired[List[str]]


class CartDiscount(TypedDict):
    """CartDiscount is a discount that the shop has computed itself. It is given whole or not at all.
    """
    #: The campaign that pays.
    campaign: str
    amount_minor: int
    #: The lines that it lowers. Defaults to all goods.
    line_ids: NotRequired[List[str]]
    #: If true, no campaign lowers these lines further, as for an outlet price.
    exclusive: NotRequired[bool]


class RefundLine(TypedDict):
    line_id: str
    quantity: int


class Orders(Service):
    """The calls of a checkout. Each ends after 5 seconds, unless the client has another deadline."""

    def price_cart(
        self,
        *,
        order_id: str | None = None,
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
        automatic: bool | None = None,
        tags: List[str] | None = None,
        correlation_id: str | None = None,
        each_line: bool | None = None,
        what_if: messages.WhatIf | None = None,
    ) -> messages.HoldCartResponse:
        """PriceCart returns what HoldCart would charge for a cart, and holds nothing. Call it whenever you show a
        cart or a product's price. The response has no revision, hold and expire_time.

        The price is no promise, because others may take the last funds before the shopper goes to pay. A change of
        a shared code or of a campaign can take a second to show, and on a busy cluster that of a wallet a tenth of
        a second.

        The order_id is optional. With it, what the order holds counts as available, and support can see why a code
        was refused. Wrong codes count as guesses, as in HoldCart. In an overload, PriceCart is refused before
        HoldCart is.

        order_id: Your own id for the order. Keep it while the cart changes. HoldCart requires it.

        currency: The currency of all amounts, such as BRL.

        lines: The goods and shipping.

        codes: Coupon codes and gift cards, as the shopper typed them. A repeated code counts once. Every coupon
        that combines applies, and so does the other one that lowers the total most. Gift cards pay in the order
        listed.

        customer: The customer, who must have logged in. Leave it empty for a guest.

        address: The shopper's IP address. Wrong codes are counted by customer and by address. A port is ignored,
        and IPv6 counts by /64. Carts that have neither field share one count, beyond which their unique codes and
        gift cards are refused.

        use_wallet: If true, the customer's store credit pays what the gift cards leave. That is the wallet which
        GetWallet finds under the customer's id, unless it is a gift card whose code does not name this customer. It
        has no effect for a guest.

        discounts: The shop's own discounts, which need no code. They apply before all others.

        minimum_charge_minor: The least that your payment provider can charge. Gift cards and store credit pay
        everything, or leave this much.

        ttl: How long the holds last from now. A call never shortens a hold.

        Without it, they last 14 to 15 minutes: a hold is renewed only if that gains a minute, so that most reloads
        of a cart write nothing.

        attributes: Further values by which to find or limit orders, such as a guest's email. HoldOrder has the
        details.

        automatic: Whether the cart gets the discounts of automatic campaigns. Defaults to true. State false to
        record a payment of the full price.

        tags: What you know about the cart or its customer, such as first-order. A campaign can require these tags.
        They are not stored.

        correlation_id: An id for tracing. It does not affect the result, and is stored only if the call changes or
        renews a hold.

        each_line: Makes PriceCart price each line as a cart of its own, as for a list of products. HoldCart rejects
        it.

        Amounts off the order, gifts, free shipping and near misses are left out. It cannot be combined with
        order_id, codes, use_wallet or discounts.

        what_if: Makes PriceCart try the cart at another time or with a draft, and explain each automatic campaign.
        HoldCart rejects it.

        It is for operators, approvers and marketing, and the last two roles must send it. It ignores funds, limits
        and freezes, and cannot be combined with order_id, customer, use_wallet or each_line. A coupon counts as
        unused, and as the shopper's own. The code of a gift card is INVALID.
        """
        check_prices(lines)
        response = self._unary("ReservationService/PriceCart", messages.HoldCartResponse, {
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
            "automatic": automatic,
            "tags": tags,
            "correlation_id": correlation_id,
            "each_line": each_line,
            "what_if": what_if,
        })
        return response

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
        automatic: bool | None = None,
        tags: List[str] | None = None,
        correlation_id: str | None = None,
        each_line: bool | None = None,
        what_if: messages.WhatIf | None = None,
    ) -> messages.HoldCartResponse:
        """HoldCart sets aside the discounts and gift cards of a cart, and returns the amount to charge. Call it
        when the shopper goes to pay, with all lines and codes, and show the amount if it differs from that of
        PriceCart. A code or discount that cannot be used is left out, and listed in refused. Keep the response's
        revision with the payment, and pass both to CommitOrder.

        An overload, an outage or a payment in flight causes an error, and never a higher price. A paid order is
        rejected with ORDER_PAID.

        Each call renews the holds, as ttl describes. If the result has not changed, the cart keeps its revision.
        The call that arrives last sets the cart, so stop retrying a cart once you have sent a newer cart.

        A payment for an earlier revision, or after the holds have ended, still spends what that revision has
        promised, as far as the funds allow.

        order_id: Your own id for the order. Keep it while the cart changes. HoldCart requires it.

        currency: The currency of all amounts, such as BRL.

        lines: The goods and shipping.

        codes: Coupon codes and gift cards, as the shopper typed them. A repeated code counts once. Every coupon
        that combines applies, and so does the other one that lowers the total most. Gift cards pay in the order
        listed.

        customer: The customer, who must have logged in. Leave it empty for a guest.

        address: The shopper's IP address. Wrong codes are counted by customer and by address. A port is ignored,
        and IPv6 counts by /64. Carts that have neither field share one count, beyond which their unique codes and
        gift cards are refused.

        use_wallet: If true, the customer's store credit pays what the gift cards leave. That is the wallet which
        GetWallet finds under the customer's id, unless it is a gift card whose code does not name this customer. It
        has no effect for a guest.

        discounts: The shop's own discounts, which need no code. They apply before all others.

        minimum_charge_minor: The least that your payment provider can charge. Gift cards and store credit pay
        everything, or leave this much.

        ttl: How long the holds last from now. A call never shortens a hold.

        Without it, they last 14 to 15 minutes: a hold is renewed only if that gains a minute, so that most reloads
        of a cart write nothing.

        attributes: Further values by which to find or limit orders, such as a guest's email. HoldOrder has the
        details.

        automatic: Whether the cart gets the discounts of automatic campaigns. Defaults to true. State false to
        record a payment of the full price.

        tags: What you know about the cart or its customer, such as first-order. A campaign can require these tags.
        They are not stored.

        correlation_id: An id for tracing. It does not affect the result, and is stored only if the call changes or
        renews a hold.

        each_line: Makes PriceCart price each line as a cart of its own, as for a list of products. HoldCart rejects
        it.

        Amounts off the order, gifts, free shipping and near misses are left out. It cannot be combined with
        order_id, codes, use_wallet or discounts.

        what_if: Makes PriceCart try the cart at another time or with a draft, and explain each automatic campaign.
        HoldCart rejects it.

        It is for operators, approvers and marketing, and the last two roles must send it. It ignores funds, limits
        and freezes, and cannot be combined with order_id, customer, use_wallet or each_line. A coupon counts as
        unused, and as the shopper's own. The code of a gift card is INVALID.
        """
        check_prices(lines)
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
            "automatic": automatic,
            "tags": tags,
            "correlation_id": correlation_id,
            "each_line": each_line,
            "what_if": what_if,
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
        collect_by_time: Timestamp | None = None,
        expected_due_minor: int | None = None,
        correlation_id: str | None = None,
    ) -> messages.Order:
        """CommitOrder reports an order's payment, and spends the discounts and gift cards that the order holds.
        Call it when your provider confirms the payment. The call succeeds even if the customer has paid too little,
        so ship only if the response's verdict is ORDER_VERDICT_SHIP.

        The request must have revision and amount_minor, and payment_id unless the amount is 0. After HoldCart, an
        amount above 0 also requires paid. Without paid, the call spends the whole revision or is rejected.

        If the holds have expired or were released, the call takes their money again if the funds allow. After
        HoldCart, only a budget with the late_commit policy CASE prevents that. After HoldOrder, the policy must be
        RECLAIM, which is the default. While a hold lasts, the order can spend a gift card or code that has since
        expired, or a coupon that was revoked.

        A repeat spends nothing more, and returns the order's current verdict.

        For an id with reservations, the call commits each of them. It compares no payment, and returns no verdict.

        order_id: Your own id for the order.

        revision: The revision that the customer has paid for. Take it from the payment, because the cart may have
        changed since. Required for an order.

        Without paid, an older revision is rejected with STALE_REVISION, unless Coffer already knows this payment as
        an unfinished payment of that revision.

        If a later revision only adds to the paid revision, the addition stays held until it is paid or expires. If
        the later revision lowers or removes anything, the payment discards that revision. The campaign's
        late_commit policy then decides whether the payment may spend the money that the revision had released. With
        REJECT, an order from HoldOrder is then underpaid although no hold has expired.

        An order remembers its last eight revisions, and those of its known payments. A payment for an older or
        skipped revision spends nothing and opens a case. A payment for a revision that has yet to arrive waits, and
        opens a case after facts.deadline.

        payment_id: Your provider's id for the payment, by which Coffer recognizes a repeat. Required for an order,
        unless amount_minor is 0.

        A payment buys one revision, so a repeated commit spends nothing that was added since. If you edit a paid
        order and its payment also covers the edit, call CommitOrder again with the edit's revision and with paid
        set to false.

        quotes: Only for orders from HoldOrder: new quotes by benefit key. The lines of each quote must add up to
        the benefit's amount.

        paid: True if the customer has already paid. Coffer then records the payment even if it does not match the
        order.

        The call spends what is held for the revision, even an older revision. If a hold has expired, the campaign's
        late_commit policy decides whether the call may still spend that amount. If anything is missing, a case
        opens, and Order.note says why. The request must have no quotes.

        amount_minor: The amount that your provider has charged. Required for an order.

        A higher amount for the same payment replaces the earlier amount. Without paid, less than is due is rejected
        with PAYMENT_TOO_LOW.

        currency: The currency of amount_minor. Defaults to the order's currency. Any other currency gives the
        verdict REVIEW.

        channel: The payment provider whose statements must list the payment, if you import statements. It requires
        payment_id.

        Closing a statement opens a case for a payment that the channel lacks. A payment keeps the first channel
        that you name.

        collect_by_time: The date by which you collect the rest, as with cash on delivery or an invoice. The order
        then ships without a payment. Send it with revision and with amount_minor 0, and without paid and
        payment_id. Commit each collection later, under its own payment_id.

        If the revision is paid already, the call only sets the date. The furthest date counts, and may be up to a
        year ahead. An edit needs its own date.

        expected_due_minor: If set, a new payment is rejected with ILLEGAL_STATE unless the order's due_minor is
        exactly this amount, so that two people cannot both enter the same collection. A repeat is not checked.
        Leave it out of a provider's report.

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
            "collect_by_time": collect_by_time,
            "expected_due_minor": expected_due_minor,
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
        """ReleaseOrder cancels an unpaid order, and returns the held money to its campaigns and gift cards. An
        abandoned cart or a declined bank card needs no call, because holds expire.

        The holds return even if a payment is in flight.

        The release of a paid order is rejected with ILLEGAL_STATE and changes nothing. To cancel a paid order, call
        RefundOrder and set everything.

        For an id with reservations, the call releases each of them.

        order_id: Your own id for the order.

        revision: The last revision that you have sent or received. Defaults to the order's current revision.

        An order that holds a higher revision is not released. A HoldOrder up to this revision is rejected even if
        it arrives later.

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
        gift_card_wallets: List[str] | None = None,
        gift_card_not_issued: bool | None = None,
        gift_card_override: bool | None = None,
        provisional: bool | None = None,
        expected_owed_minor: int | None = None,
    ) -> messages.Order:
        """RefundOrder reports that goods have come back, or that you have refunded money. First report the return,
        with its lines: campaigns and gift cards get their shares back, and the response says what you owe the
        customer. Refund that amount at your provider. Then report the payout in a second call, with payment_id and
        payment_amount_minor.

        Each refund id takes effect once, and a rejected refund moves nothing. Credits return to the grants that
        paid, the last grant first, and keep their expiry.

        An approval rule for refunds counts the whole value of a return, except money that the same call reports as
        paid out. An archived order answers GONE, and also gets a case if the call names a payment or is an undo.

        For an id with reservations, everything refunds each of them, and undo takes that refund back. Any other
        refund is rejected with ILLEGAL_STATE; call Reverse instead.

        order_id: Your own id for the order.

        refund_id: Your id for the return, or your provider's id for the payout. It must be unique within the order.

        The same id with other lines or amounts is an IDEMPOTENCY_CONFLICT.

        lines: The units that have come back. The order's total falls by their price, each benefit gets its share
        back, and the order owes the rest to the customer.

        amounts_minor: Amounts to return to single benefits, by benefit key, such as to a gift card alone.

        They cannot be combined with lines, so send them under a refund id of their own. For a benefit that cost
        nothing, an amount of 0 makes the order no longer count toward its limits.

        everything: Returns the whole order, including shipping. It cannot be combined with lines, amounts_minor or
        payment_id.

        The call refunds all that is still spent, returns zero-cost uses and releases an unpaid edit. The order then
        owes the customer's money, so report the payout separately.

        While the whole order is refunded, its benefits stay refunded, even if you undo an earlier refund or report
        one late.

        undo: Takes back the refund with this refund_id, as after a mistaken return, a failed payout or a won
        dispute.

        Only the order and refund ids are read. If the undo arrives first, the refund never takes effect. Money that
        cannot be taken back opens a case; repeat the undo to collect that money.

        payment_id: For a payout, the payment that your provider has refunded.

        A refund that names a payment is not rejected for arriving early. It waits for the payment's commit, and
        opens a case if it still does not fit after facts.deadline.

        keep_wallets: A new refund that sets this field is rejected with INVALID_ARGUMENT, unless it is the repair
        of a case. If a payment has gone back and gift cards are to stay spent, call ReversePayment.

        payment_amount_minor: For a payout, the amount that your provider has refunded. Give the payout a refund_id
        of its own, so that you can undo the payout alone.

        An amount above 0 requires payment_id, and no amount can be combined with everything. A payout leaves the
        order's total as it is. It first pays back an overpayment, and then what the order owes. A payout beyond
        what is owed, or before its return, leaves the order UNDERPAID.

        fee_minor: The part of the returned lines' price that you keep, such as a restocking fee.

        The fee comes from what the customer paid in money, and then from the shares of gift cards and store credit.
        It stays in the order's total.

        goodwill_minor: An amount that you want to give back although no goods come back. The order then owes this
        amount.

        Goodwill lowers the order's total and the lines' money shares. It cannot be combined with lines,
        amounts_minor or everything. Goodwill for a gift_card line leaves the card valid, and opens a case.

        goodwill_line_id: The line that the goodwill is for. A later return of that line owes that much less.

        The goodwill cannot exceed what the customer has paid for the line in money. By default, all lines bear the
        goodwill in proportion.

        reason: Why you make the refund or its undo.

        Only ExplainOrder and the console show the reason, and the erasure of the order's customer removes it. A
        repeat does not change it.

        correlation_id: An id for tracing. It does not affect the result.

        gift_card_wallets: The wallets of the gift cards that the returned gift_card lines have bought. The return
        takes their value back, and its undo restores it.

        The return is refused unless these cards cover the price of those lines, and still have that value. A card
        that was voided unspent counts as taken back, for one return. A card counts with the price of its sale, and
        is refused if that is more than the order has paid for it. A return that names a payment is never refused
        for its cards, and opens a case for the value that it could not take.

        gift_card_not_issued: States that the returned gift_card lines have bought no cards but those in
        gift_card_wallets, as when an order is cancelled before its card is sold.

        gift_card_override: Accepts the return although its gift cards are spent or unknown. It takes what the named
        cards have left, and what has expired of them. It is still refused while a cart holds a part that it needs.

        It requires a reason, and the role of a person: support, proposer or operator.

        provisional: Marks a return or goodwill that a person enters, and that the shop may report later under its
        own id.

        The first later call that is not provisional, and has the same units or goodwill, is answered as a repeat of
        this one. Either id then undoes it. A case asks a person to check that no second unit has come back.

        While another refund of the order waits for approval, a new provisional one is rejected with
        APPROVAL_ILLEGAL_STATE.

        expected_owed_minor: If set, a new refund is rejected with ILLEGAL_STATE unless the order owes exactly this
        amount, so that two people cannot both enter the same payout. A repeat is not checked.

        A return or goodwill with this field is also rejected while another refund waits for approval, as a
        provisional one is.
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
            "gift_card_wallets": gift_card_wallets,
            "gift_card_not_issued": gift_card_not_issued,
            "gift_card_override": gift_card_override,
            "provisional": provisional,
            "expected_owed_minor": expected_owed_minor,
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
        never_received: bool | None = None,
    ) -> messages.Order:
        """ReversePayment reports that a payment has gone back, although no goods have. Call it after a chargeback,
        a cancelled authorization, a failed capture, or the refund of a duplicate payment. Once the whole payment is
        back, the discounts that it bought return to their campaigns, unless other payments cover the order. You
        decide whether gift cards and store credit return too.

        A reversal that arrives before its payment waits for that payment. If the payment bought an edit of the
        order, the earlier revision applies again.

        If the order has no other payment, its verdict is UNDERPAID while a gift card or store credit stays spent.
        Otherwise the verdict is UNPAID, which opens no case. If the customer then pays for an older revision, that
        revision's benefits are not spent: the payment is compared with the revision that was paid first.

        If the order owes money, a reversal lowers that debt first. Reversing a payment that you have paid out in
        full opens a case, because the customer has the money twice.

        If the reversal's approval is denied, or some benefits are archived, the verdict is REVIEW, and a case opens
        by facts.deadline. If the reversal was a mistake, undo it. Otherwise call ResolveFact: the payment then
        counts as gone, the benefits stay spent, and a new case shows what the order lacks. ResolveFact is rejected
        with FACT_ILLEGAL_STATE while the request for approval is open.

        Reservations have no payments, so the call is rejected for them with ILLEGAL_STATE.

        order_id: Your own id for the order.

        reversal_id: The reversal's id within the order, such as that of the dispute. It must differ from the ids of
        the order's refunds.

        payment_id: The payment that has gone back. Required unless undo is set.

        amount_minor: The amount that has gone back. Defaults to the whole payment.

        A partial reversal returns no benefit until the parts add up to the whole payment. Together, reversals never
        count for more than the payment.

        wallets: Whether gift cards and store credit return with the other benefits. Required unless undo or
        never_received is set.

        undo: Takes the reversal back, as when you win a dispute.

        Only the order and reversal ids are read. The undo is final for this id, and spends the benefits again only
        if the paid revision lacks them.

        reason: As in RefundOrder.

        correlation_id: An id for tracing. It does not affect the result.

        never_received: Undoes a collection that was recorded by mistake. Unlike after a chargeback, its amount is
        to collect again, and no benefit moves. Omit amount_minor and wallets, and record the right collection under
        a new payment id.

        The call is rejected unless the payment has OrderPayment.collection set.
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
            "never_received": never_received,
        })
        return response["order"]

    def get_order(
        self,
        *,
        order_id: str,
    ) -> messages.GetOrderResponse:
        """GetOrder returns an order with its verdict, lines, benefits, payments and refunds. Use it to show the
        order, or to find out whether to ship and what you still owe. For an id with reservations, it lists them,
        and has no verdict.

        An unknown order is rejected with RESERVATION_NOT_FOUND.

        order_id: Your own id for the order.
        """
        response = self._unary("ReservationService/GetOrder", messages.GetOrderResponse, {
            "order_id": order_id,
        })
        return response

    def check_gift_card(self, *, code: str, customer: str | None = None, address: str | None = None) -> messages.CheckCodeResponse:
        """Returns a gift card's balance_minor, and the held_minor that unpaid orders hold beside it. A refused code raises
        no error: the response is not valid, and has a rejection.

        A wrong code counts as a guess of the customer and of the shopper's IP address, so state at least one of them.
        """
        return self._unary("CouponService/CheckCode", messages.CheckCodeResponse, gift_card_check(code, customer, address))


class AsyncOrders(AsyncService):
    """Orders for asyncio."""

    async def price_cart(
        self,
        *,
        order_id: str | None = None,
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
        automatic: bool | None = None,
        tags: List[str] | None = None,
        correlation_id: str | None = None,
        each_line: bool | None = None,
        what_if: messages.WhatIf | None = None,
    ) -> messages.HoldCartResponse:
        """PriceCart returns what HoldCart would charge for a cart, and holds nothing. Call it whenever you show a
        cart or a product's price. The response has no revision, hold and expire_time.

        The price is no promise, because others may take the last funds before the shopper goes to pay. A change of
        a shared code or of a campaign can take a second to show, and on a busy cluster that of a wallet a tenth of
        a second.

        The order_id is optional. With it, what the order holds counts as available, and support can see why a code
        was refused. Wrong codes count as guesses, as in HoldCart. In an overload, PriceCart is refused before
        HoldCart is.

        order_id: Your own id for the order. Keep it while the cart changes. HoldCart requires it.

        currency: The currency of all amounts, such as BRL.

        lines: The goods and shipping.

        codes: Coupon codes and gift cards, as the shopper typed them. A repeated code counts once. Every coupon
        that combines applies, and so does the other one that lowers the total most. Gift cards pay in the order
        listed.

        customer: The customer, who must have logged in. Leave it empty for a guest.

        address: The shopper's IP address. Wrong codes are counted by customer and by address. A port is ignored,
        and IPv6 counts by /64. Carts that have neither field share one count, beyond which their unique codes and
        gift cards are refused.

        use_wallet: If true, the customer's store credit pays what the gift cards leave. That is the wallet which
        GetWallet finds under the customer's id, unless it is a gift card whose code does not name this customer. It
        has no effect for a guest.

        discounts: The shop's own discounts, which need no code. They apply before all others.

        minimum_charge_minor: The least that your payment provider can charge. Gift cards and store credit pay
        everything, or leave this much.

        ttl: How long the holds last from now. A call never shortens a hold.

        Without it, they last 14 to 15 minutes: a hold is renewed only if that gains a minute, so that most reloads
        of a cart write nothing.

        attributes: Further values by which to find or limit orders, such as a guest's email. HoldOrder has the
        details.

        automatic: Whether the cart gets the discounts of automatic campaigns. Defaults to true. State false to
        record a payment of the full price.

        tags: What you know about the cart or its customer, such as first-order. A campaign can require these tags.
        They are not stored.

        correlation_id: An id for tracing. It does not affect the result, and is stored only if the call changes or
        renews a hold.

        each_line: Makes PriceCart price each line as a cart of its own, as for a list of products. HoldCart rejects
        it.

        Amounts off the order, gifts, free shipping and near misses are left out. It cannot be combined with
        order_id, codes, use_wallet or discounts.

        what_if: Makes PriceCart try the cart at another time or with a draft, and explain each automatic campaign.
        HoldCart rejects it.

        It is for operators, approvers and marketing, and the last two roles must send it. It ignores funds, limits
        and freezes, and cannot be combined with order_id, customer, use_wallet or each_line. A coupon counts as
        unused, and as the shopper's own. The code of a gift card is INVALID.
        """
        check_prices(lines)
        response = await self._unary("ReservationService/PriceCart", messages.HoldCartResponse, {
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
            "automatic": automatic,
            "tags": tags,
            "correlation_id": correlation_id,
            "each_line": each_line,
            "what_if": what_if,
        })
        return response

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
        automatic: bool | None = None,
        tags: List[str] | None = None,
        correlation_id: str | None = None,
        each_line: bool | None = None,
        what_if: messages.WhatIf | None = None,
    ) -> messages.HoldCartResponse:
        """HoldCart sets aside the discounts and gift cards of a cart, and returns the amount to charge. Call it
        when the shopper goes to pay, with all lines and codes, and show the amount if it differs from that of
        PriceCart. A code or discount that cannot be used is left out, and listed in refused. Keep the response's
        revision with the payment, and pass both to CommitOrder.

        An overload, an outage or a payment in flight causes an error, and never a higher price. A paid order is
        rejected with ORDER_PAID.

        Each call renews the holds, as ttl describes. If the result has not changed, the cart keeps its revision.
        The call that arrives last sets the cart, so stop retrying a cart once you have sent a newer cart.

        A payment for an earlier revision, or after the holds have ended, still spends what that revision has
        promised, as far as the funds allow.

        order_id: Your own id for the order. Keep it while the cart changes. HoldCart requires it.

        currency: The currency of all amounts, such as BRL.

        lines: The goods and shipping.

        codes: Coupon codes and gift cards, as the shopper typed them. A repeated code counts once. Every coupon
        that combines applies, and so does the other one that lowers the total most. Gift cards pay in the order
        listed.

        customer: The customer, who must have logged in. Leave it empty for a guest.

        address: The shopper's IP address. Wrong codes are counted by customer and by address. A port is ignored,
        and IPv6 counts by /64. Carts that have neither field share one count, beyond which their unique codes and
        gift cards are refused.

        use_wallet: If true, the customer's store credit pays what the gift cards leave. That is the wallet which
        GetWallet finds under the customer's id, unless it is a gift card whose code does not name this customer. It
        has no effect for a guest.

        discounts: The shop's own discounts, which need no code. They apply before all others.

        minimum_charge_minor: The least that your payment provider can charge. Gift cards and store credit pay
        everything, or leave this much.

        ttl: How long the holds last from now. A call never shortens a hold.

        Without it, they last 14 to 15 minutes: a hold is renewed only if that gains a minute, so that most reloads
        of a cart write nothing.

        attributes: Further values by which to find or limit orders, such as a guest's email. HoldOrder has the
        details.

        automatic: Whether the cart gets the discounts of automatic campaigns. Defaults to true. State false to
        record a payment of the full price.

        tags: What you know about the cart or its customer, such as first-order. A campaign can require these tags.
        They are not stored.

        correlation_id: An id for tracing. It does not affect the result, and is stored only if the call changes or
        renews a hold.

        each_line: Makes PriceCart price each line as a cart of its own, as for a list of products. HoldCart rejects
        it.

        Amounts off the order, gifts, free shipping and near misses are left out. It cannot be combined with
        order_id, codes, use_wallet or discounts.

        what_if: Makes PriceCart try the cart at another time or with a draft, and explain each automatic campaign.
        HoldCart rejects it.

        It is for operators, approvers and marketing, and the last two roles must send it. It ignores funds, limits
        and freezes, and cannot be combined with order_id, customer, use_wallet or each_line. A coupon counts as
        unused, and as the shopper's own. The code of a gift card is INVALID.
        """
        check_prices(lines)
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
            "automatic": automatic,
            "tags": tags,
            "correlation_id": correlation_id,
            "each_line": each_line,
            "what_if": what_if,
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
        collect_by_time: Timestamp | None = None,
        expected_due_minor: int | None = None,
        correlation_id: str | None = None,
    ) -> messages.Order:
        """CommitOrder reports an order's payment, and spends the discounts and gift cards that the order holds.
        Call it when your provider confirms the payment. The call succeeds even if the customer has paid too little,
        so ship only if the response's verdict is ORDER_VERDICT_SHIP.

        The request must have revision and amount_minor, and payment_id unless the amount is 0. After HoldCart, an
        amount above 0 also requires paid. Without paid, the call spends the whole revision or is rejected.

        If the holds have expired or were released, the call takes their money again if the funds allow. After
        HoldCart, only a budget with the late_commit policy CASE prevents that. After HoldOrder, the policy must be
        RECLAIM, which is the default. While a hold lasts, the order can spend a gift card or code that has since
        expired, or a coupon that was revoked.

        A repeat spends nothing more, and returns the order's current verdict.

        For an id with reservations, the call commits each of them. It compares no payment, and returns no verdict.

        order_id: Your own id for the order.

        revision: The revision that the customer has paid for. Take it from the payment, because the cart may have
        changed since. Required for an order.

        Without paid, an older revision is rejected with STALE_REVISION, unless Coffer already knows this payment as
        an unfinished payment of that revision.

        If a later revision only adds to the paid revision, the addition stays held until it is paid or expires. If
        the later revision lowers or removes anything, the payment discards that revision. The campaign's
        late_commit policy then decides whether the payment may spend the money that the revision had released. With
        REJECT, an order from HoldOrder is then underpaid although no hold has expired.

        An order remembers its last eight revisions, and those of its known payments. A payment for an older or
        skipped revision spends nothing and opens a case. A payment for a revision that has yet to arrive waits, and
        opens a case after facts.deadline.

        payment_id: Your provider's id for the payment, by which Coffer recognizes a repeat. Required for an order,
        unless amount_minor is 0.

        A payment buys one revision, so a repeated commit spends nothing that was added since. If you edit a paid
        order and its payment also covers the edit, call CommitOrder again with the edit's revision and with paid
        set to false.

        quotes: Only for orders from HoldOrder: new quotes by benefit key. The lines of each quote must add up to
        the benefit's amount.

        paid: True if the customer has already paid. Coffer then records the payment even if it does not match the
        order.

        The call spends what is held for the revision, even an older revision. If a hold has expired, the campaign's
        late_commit policy decides whether the call may still spend that amount. If anything is missing, a case
        opens, and Order.note says why. The request must have no quotes.

        amount_minor: The amount that your provider has charged. Required for an order.

        A higher amount for the same payment replaces the earlier amount. Without paid, less than is due is rejected
        with PAYMENT_TOO_LOW.

        currency: The currency of amount_minor. Defaults to the order's currency. Any other currency gives the
        verdict REVIEW.

        channel: The payment provider whose statements must list the payment, if you import statements. It requires
        payment_id.

        Closing a statement opens a case for a payment that the channel lacks. A payment keeps the first channel
        that you name.

        collect_by_time: The date by which you collect the rest, as with cash on delivery or an invoice. The order
        then ships without a payment. Send it with revision and with amount_minor 0, and without paid and
        payment_id. Commit each collection later, under its own payment_id.

        If the revision is paid already, the call only sets the date. The furthest date counts, and may be up to a
        year ahead. An edit needs its own date.

        expected_due_minor: If set, a new payment is rejected with ILLEGAL_STATE unless the order's due_minor is
        exactly this amount, so that two people cannot both enter the same collection. A repeat is not checked.
        Leave it out of a provider's report.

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
            "collect_by_time": collect_by_time,
            "expected_due_minor": expected_due_minor,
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
        """ReleaseOrder cancels an unpaid order, and returns the held money to its campaigns and gift cards. An
        abandoned cart or a declined bank card needs no call, because holds expire.

        The holds return even if a payment is in flight.

        The release of a paid order is rejected with ILLEGAL_STATE and changes nothing. To cancel a paid order, call
        RefundOrder and set everything.

        For an id with reservations, the call releases each of them.

        order_id: Your own id for the order.

        revision: The last revision that you have sent or received. Defaults to the order's current revision.

        An order that holds a higher revision is not released. A HoldOrder up to this revision is rejected even if
        it arrives later.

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
        gift_card_wallets: List[str] | None = None,
        gift_card_not_issued: bool | None = None,
        gift_card_override: bool | None = None,
        provisional: bool | None = None,
        expected_owed_minor: int | None = None,
    ) -> messages.Order:
        """RefundOrder reports that goods have come back, or that you have refunded money. First report the return,
        with its lines: campaigns and gift cards get their shares back, and the response says what you owe the
        customer. Refund that amount at your provider. Then report the payout in a second call, with payment_id and
        payment_amount_minor.

        Each refund id takes effect once, and a rejected refund moves nothing. Credits return to the grants that
        paid, the last grant first, and keep their expiry.

        An approval rule for refunds counts the whole value of a return, except money that the same call reports as
        paid out. An archived order answers GONE, and also gets a case if the call names a payment or is an undo.

        For an id with reservations, everything refunds each of them, and undo takes that refund back. Any other
        refund is rejected with ILLEGAL_STATE; call Reverse instead.

        order_id: Your own id for the order.

        refund_id: Your id for the return, or your provider's id for the payout. It must be unique within the order.

        The same id with other lines or amounts is an IDEMPOTENCY_CONFLICT.

        lines: The units that have come back. The order's total falls by their price, each benefit gets its share
        back, and the order owes the rest to the customer.

        amounts_minor: Amounts to return to single benefits, by benefit key, such as to a gift card alone.

        They cannot be combined with lines, so send them under a refund id of their own. For a benefit that cost
        nothing, an amount of 0 makes the order no longer count toward its limits.

        everything: Returns the whole order, including shipping. It cannot be combined with lines, amounts_minor or
        payment_id.

        The call refunds all that is still spent, returns zero-cost uses and releases an unpaid edit. The order then
        owes the customer's money, so report the payout separately.

        While the whole order is refunded, its benefits stay refunded, even if you undo an earlier refund or report
        one late.

        undo: Takes back the refund with this refund_id, as after a mistaken return, a failed payout or a won
        dispute.

        Only the order and refund ids are read. If the undo arrives first, the refund never takes effect. Money that
        cannot be taken back opens a case; repeat the undo to collect that money.

        payment_id: For a payout, the payment that your provider has refunded.

        A refund that names a payment is not rejected for arriving early. It waits for the payment's commit, and
        opens a case if it still does not fit after facts.deadline.

        keep_wallets: A new refund that sets this field is rejected with INVALID_ARGUMENT, unless it is the repair
        of a case. If a payment has gone back and gift cards are to stay spent, call ReversePayment.

        payment_amount_minor: For a payout, the amount that your provider has refunded. Give the payout a refund_id
        of its own, so that you can undo the payout alone.

        An amount above 0 requires payment_id, and no amount can be combined with everything. A payout leaves the
        order's total as it is. It first pays back an overpayment, and then what the order owes. A payout beyond
        what is owed, or before its return, leaves the order UNDERPAID.

        fee_minor: The part of the returned lines' price that you keep, such as a restocking fee.

        The fee comes from what the customer paid in money, and then from the shares of gift cards and store credit.
        It stays in the order's total.

        goodwill_minor: An amount that you want to give back although no goods come back. The order then owes this
        amount.

        Goodwill lowers the order's total and the lines' money shares. It cannot be combined with lines,
        amounts_minor or everything. Goodwill for a gift_card line leaves the card valid, and opens a case.

        goodwill_line_id: The line that the goodwill is for. A later return of that line owes that much less.

        The goodwill cannot exceed what the customer has paid for the line in money. By default, all lines bear the
        goodwill in proportion.

        reason: Why you make the refund or its undo.

        Only ExplainOrder and the console show the reason, and the erasure of the order's customer removes it. A
        repeat does not change it.

        correlation_id: An id for tracing. It does not affect the result.

        gift_card_wallets: The wallets of the gift cards that the returned gift_card lines have bought. The return
        takes their value back, and its undo restores it.

        The return is refused unless these cards cover the price of those lines, and still have that value. A card
        that was voided unspent counts as taken back, for one return. A card counts with the price of its sale, and
        is refused if that is more than the order has paid for it. A return that names a payment is never refused
        for its cards, and opens a case for the value that it could not take.

        gift_card_not_issued: States that the returned gift_card lines have bought no cards but those in
        gift_card_wallets, as when an order is cancelled before its card is sold.

        gift_card_override: Accepts the return although its gift cards are spent or unknown. It takes what the named
        cards have left, and what has expired of them. It is still refused while a cart holds a part that it needs.

        It requires a reason, and the role of a person: support, proposer or operator.

        provisional: Marks a return or goodwill that a person enters, and that the shop may report later under its
        own id.

        The first later call that is not provisional, and has the same units or goodwill, is answered as a repeat of
        this one. Either id then undoes it. A case asks a person to check that no second unit has come back.

        While another refund of the order waits for approval, a new provisional one is rejected with
        APPROVAL_ILLEGAL_STATE.

        expected_owed_minor: If set, a new refund is rejected with ILLEGAL_STATE unless the order owes exactly this
        amount, so that two people cannot both enter the same payout. A repeat is not checked.

        A return or goodwill with this field is also rejected while another refund waits for approval, as a
        provisional one is.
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
            "gift_card_wallets": gift_card_wallets,
            "gift_card_not_issued": gift_card_not_issued,
            "gift_card_override": gift_card_override,
            "provisional": provisional,
            "expected_owed_minor": expected_owed_minor,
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
        never_received: bool | None = None,
    ) -> messages.Order:
        """ReversePayment reports that a payment has gone back, although no goods have. Call it after a chargeback,
        a cancelled authorization, a failed capture, or the refund of a duplicate payment. Once the whole payment is
        back, the discounts that it bought return to their campaigns, unless other payments cover the order. You
        decide whether gift cards and store credit return too.

        A reversal that arrives before its payment waits for that payment. If the payment bought an edit of the
        order, the earlier revision applies again.

        If the order has no other payment, its verdict is UNDERPAID while a gift card or store credit stays spent.
        Otherwise the verdict is UNPAID, which opens no case. If the customer then pays for an older revision, that
        revision's benefits are not spent: the payment is compared with the revision that was paid first.

        If the order owes money, a reversal lowers that debt first. Reversing a payment that you have paid out in
        full opens a case, because the customer has the money twice.

        If the reversal's approval is denied, or some benefits are archived, the verdict is REVIEW, and a case opens
        by facts.deadline. If the reversal was a mistake, undo it. Otherwise call ResolveFact: the payment then
        counts as gone, the benefits stay spent, and a new case shows what the order lacks. ResolveFact is rejected
        with FACT_ILLEGAL_STATE while the request for approval is open.

        Reservations have no payments, so the call is rejected for them with ILLEGAL_STATE.

        order_id: Your own id for the order.

        reversal_id: The reversal's id within the order, such as that of the dispute. It must differ from the ids of
        the order's refunds.

        payment_id: The payment that has gone back. Required unless undo is set.

        amount_minor: The amount that has gone back. Defaults to the whole payment.

        A partial reversal returns no benefit until the parts add up to the whole payment. Together, reversals never
        count for more than the payment.

        wallets: Whether gift cards and store credit return with the other benefits. Required unless undo or
        never_received is set.

        undo: Takes the reversal back, as when you win a dispute.

        Only the order and reversal ids are read. The undo is final for this id, and spends the benefits again only
        if the paid revision lacks them.

        reason: As in RefundOrder.

        correlation_id: An id for tracing. It does not affect the result.

        never_received: Undoes a collection that was recorded by mistake. Unlike after a chargeback, its amount is
        to collect again, and no benefit moves. Omit amount_minor and wallets, and record the right collection under
        a new payment id.

        The call is rejected unless the payment has OrderPayment.collection set.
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
            "never_received": never_received,
        })
        return response["order"]

    async def get_order(
        self,
        *,
        order_id: str,
    ) -> messages.GetOrderResponse:
        """GetOrder returns an order with its verdict, lines, benefits, payments and refunds. Use it to show the
        order, or to find out whether to ship and what you still owe. For an id with reservations, it lists them,
        and has no verdict.

        An unknown order is rejected with RESERVATION_NOT_FOUND.

        order_id: Your own id for the order.
        """
        response = await self._unary("ReservationService/GetOrder", messages.GetOrderResponse, {
            "order_id": order_id,
        })
        return response

    async def check_gift_card(self, *, code: str, customer: str | None = None, address: str | None = None) -> messages.CheckCodeResponse:
        """Returns a gift card's balance_minor, and the held_minor that unpaid orders hold beside it. A refused code raises
        no error: the response is not valid, and has a rejection.

        A wrong code counts as a guess of the customer and of the shopper's IP address, so state at least one of them.
        """
        return await self._unary("CouponService/CheckCode", messages.CheckCodeResponse, gift_card_check(code, customer, address))
