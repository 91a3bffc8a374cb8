# Generated from the schema by proto/generate; do not edit.
"""The services of the API for asyncio. Each is an attribute of coffer.AsyncClient."""

from __future__ import annotations

from typing import AsyncGenerator, Dict, List

from .._codec import AsyncService, Duration, Timestamp
from . import messages


class LimitService(AsyncService):
    """LimitService manages limits, which cap the number of uses or the amount spent in a period: per customer, per
    code, or globally. Each budget and wallet lists the limits that apply to it, and several can share one limit. A
    reservation, charge or hold counts immediately. Released, expired and refunded usage is credited back to the
    period in which it was counted.
    """

    async def create_limit(
        self,
        *,
        limit: messages.Limit,
    ) -> messages.CreateLimitResponse:
        """CreateLimit creates a limit. Repeating the call with the limit's current values changes nothing, and
        returns the limit.

        limit: The limit to create. Its create_time, version and exceptions_truncated are ignored.
        """
        return await self._unary("LimitService/CreateLimit", messages.CreateLimitResponse, {
            "limit": limit,
        })

    async def update_limit(
        self,
        *,
        limit: str,
        max: int | None = None,
        paused: bool | None = None,
        start_time: Timestamp | None = None,
        end_time: Timestamp | None = None,
        exceptions: List[messages.LimitException] | None = None,
        alerts: messages.LimitAlerts | None = None,
        alert_on_spend: bool | None = None,
        expected_version: int | None = None,
    ) -> messages.UpdateLimitResponse:
        """UpdateLimit changes a limit for all subsequent orders. Existing holds are kept even if they exceed a
        lowered maximum. If a shared budget lists the limit, the change applies to all of its regions, and the
        maximum of a limit without attributes is the total across regions.

        Each call makes the transactions that are reading the limit run again, so combine many exceptions in one
        call. The number of exceptions adds no round trips to a hold.

        max: The new maximum. Like all fields of this request, it is left unchanged if unset.

        exceptions: Exceptions to add or change. A max of -1 removes the exception. Without end_time, an exception
        that has not ended keeps its end, and 1970-01-01T00:00:00Z removes the end.

        alerts: Replaces the limit's alerts in this region. An empty list removes them.

        alert_on_spend: Sets Limit.alert_on_spend in this region, for later holds.

        expected_version: If set, the update is rejected with ILLEGAL_STATE unless the limit has this version, or
        already has the new values.
        """
        return await self._unary("LimitService/UpdateLimit", messages.UpdateLimitResponse, {
            "limit": limit,
            "max": max,
            "paused": paused,
            "start_time": start_time,
            "end_time": end_time,
            "exceptions": exceptions,
            "alerts": alerts,
            "alert_on_spend": alert_on_spend,
            "expected_version": expected_version,
        })

    async def delete_limit(
        self,
        *,
        limit: str,
    ) -> messages.DeleteLimitResponse:
        """DeleteLimit deletes a limit. No budget or wallet may still list it.
        """
        return await self._unary("LimitService/DeleteLimit", messages.DeleteLimitResponse, {
            "limit": limit,
        })

    async def get_limit(
        self,
        *,
        limit: str,
    ) -> messages.GetLimitResponse:
        return await self._unary("LimitService/GetLimit", messages.GetLimitResponse, {
            "limit": limit,
        })

    async def list_limits(
        self,
        *,
        page_size: int | None = None,
        page_token: str | None = None,
    ) -> messages.ListLimitsResponse:
        """page_size: Maximum number of results, up to 1000. Defaults to 100.
        """
        return await self._unary("LimitService/ListLimits", messages.ListLimitsResponse, {
            "page_size": page_size,
            "page_token": page_token,
        })

    async def list_limit_exceptions(
        self,
        *,
        limit: str,
        page_size: int | None = None,
        page_token: str | None = None,
    ) -> messages.ListLimitExceptionsResponse:
        """ListLimitExceptions lists all exceptions of a limit, ordered by subject. It includes those that have
        ended.

        page_size: Maximum number of results, up to 1000. Defaults to 100.
        """
        return await self._unary("LimitService/ListLimitExceptions", messages.ListLimitExceptionsResponse, {
            "limit": limit,
            "page_size": page_size,
            "page_token": page_token,
        })

    async def get_limit_usage(
        self,
        *,
        limit: str,
        attributes: Dict[str, str] | None = None,
        time: Timestamp | None = None,
    ) -> messages.GetLimitUsageResponse:
        """GetLimitUsage returns a subject's usage and remaining allowance in a period.

        attributes: The subject: a value for each attribute in the limit's "by" list.

        time: Any time in the requested period. Defaults to now.
        """
        return await self._unary("LimitService/GetLimitUsage", messages.GetLimitUsageResponse, {
            "limit": limit,
            "attributes": attributes,
            "time": time,
        })


class BudgetService(AsyncService):
    """BudgetService creates, funds and manages budgets.
    """

    async def create_budget(
        self,
        *,
        budget: str,
        currency: str,
        buckets: int | None = None,
        policy: messages.BudgetPolicy | None = None,
        limits: List[str] | None = None,
        display_name: str | None = None,
        start_time: Timestamp | None = None,
        end_time: Timestamp | None = None,
        alerts: messages.BudgetAlerts | None = None,
        discount: messages.Discount | None = None,
    ) -> messages.CreateBudgetResponse:
        """CreateBudget creates a campaign, which pays for the discounts of one promotion. The campaign is empty
        until you call FundBudget.

        Repeating the call with the same values changes nothing. The same name with other values is an
        IDEMPOTENCY_CONFLICT.

        budget: The campaign's name, such as SUMMER.

        currency: The campaign's currency, such as USD.

        buckets: The number of parts into which the money is split, so that orders can spend it in parallel.
        Defaults to 1, and can be up to 256.

        policy: The rules for special situations, such as a late commit or an outage.

        limits: The names of the limits that apply to spending from this budget.

        display_name: A human-readable name.

        start_time: When the campaign starts to accept new holds. By default, it starts at once.

        end_time: When the campaign stops accepting new holds. By default, it never ends.

        alerts: When to publish an event that the money is running out.

        discount: What the campaign takes off a cart, with any of its codes that has no payload, or automatically.
        """
        return await self._unary("BudgetService/CreateBudget", messages.CreateBudgetResponse, {
            "budget": budget,
            "currency": currency,
            "buckets": buckets,
            "policy": policy,
            "limits": limits,
            "display_name": display_name,
            "start_time": start_time,
            "end_time": end_time,
            "alerts": alerts,
            "discount": discount,
        })

    async def get_budget(
        self,
        *,
        budget: str,
    ) -> messages.GetBudgetResponse:
        return await self._unary("BudgetService/GetBudget", messages.GetBudgetResponse, {
            "budget": budget,
        })

    async def list_budgets(
        self,
        *,
        page_size: int | None = None,
        page_token: str | None = None,
        automatic: bool | None = None,
    ) -> messages.ListBudgetsResponse:
        """ListBudgets lists promotion budgets. Use CreditService to list wallets.

        page_size: Maximum number of results, up to 1000. Defaults to 100.

        automatic: If true, lists only the automatic campaigns that are not closed and have not ended.
        """
        return await self._unary("BudgetService/ListBudgets", messages.ListBudgetsResponse, {
            "page_size": page_size,
            "page_token": page_token,
            "automatic": automatic,
        })

    async def fund_budget(
        self,
        *,
        budget: str,
        amount_minor: int,
        currency: str,
        idempotency_key: str,
    ) -> messages.FundBudgetResponse:
        """FundBudget adds money to a campaign. Orders get the campaign's discounts only while its money lasts.

        The money is spread evenly over the campaign's buckets.

        budget: The campaign's name, such as SUMMER.

        amount_minor: The amount to add.

        currency: The campaign's currency, such as USD.

        idempotency_key: Makes retries safe: requests with the same key move money only once.
        """
        return await self._unary("BudgetService/FundBudget", messages.FundBudgetResponse, {
            "budget": budget,
            "amount_minor": amount_minor,
            "currency": currency,
            "idempotency_key": idempotency_key,
        })

    async def defund_budget(
        self,
        *,
        budget: str,
        amount_minor: int,
        currency: str,
        idempotency_key: str,
        forfeit: bool | None = None,
    ) -> messages.DefundBudgetResponse:
        """DefundBudget withdraws available funds from a campaign, or the credits that a wallet would spend last.

        forfeit: If true, the customer gets no money back for the wallet's credits, so their price is breakage
        instead of taken back. A later void of a whole grant reverses its breakage.
        """
        return await self._unary("BudgetService/DefundBudget", messages.DefundBudgetResponse, {
            "budget": budget,
            "amount_minor": amount_minor,
            "currency": currency,
            "idempotency_key": idempotency_key,
            "forfeit": forfeit,
        })

    async def freeze_budget(
        self,
        *,
        budget: str,
        idempotency_key: str,
    ) -> messages.FreezeBudgetResponse:
        """FreezeBudget makes a budget reject new reservations until UnfreezeBudget is called. Freezing, unfreezing
        or closing a shared budget applies to all of its regions.
        """
        return await self._unary("BudgetService/FreezeBudget", messages.FreezeBudgetResponse, {
            "budget": budget,
            "idempotency_key": idempotency_key,
        })

    async def unfreeze_budget(
        self,
        *,
        budget: str,
        idempotency_key: str,
    ) -> messages.UnfreezeBudgetResponse:
        return await self._unary("BudgetService/UnfreezeBudget", messages.UnfreezeBudgetResponse, {
            "budget": budget,
            "idempotency_key": idempotency_key,
        })

    async def close_budget(
        self,
        *,
        budget: str,
        idempotency_key: str,
    ) -> messages.CloseBudgetResponse:
        """CloseBudget makes a budget reject new reservations permanently. Existing reservations can still be
        committed, released and refunded.
        """
        return await self._unary("BudgetService/CloseBudget", messages.CloseBudgetResponse, {
            "budget": budget,
            "idempotency_key": idempotency_key,
        })

    async def update_budget(
        self,
        *,
        budget: str,
        idempotency_key: str,
        version: int | None = None,
        policy: messages.BudgetPolicy | None = None,
        display_name: str | None = None,
        start_time: Timestamp | None = None,
        end_time: Timestamp | None = None,
        alerts: messages.BudgetAlerts | None = None,
        limits: messages.BudgetLimits | None = None,
        discount: messages.Discount | None = None,
    ) -> messages.UpdateBudgetResponse:
        """UpdateBudget changes the discount, policy, display name, validity period, alerts or limits of a live
        budget. Unset fields are left unchanged. Existing reservations are kept and follow the new policy.

        The discount, start and end of a shared budget change in all of its regions, and need approval only in the
        region that takes the call. The other fields change in that region alone.

        version: If nonzero, the update is rejected unless this is the current version.

        policy: Unset policy fields are left unchanged. over_commit is replaced as a whole. To send refunds to the
        budget's unallocated bucket, set reversal_sink to the budget's own name.

        start_time: Set start_time or end_time to 1970-01-01T00:00:00Z to remove that bound.

        alerts: If set, replaces both alerts.

        limits: If set, replaces the whole list of limits that apply to the budget.

        discount: If set, replaces the whole discount in this region. An empty one removes it. A code with its own
        payload keeps that payload. Approval rules for LIMIT also apply.
        """
        return await self._unary("BudgetService/UpdateBudget", messages.UpdateBudgetResponse, {
            "budget": budget,
            "idempotency_key": idempotency_key,
            "version": version,
            "policy": policy,
            "display_name": display_name,
            "start_time": start_time,
            "end_time": end_time,
            "alerts": alerts,
            "limits": limits,
            "discount": discount,
        })

    async def list_budget_changes(
        self,
        *,
        budget: str,
        page_size: int | None = None,
        page_token: str | None = None,
    ) -> messages.ListBudgetChangesResponse:
        """ListBudgetChanges lists the changes to a budget's settings and state with their old and new values,
        newest first.

        page_size: Maximum number of results, up to 1000. Defaults to 100.
        """
        return await self._unary("BudgetService/ListBudgetChanges", messages.ListBudgetChangesResponse, {
            "budget": budget,
            "page_size": page_size,
            "page_token": page_token,
        })

    async def reshard_budget(
        self,
        *,
        budget: str,
        buckets: int,
        idempotency_key: str,
    ) -> messages.ReshardBudgetResponse:
        """ReshardBudget changes the number of buckets of a live budget. Existing reservations stay in their
        buckets. The available funds are spread evenly over the new buckets in the same transaction.

        buckets: The new number of buckets, 1 to 256. Must differ from the current number.
        """
        return await self._unary("BudgetService/ReshardBudget", messages.ReshardBudgetResponse, {
            "budget": budget,
            "buckets": buckets,
            "idempotency_key": idempotency_key,
        })

    async def get_buckets(
        self,
        *,
        budget: str,
    ) -> messages.GetBucketsResponse:
        """GetBuckets returns the funds and load of each bucket of a budget. Rates and counters cover only the node
        that serves the request.
        """
        return await self._unary("BudgetService/GetBuckets", messages.GetBucketsResponse, {
            "budget": budget,
        })

    async def get_spending(
        self,
        *,
        budget: str,
        period: Duration,
        points: int | None = None,
        orders: int | None = None,
    ) -> messages.GetSpendingResponse:
        """GetSpending returns the balances of a budget or wallet at evenly spaced times, ending now. Use it to
        estimate the spending rate and when the funds will be exhausted.

        period: The time between the first point and now.

        points: The number of points, 2 to 100. Defaults to 25.

        orders: The most order_times to return, up to 100. Defaults to none.
        """
        return await self._unary("BudgetService/GetSpending", messages.GetSpendingResponse, {
            "budget": budget,
            "period": period,
            "points": points,
            "orders": orders,
        })

    async def get_shares(
        self,
        *,
        budget: str,
        sync_region: str | None = None,
        cutoff_times: List[Timestamp] | None = None,
    ) -> messages.GetSharesResponse:
        """GetShares returns each region's share of a shared budget and the amounts in transit between regions.

        sync_region: If set, the server fetches this region's changes before it responds, instead of waiting for its
        next poll. Requires the region or operator role.

        cutoff_times: If set, the response has the serving region's share at each of these times, which must be in
        ascending order and in the past. Requires the region or operator role.
        """
        return await self._unary("BudgetService/GetShares", messages.GetSharesResponse, {
            "budget": budget,
            "sync_region": sync_region,
            "cutoff_times": cutoff_times,
        })

    async def send_share(
        self,
        *,
        budget: str,
        to_region: str,
        amount_minor: int,
        idempotency_key: str,
    ) -> messages.SendShareResponse:
        """SendShare transfers funds of a shared budget to another region. The funds leave this region immediately
        and are credited to the other region exactly once, as soon as it is reachable.

        idempotency_key: Makes retries safe: requests with the same key move money only once.
        """
        return await self._unary("BudgetService/SendShare", messages.SendShareResponse, {
            "budget": budget,
            "to_region": to_region,
            "amount_minor": amount_minor,
            "idempotency_key": idempotency_key,
        })

    async def receive_share(
        self,
        *,
        budget: str,
        from_region: str,
        to_region: str,
        amount_minor: int,
        currency: str,
        idempotency_key: str,
    ) -> messages.ReceiveShareResponse:
        """ReceiveShare credits funds sent by another region. It is called by the nodes of the sending region.
        """
        return await self._unary("BudgetService/ReceiveShare", messages.ReceiveShareResponse, {
            "budget": budget,
            "from_region": from_region,
            "to_region": to_region,
            "amount_minor": amount_minor,
            "currency": currency,
            "idempotency_key": idempotency_key,
        })

    async def recover_share(
        self,
        *,
        budget: str,
        from_region: str,
        all: bool | None = None,
    ) -> messages.RecoverShareResponse:
        """RecoverShare takes over the last known remaining funds of a permanently lost region. The region must be
        drained first, and the call may require approval. It takes effect only once.

        from_region: The lost region.

        all: If true, also takes the funds of the region's open holds, and the rest of its parts of codes and global
        limits. Those parts stay behind if changing a limit would require the caller to get approval.
        """
        return await self._unary("BudgetService/RecoverShare", messages.RecoverShareResponse, {
            "budget": budget,
            "from_region": from_region,
            "all": all,
        })


class CreditService(AsyncService):
    """CreditService bills usage against wallets. A job is a unit of billable work. It is charged before the work
    starts, refunded if the work fails, and charged again if the work later turns out to have succeeded.

    A job is billed at most once, however many signals arrive: call Refund on every failure and Reclaim on every
    success, without checking its state first. Every command of this service is safe to retry, and can be batched
    with Execute.

    A wallet is a budget of kind WALLET; use BudgetService to freeze, close or defund it. In
    ReservationService.Resolve and Extend, in events and in ListEntries, a job appears as an order with the benefit
    key "$job".
    """

    async def create_wallet(
        self,
        *,
        wallet: str,
        currency: str,
        policy: messages.WalletPolicy | None = None,
        limits: List[str] | None = None,
        of_customer: bool | None = None,
    ) -> messages.CreateWalletResponse:
        """CreateWallet creates an empty wallet for one customer's usage credits or store credit. Add credits with
        Grant.

        Repeating the call with the same values changes nothing. The same name with other values is an
        IDEMPOTENCY_CONFLICT.

        wallet: The wallet's name, or with of_customer, a customer's id.

        currency: An ISO 4217 code or a custom unit, such as CREDIT. A custom unit can end in a slash and its number
        of decimals, from 0 to 9: the minor unit of USD/6 is a millionth of a dollar.

        policy: The rules for debt and settlements. By default, a wallet in a custom unit bills all finished work.

        limits: The names of the limits that apply to spending from this wallet.

        of_customer: If true, the response is the wallet that use_wallet spends for that customer in this currency.
        If there is none, the call creates it under a random name.
        """
        return await self._unary("CreditService/CreateWallet", messages.CreateWalletResponse, {
            "wallet": wallet,
            "currency": currency,
            "policy": policy,
            "limits": limits,
            "of_customer": of_customer,
        })

    async def sync_payment(
        self,
        *,
        payment_id: str,
        wallet: str,
        amount_minor: int | None = None,
        currency: str,
        price_minor: int | None = None,
        price_currency: str,
        tax_minor: int | None = None,
        paid: bool | None = None,
        invoiced: bool | None = None,
        reversals: List[messages.CreditReversal] | None = None,
        valid_for: Duration | None = None,
        start_time: Timestamp | None = None,
        months: int | None = None,
        replaces: List[str] | None = None,
        carry_up_to_minor: int | None = None,
    ) -> messages.SyncPaymentResponse:
        """SyncPayment turns a payment into credits, and its refunds and disputes into voids. Send the payment as
        your provider has it now, on every webhook. Calls may repeat, run at the same time and arrive in any order.

        The credits are granted once, when the payment is first paid or invoiced, and the terms of that call stand.
        Refunds void their share of the credits, and forgive what is spent. Open and lost disputes void further
        credits, and what is spent of those becomes debt. Credits that you have voided by hand count towards both,
        and never return.

        If the wallet was merged, its successor gets the credits. If a grant or a void needs approval, the call
        fails with APPROVAL_REQUIRED. Repeat it after the approval.

        payment_id: The provider's id. The payment's grant is named "payment/" and this id.

        wallet: The wallet's name.

        amount_minor: The credits that the payment buys. If it is 0, nothing is granted.

        currency: Must match the wallet's currency.

        price_minor: What the customer pays, including tax.

        price_currency: The ISO 4217 code of the price and of the reversals.

        tax_minor: The part of the price that is no revenue.

        paid: Whether the money has arrived. It stays true after a reversal.

        invoiced: Grants the credits before the money arrives, as for a contract that is payable in 30 days. If you
        give the invoice up, add a reversal.

        reversals: The payment's refunds and disputes, in any order. Coffer remembers them, so a call that lacks one
        undoes nothing.

        valid_for: How long the credits last, counted from start_time. If unset or 0, they never expire.

        start_time: The start of the period that is paid for. Defaults to now.

        The credits of a later period arrive at its start, but those of a renewal arrive at once. The credits of a
        period that is over are sold, repay debt, and expire.

        months: Divides the credits into this many monthly grants, with the remainder in the last. It requires
        start_time and valid_for.

        The second month's grant is named "payment-2/" and the id. Each month's credits end when the next month
        begins, in UTC, and those of the last month end with valid_for. Reversals take the last month first.

        replaces: For a renewal, the ids of the last period's payments, whose credits it ends. Only the first 16
        count.

        A payment that Coffer does not know yet is marked as replaced. If it arrives later, it is sold and ends at
        once. A payment for several months ends only in its last month; before that, refund what is left of it.

        carry_up_to_minor: The most unspent credits of the replaced payments that carry over.
        """
        return await self._unary("CreditService/SyncPayment", messages.SyncPaymentResponse, {
            "payment_id": payment_id,
            "wallet": wallet,
            "amount_minor": amount_minor,
            "currency": currency,
            "price_minor": price_minor,
            "price_currency": price_currency,
            "tax_minor": tax_minor,
            "paid": paid,
            "invoiced": invoiced,
            "reversals": reversals,
            "valid_for": valid_for,
            "start_time": start_time,
            "months": months,
            "replaces": replaces,
            "carry_up_to_minor": carry_up_to_minor,
        })

    async def grant(
        self,
        *,
        wallet: str,
        amount_minor: int,
        currency: str,
        idempotency_key: str,
        expires_in: Duration | None = None,
        priority: int | None = None,
        kinds: List[str] | None = None,
        start_time: Timestamp | None = None,
        expire_time: Timestamp | None = None,
        free: bool | None = None,
        notice: Duration | None = None,
        order_id: str | None = None,
        price_minor: int | None = None,
        price_currency: str | None = None,
        replaces: List[str] | None = None,
        carry_up_to_minor: int | None = None,
        overage: bool | None = None,
        campaign: str | None = None,
        attributes: Dict[str, str] | None = None,
    ) -> messages.GrantResponse:
        """Grant adds credits to a wallet. Call it once the customer has paid, with the payment's id as
        idempotency_key. State the price too, because Coffer computes your revenue from it.

        Credits with an expiry, a priority or kinds are tracked as a separate grant. Such grants are spent before
        the wallet's general balance, by lowest priority value and then by earliest expiry. Refunds return to the
        grant that paid. When a grant expires, a BREAKAGE entry removes its remaining credits.

        To renew a subscription, name the last period's grant in replaces. To bill a debt, set overage.

        wallet: The wallet's name.

        amount_minor: The credits to add.

        currency: Must match the wallet's currency.

        idempotency_key: Makes retries safe: requests with the same key grant credits only once.

        expires_in: How long the credits remain spendable, up to ten years. If unset or 0, they never expire.

        priority: Grants with lower values are spent first.

        kinds: Restricts the grant to jobs whose "kind" attribute is one of these values (up to 4). If empty, the
        grant pays for any job.

        start_time: When the credits join the balance. Defaults to now. If it is set, expires_in counts from it.

        expire_time: When the credits expire. It must be in the future, and excludes expires_in.

        free: Marks credits that the customer has not paid for, such as goodwill. Reports count all others as
        bought.

        notice: Publishes the note grant.expiring this long before the credits expire, if any are unspent. It
        requires an expiry.

        order_id: The order whose returns you pay out as store credit with this grant.

        More than the order owes is rejected with REFUND_EXCEEDS_PAID. What VoidGrant takes back is owed again. The
        field cannot be combined with free or start_time.

        price_minor: What the customer has paid for these credits, without tax. You earn the price as the credits
        are spent.

        The price does not change which credits pay first. Without a price, credits in a currency count at face
        value. A price cannot be combined with free or order_id.

        price_currency: The ISO 4217 code of the price, which is the same for all grants of a wallet. Defaults to
        currency.

        replaces: The grants of this wallet that a renewal ends, such as that of the last period. It excludes a
        future start_time.

        A grant that is unknown, has ended, is void, belongs to a plan or never expires is skipped, with a warning.

        carry_up_to_minor: The most unspent credits of the replaced grants that carry over. They take the terms of
        this grant, keep their price, and are spent first.

        overage: If true, the grant bills the wallet's debt. At its start, it grants the debt less the held credits,
        up to amount_minor, and sells that share of its price. It requires a price, and has no terms but start_time.

        campaign: The campaign that pays for the credits, as for cashback or a referral. To take them back, refund
        the response's order.

        It requires the role service, and excludes free, a price, start_time, order_id, replaces, overage and custom
        units. After a rejection such as INSUFFICIENT_BUDGET, the same idempotency key can be tried again.

        attributes: The attributes by which the campaign's limits are counted, such as customer: c-17. They require
        campaign.
        """
        return await self._unary("CreditService/Grant", messages.GrantResponse, {
            "wallet": wallet,
            "amount_minor": amount_minor,
            "currency": currency,
            "idempotency_key": idempotency_key,
            "expires_in": expires_in,
            "priority": priority,
            "kinds": kinds,
            "start_time": start_time,
            "expire_time": expire_time,
            "free": free,
            "notice": notice,
            "order_id": order_id,
            "price_minor": price_minor,
            "price_currency": price_currency,
            "replaces": replaces,
            "carry_up_to_minor": carry_up_to_minor,
            "overage": overage,
            "campaign": campaign,
            "attributes": attributes,
        })

    async def void_grant(
        self,
        *,
        wallet: str,
        idempotency_key: str,
        grant: str,
        keep_spent: bool | None = None,
        amount_minor: int | None = None,
        into_debt: bool | None = None,
        up_to: bool | None = None,
        forgive: bool | None = None,
        total_minor: int | None = None,
        correlation_id: str | None = None,
    ) -> messages.VoidGrantResponse:
        """VoidGrant takes back one grant, at any age, and also from the wallets that its credits have moved to.
        What was spent of it is collected from the wallet's other credits, and the rest becomes debt, even beyond
        the debt cap. Credits that expired or were defunded are not collected, but the expired ones no longer count
        as breakage. For a refund, set forgive, so that the customer owes nothing.

        A void also takes held credits. After a transfer, each wallet owes what it has spent itself. Voided credits
        pay for nothing later, so a late settlement takes other credits or becomes debt.

        idempotency_key: Makes retries safe: requests with the same key take effect only once.

        grant: The idempotency key of the request that created the grant, or WalletPlan.grant.

        keep_spent: If true, only the unspent credits are removed. The grant must have an expiry, a start, a
        priority or kinds.

        amount_minor: If set, takes back only this much of the unspent credits, and the grant stays valid. It must
        be positive.

        into_debt: Lets amount_minor reach all that a whole void would take, in any wallet: unspent credits first,
        then expired credits, then forfeited credits, and then spent credits, which become debt. It excludes
        keep_spent, but reaches what a void with keep_spent has left.

        up_to: Makes amount_minor a maximum, so the call takes what is left of the grant, which may be nothing. It
        requires into_debt or forgive.

        forgive: If true, the void reaches what into_debt does and takes back that price, but the customer owes
        nothing for the credits that are spent or held. Set it for a refund. It excludes keep_spent and into_debt.

        total_minor: How much of the grant shall be gone in all, from 1 to its amount. The call takes this total
        less what earlier voids have taken, which may be nothing. It excludes amount_minor, and acts as into_debt
        unless forgive is set.

        correlation_id: Your reference, such as the id of a refund. Exports show it. It does not affect the result.
        """
        return await self._unary("CreditService/VoidGrant", messages.VoidGrantResponse, {
            "wallet": wallet,
            "idempotency_key": idempotency_key,
            "grant": grant,
            "keep_spent": keep_spent,
            "amount_minor": amount_minor,
            "into_debt": into_debt,
            "up_to": up_to,
            "forgive": forgive,
            "total_minor": total_minor,
            "correlation_id": correlation_id,
        })

    async def undo_void(
        self,
        *,
        wallet: str,
        idempotency_key: str,
        grant: str,
        amount_minor: int | None = None,
        up_to: bool | None = None,
        into_debt: bool | None = None,
        forgive: bool | None = None,
        correlation_id: str | None = None,
    ) -> messages.UndoVoidResponse:
        """UndoVoid reverses a VoidGrant with the same grant and amount. The credits return with their terms, the
        void's debt is cancelled, and credits that have repaid it return too. What would have expired in the
        meantime expires at once.

        Charges made during the void keep the credits that paid for them. A partial undo cancels debts first, and
        serves other wallets before the grant's own. Approval rules for funding apply. The void of an import has no
        undo; grant the amount again. If a return has counted the void of a gift card, undo that return first.

        idempotency_key: Makes retries safe: requests with the same key take effect only once.

        grant: The grant that was voided; see VoidGrantRequest.grant.

        amount_minor: If set, gives back this much of what partial voids have taken. It must be positive. Without
        it, the grant must be void as a whole, and its partial voids stand. A void with total_minor is partial, even
        for the whole amount.

        up_to: Makes amount_minor a maximum, so the call gives back what partial voids still have, which may be
        nothing.

        into_debt: Set into_debt or forgive as in the void. If one void of the grant has caused a debt and another
        has forgiven credits, the call is rejected without either.

        forgive: See into_debt.

        correlation_id: Your reference, such as the id of a refund. Exports show it. It does not affect the result.
        """
        return await self._unary("CreditService/UndoVoid", messages.UndoVoidResponse, {
            "wallet": wallet,
            "idempotency_key": idempotency_key,
            "grant": grant,
            "amount_minor": amount_minor,
            "up_to": up_to,
            "into_debt": into_debt,
            "forgive": forgive,
            "correlation_id": correlation_id,
        })

    async def update_grant(
        self,
        *,
        wallet: str,
        idempotency_key: str,
        grant: str,
        expire_time: Timestamp | None = None,
        never_expires: bool | None = None,
    ) -> messages.UpdateGrantResponse:
        """UpdateGrant changes the expiry of a grant that has not expired.

        Spent credits return with the new expiry if they are refunded. Credits that were transferred to another
        wallet keep the old expiry. The grant "$card" stands for all of the wallet's grants.

        idempotency_key: Makes retries safe: requests with the same key take effect only once.

        grant: The idempotency key of the request that created the grant.

        expire_time: The new expiry, in the future. Set either this field or never_expires.
        """
        return await self._unary("CreditService/UpdateGrant", messages.UpdateGrantResponse, {
            "wallet": wallet,
            "idempotency_key": idempotency_key,
            "grant": grant,
            "expire_time": expire_time,
            "never_expires": never_expires,
        })

    async def set_plan(
        self,
        *,
        wallet: str,
        idempotency_key: str,
        plan: str,
        amount_minor: int,
        currency: str,
        period: messages.PlanPeriod | None = None,
        anchor_time: Timestamp | None = None,
        time_zone: str | None = None,
        rollover_cap_minor: int | None = None,
        priority: int | None = None,
        kinds: List[str] | None = None,
        end_time: Timestamp | None = None,
        immediate: bool | None = None,
        free: bool | None = None,
        price_minor: int | None = None,
        price_currency: str | None = None,
        all_kinds: bool | None = None,
        never_ends: bool | None = None,
    ) -> messages.SetPlanResponse:
        """SetPlan creates a recurring grant, or changes the terms that it states. A new plan grants the current
        period in full. A change applies from the next period, unless it is immediate.

        Credits that have rolled over are spent first, and the oldest credits expire beyond the rollover cap. A
        charge just after a renewal already has the new credits, and periods missed in an outage are caught up.

        idempotency_key: Makes retries safe: requests with the same key take effect only once.

        plan: The plan's name, unique within the wallet.

        amount_minor: The credits granted each period.

        period: Required for a new plan.

        anchor_time: The start of one period. All periods start at its local time of day, and on its day, or the
        last day of a shorter month. A new plan with an anchor in the future starts then. Defaults to the plan's
        current anchor, or to now. If the period becomes longer and the anchor stays, the first longer period
        becomes the anchor. If a change leaves less than a tenth of a period before the next boundary, that time
        joins the next period.

        time_zone: The IANA time zone of the periods, such as Asia/Seoul. A new plan defaults to UTC.

        rollover_cap_minor: The most unspent credits that pass from one period to the next. The rest expire.

        priority: See GrantRequest.priority.

        kinds: See GrantRequest.kinds.

        end_time: No period starts at or after this time. A new plan runs until EndPlan. An end that has passed does
        not stay, so setting an ended plan resumes it.

        immediate: If true, an existing plan's current credits roll over or expire now, and the new amount is
        granted now.

        free: See GrantRequest.free. If true, the plan loses its price.

        price_minor: The price of each period; see GrantRequest.price_minor.

        all_kinds: If true, the plan loses its kinds, and pays for any charge.

        never_ends: If true, the plan loses its end.
        """
        return await self._unary("CreditService/SetPlan", messages.SetPlanResponse, {
            "wallet": wallet,
            "idempotency_key": idempotency_key,
            "plan": plan,
            "amount_minor": amount_minor,
            "currency": currency,
            "period": period,
            "anchor_time": anchor_time,
            "time_zone": time_zone,
            "rollover_cap_minor": rollover_cap_minor,
            "priority": priority,
            "kinds": kinds,
            "end_time": end_time,
            "immediate": immediate,
            "free": free,
            "price_minor": price_minor,
            "price_currency": price_currency,
            "all_kinds": all_kinds,
            "never_ends": never_ends,
        })

    async def end_plan(
        self,
        *,
        wallet: str,
        idempotency_key: str,
        plan: str,
    ) -> messages.EndPlanResponse:
        """EndPlan stops a recurring grant. The credits of the current period remain spendable until it ends.

        idempotency_key: Makes retries safe: requests with the same key take effect only once.
        """
        return await self._unary("CreditService/EndPlan", messages.EndPlanResponse, {
            "wallet": wallet,
            "idempotency_key": idempotency_key,
            "plan": plan,
        })

    async def update_wallet(
        self,
        *,
        wallet: str,
        idempotency_key: str,
        overdraft_minor: int | None = None,
        debt_cap_minor: int | None = None,
        over_commit: messages.OverCommit | None = None,
        late_settle: messages.LateCommit | None = None,
        max_lifetime: Duration | None = None,
        refund_grace: Duration | None = None,
        limits: messages.BudgetLimits | None = None,
        alert_below_minor: int | None = None,
        settle_into_debt: bool | None = None,
        clear_debt_cap: bool | None = None,
        more_alerts: messages.WalletAlerts | None = None,
        expected_version: int | None = None,
    ) -> messages.UpdateWalletResponse:
        """UpdateWallet changes a wallet's policy or limits. Lowering the overdraft or debt cap does not affect
        existing debt.

        idempotency_key: Makes retries safe: requests with the same key take effect only once.

        over_commit: Replaced as a whole.

        limits: Replaces the whole list of limits.

        clear_debt_cap: If true, the wallet has the default debt cap again. It excludes debt_cap_minor.

        more_alerts: Replaces the further thresholds. An empty list removes them.

        expected_version: If set, the update is rejected with BUDGET_CHANGED unless the wallet has this version,
        which GetBudget returns. A repeat is not checked.
        """
        return await self._unary("CreditService/UpdateWallet", messages.UpdateWalletResponse, {
            "wallet": wallet,
            "idempotency_key": idempotency_key,
            "overdraft_minor": overdraft_minor,
            "debt_cap_minor": debt_cap_minor,
            "over_commit": over_commit,
            "late_settle": late_settle,
            "max_lifetime": max_lifetime,
            "refund_grace": refund_grace,
            "limits": limits,
            "alert_below_minor": alert_below_minor,
            "settle_into_debt": settle_into_debt,
            "clear_debt_cap": clear_debt_cap,
            "more_alerts": more_alerts,
            "expected_version": expected_version,
        })

    async def merge_wallets(
        self,
        *,
        wallet: str,
        idempotency_key: str,
        into: str,
    ) -> messages.MergeWalletsResponse:
        """MergeWallets closes a wallet and moves its credits, with their terms, to another. Later refunds and
        releases follow.

        wallet: The wallet to close. It must be open, and have no debt, running plan or scheduled grant.

        idempotency_key: Makes retries safe: requests with the same key take effect only once.

        into: An open wallet of the same currency. Its policy and limits apply from now on.
        """
        return await self._unary("CreditService/MergeWallets", messages.MergeWalletsResponse, {
            "wallet": wallet,
            "idempotency_key": idempotency_key,
            "into": into,
        })

    async def transfer_credits(
        self,
        *,
        wallet: str,
        idempotency_key: str,
        into: str,
        amount_minor: int,
        currency: str,
        grant: str | None = None,
    ) -> messages.TransferCreditsResponse:
        """TransferCredits moves unspent credits to another wallet. They keep their name, terms and origin, but
        those of a plan no longer roll over. Voiding their grant takes them back from the other wallet too.

        Approval rules for both funding and defunding apply. Credits cannot move to a wallet whose prices are in
        another currency.

        wallet: The wallet that gives. It must be open and have no debt.

        idempotency_key: Makes retries safe: requests with the same key take effect only once.

        into: An open wallet of the same currency.

        grant: If set, the credits come only from this grant. Otherwise they are taken in spending order, whatever
        their kinds.
        """
        return await self._unary("CreditService/TransferCredits", messages.TransferCreditsResponse, {
            "wallet": wallet,
            "idempotency_key": idempotency_key,
            "into": into,
            "amount_minor": amount_minor,
            "currency": currency,
            "grant": grant,
        })

    async def redeem_code(
        self,
        *,
        wallet: str,
        idempotency_key: str,
        code: str,
        amount_minor: int,
        currency: str,
        attributes: Dict[str, str] | None = None,
        expire_time: Timestamp | None = None,
        expires_in: Duration | None = None,
        kinds: List[str] | None = None,
        notice: Duration | None = None,
    ) -> messages.RedeemCodeResponse:
        """RedeemCode uses a coupon code once, has its budget spend an amount, and grants that amount to a wallet as
        free credits, in one transaction. After APPROVAL_REQUIRED the budget has paid, and the credits follow with
        the approval. If the request is rejected or expires, the money and the code's use return.

        To take a redemption back, refund its order. The wallet loses as many credits, and spent credits become
        debt. Voiding the grant alone returns nothing to the budget. After both a refund and a void, the wallet has
        lost the larger amount, and the void cannot be undone while the refund stands.

        idempotency_key: Identifies the redemption, and names its grant. A refusal of the code, or for lack of
        funds, is final for the key.

        code: The code as the customer typed it. It must not be a gift card.

        amount_minor: What the code is worth, as your service computes it, for example from
        CheckCodeResponse.payload.

        currency: Must match the currency of the wallet and of the code's budget.

        attributes: The attributes by which uses, limits and failed guesses are counted, such as customer: c-17.

        expire_time: The terms of the credits; see GrantRequest.
        """
        return await self._unary("CreditService/RedeemCode", messages.RedeemCodeResponse, {
            "wallet": wallet,
            "idempotency_key": idempotency_key,
            "code": code,
            "amount_minor": amount_minor,
            "currency": currency,
            "attributes": attributes,
            "expire_time": expire_time,
            "expires_in": expires_in,
            "kinds": kinds,
            "notice": notice,
        })

    async def sell_gift_card(
        self,
        *,
        wallet: str | None = None,
        idempotency_key: str,
        amount_minor: int,
        currency: str,
        expire_time: Timestamp | None = None,
        expires_in: Duration | None = None,
        code: str | None = None,
        customer: str | None = None,
        free: bool | None = None,
        notice: Duration | None = None,
        price_minor: int | None = None,
        price_currency: str | None = None,
        order_id: str | None = None,
    ) -> messages.SellGiftCardResponse:
        """SellGiftCard creates a gift card, and returns its code. Call it once the buyer has paid, and name that
        order. To spend the card, send its code to HoldCart.

        The call creates a wallet, its grant and its code in one transaction. Repeating the call returns the code
        again, but only to the same caller. After APPROVAL_REQUIRED, the card is empty until the request is
        approved.

        wallet: The name of the card's new wallet. By default it is derived from idempotency_key.

        idempotency_key: Identifies the sale, and names the card's grant.

        amount_minor: The value of the card.

        expire_time: When the card ends. Without this field or expires_in, the card never ends.

        expires_in: How long the card lasts. It cannot be combined with expire_time.

        code: The text of a printed card. By default a code is generated.

        customer: If set, only this customer can pay with the card.

        free: Marks a card that you give away. Reports count all other cards as bought.

        notice: See GrantRequest.notice.

        price_minor: What the card sells for, if not its amount; see GrantRequest.price_minor.

        order_id: The order that has bought the card. If its payment is reversed or paid out, the card is frozen
        until it is paid for again.

        The order must be SHIP with nothing to collect, and its gift_card lines must cover the prices of its cards.
        """
        return await self._unary("CreditService/SellGiftCard", messages.SellGiftCardResponse, {
            "wallet": wallet,
            "idempotency_key": idempotency_key,
            "amount_minor": amount_minor,
            "currency": currency,
            "expire_time": expire_time,
            "expires_in": expires_in,
            "code": code,
            "customer": customer,
            "free": free,
            "notice": notice,
            "price_minor": price_minor,
            "price_currency": price_currency,
            "order_id": order_id,
        })

    async def extend_gift_card(
        self,
        *,
        wallet: str,
        idempotency_key: str,
        expire_time: Timestamp | None = None,
        never_expires: bool | None = None,
    ) -> messages.ExtendGiftCardResponse:
        """ExtendGiftCard gives a gift card a later end. If the card has ended, its expired credits return. Grants
        that last longer keep their end, and if all of them do, the call is rejected with GRANT_ILLEGAL_STATE.

        wallet: The card's wallet.

        idempotency_key: Makes retries safe: requests with the same key take effect only once.

        expire_time: The new end, in the future. Set either this field or never_expires.
        """
        return await self._unary("CreditService/ExtendGiftCard", messages.ExtendGiftCardResponse, {
            "wallet": wallet,
            "idempotency_key": idempotency_key,
            "expire_time": expire_time,
            "never_expires": never_expires,
        })

    async def replace_gift_card(
        self,
        *,
        wallet: str,
        idempotency_key: str,
        code: str | None = None,
        reason: str | None = None,
        expected_code_id: str | None = None,
    ) -> messages.ReplaceGiftCardResponse:
        """ReplaceGiftCard revokes the codes of a gift card, ends their holds, and gives the card a new code. The
        balance and the end stay. A card that was revoked, or whose customer was erased, pays again.

        wallet: The card's wallet.

        idempotency_key: Makes retries safe: requests with the same key take effect only once.

        code: The text of a printed card. By default a code is generated.

        reason: Recorded with the revoked codes.

        expected_code_id: If set, the call is rejected with CODE_ILLEGAL_STATE unless this is the ID of the card's
        current code, so that it cannot revoke a code that somebody has just handed out. A repeat is not checked.
        """
        return await self._unary("CreditService/ReplaceGiftCard", messages.ReplaceGiftCardResponse, {
            "wallet": wallet,
            "idempotency_key": idempotency_key,
            "code": code,
            "reason": reason,
            "expected_code_id": expected_code_id,
        })

    async def get_wallet(
        self,
        *,
        wallet: str,
        include_lifetime: bool | None = None,
        of_customer: bool | None = None,
        currency: str | None = None,
    ) -> messages.GetWalletResponse:
        """GetWallet returns the balance of a wallet or gift card, with its held credits, debt and grants.

        wallet: The wallet's name. For store credit that the console has created, the customer's id works too.

        include_lifetime: If true, the response has the wallet's lifetime totals, which take further reads.

        of_customer: If true, wallet is a customer's id, and the response is the wallet that use_wallet spends for
        that customer. Another person's gift card of that name is then not found.

        currency: Selects among a customer's wallets, and is not found if none has it. Defaults to that of the
        customer's first wallet.
        """
        return await self._unary("CreditService/GetWallet", messages.GetWalletResponse, {
            "wallet": wallet,
            "include_lifetime": include_lifetime,
            "of_customer": of_customer,
            "currency": currency,
        })

    async def list_wallets(
        self,
        *,
        page_size: int | None = None,
        page_token: str | None = None,
        customer: str | None = None,
    ) -> messages.ListWalletsResponse:
        """page_size: Maximum number of results, up to 1000. Defaults to 100. A page may be shorter even if more
        pages follow.

        customer: If set, lists the wallets with random names that were created for this customer, on one page.
        """
        return await self._unary("CreditService/ListWallets", messages.ListWalletsResponse, {
            "page_size": page_size,
            "page_token": page_token,
            "customer": customer,
        })

    async def statement(
        self,
        *,
        wallet: str,
        from_time: Timestamp | None = None,
        cutoff_time: Timestamp | None = None,
        page_size: int | None = None,
        page_token: str | None = None,
        by_job: bool | None = None,
        total_by: str | None = None,
        newest_first: bool | None = None,
        by_day: bool | None = None,
        time_zone: str | None = None,
        include_archive: bool | None = None,
        include_expired: bool | None = None,
        where: Dict[str, str] | None = None,
    ) -> messages.StatementResponse:
        """Statement returns a page of a wallet's account statement up to a cutoff: its rows in either order, or its
        totals by day or by attribute.

        from_time: The start of the period, inclusive. Defaults to the wallet's creation.

        cutoff_time: The end of the period, inclusive. A statement with a cutoff is final: repeating the request
        returns the same result. If the cutoff is in the current second, the call waits for up to two seconds. If
        unset, the first page takes a snapshot, and later pages use the same snapshot.

        page_size: Maximum number of results, up to 1000. Defaults to 100.

        by_job: If true, the statement is meant for the customer: each job or order has one row, of type CHARGE with
        its net cost in the period, or of type REFUND if more was refunded. Holds are left out, so the balances
        include held credits. The rows have no cost_micros, but totals do.

        total_by: The name of an attribute, such as "model". If set, the response has totals instead of rows, and
        its balances are those of by_job. One response visits up to 10 times page_size entries, by default 10,000.
        If it has a next_page_token, add the totals of the following pages. For "model", each settlement counts for
        the model of its usage, or else for the job's attribute, and a refund lowers the latest settlement first.

        newest_first: If true, the rows or days run from the newest backwards. A page costs the same however long
        the history is.

        by_day: If true, the response has up to 100 days instead of rows, and its balances are those of by_job. With
        total_by, it has a total for each day and value instead, and a job counts with its net cost on the day of
        its row.

        time_zone: The IANA time zone of the days, such as Asia/Seoul. Defaults to UTC. It requires by_day.

        include_archive: Whether the statement covers archived entries. Defaults to true, which newest_first and
        by_day imply. If false, the statement starts after them and sets archive_omitted, and a from_time or
        cutoff_time among them is rejected with GONE.

        include_expired: If true, each day has expired_minor. The call then reads all entries of its days. It
        requires by_day, and excludes total_by.

        where: If set, the totals count only the jobs and orders that have this value of one attribute, such as
        member: ann. It requires total_by. The call then reads every charge, so expect several pages.
        """
        return await self._unary("CreditService/Statement", messages.StatementResponse, {
            "wallet": wallet,
            "from_time": from_time,
            "cutoff_time": cutoff_time,
            "page_size": page_size,
            "page_token": page_token,
            "by_job": by_job,
            "total_by": total_by,
            "newest_first": newest_first,
            "by_day": by_day,
            "time_zone": time_zone,
            "include_archive": include_archive,
            "include_expired": include_expired,
            "where": where,
        })

    async def charge(
        self,
        *,
        job_id: str,
        attempt: int | None = None,
        wallet: str,
        amount_minor: int | None = None,
        currency: str,
        attributes: Dict[str, str] | None = None,
        usage: messages.ModelUsage | None = None,
        delivered: bool | None = None,
        correlation_id: str | None = None,
    ) -> messages.ChargeResponse:
        """Charge takes a known price from a wallet before the work starts. Call Refund if the work fails, and
        Reclaim if it succeeds.

        A charge takes its whole amount or nothing. A rejection for insufficient credit is final for that attempt,
        so try again with the next attempt number. Pass the same attempt to Refund and Reclaim.

        job_id: A new id for this charge. Generate it on your server, because Coffer treats a repeated id as a
        retry.

        attempt: The attempt number. Defaults to 1. A job is charged only once; use a new attempt only after the
        previous one was rejected, voided or abandoned.

        wallet: The wallet that pays.

        amount_minor: The cost. Required. It can be 0 only with delivered.

        currency: Must match the wallet's currency.

        attributes: The attributes by which limits are counted, such as customer: c-17. The "kind" attribute, such
        as kind: gpu, determines which grants may pay. A retry must send the same attributes.

        usage: The model and its tokens, for statements and exports. The usage of the first request stands.

        delivered: Set this if the work is done, so that it must be paid. The charge then passes limits and a
        freeze, may use the wallet's debt cap, and is not refunded for a failure.

        Beyond the cap it bills nothing, and opens a case. Once there is room, repeat it or call Reclaim.

        correlation_id: An id for tracing. It does not affect the result.
        """
        return await self._unary("CreditService/Charge", messages.ChargeResponse, {
            "job_id": job_id,
            "attempt": attempt,
            "wallet": wallet,
            "amount_minor": amount_minor,
            "currency": currency,
            "attributes": attributes,
            "usage": usage,
            "delivered": delivered,
            "correlation_id": correlation_id,
        })

    async def refund(
        self,
        *,
        job_id: str,
        attempt: int | None = None,
        wallet: str | None = None,
        amount_minor: int | None = None,
        refund_id: str | None = None,
        correlation_id: str | None = None,
    ) -> messages.RefundResponse:
        """Refund gives the credits of a charge back to the wallet. To refund work that was delivered, state an
        amount and a refund_id. Such a refund is final.

        Without an amount, the call reports that the work has failed, and returns the whole charge at most once.
        After Charge, send that call on every failure. It is rejected with JOB_DELIVERED if the work's success was
        reported first.

        job_id: The id of the charge.

        attempt: The attempt number that the Hold or Charge had.

        wallet: Optional. Saves the server a lookup. Must match the job's wallet.

        amount_minor: The amount of a partial refund. It requires refund_id.

        refund_id: Identifies a partial refund of the job. Each id refunds once.

        correlation_id: An id for tracing. It does not affect the result.
        """
        return await self._unary("CreditService/Refund", messages.RefundResponse, {
            "job_id": job_id,
            "attempt": attempt,
            "wallet": wallet,
            "amount_minor": amount_minor,
            "refund_id": refund_id,
            "correlation_id": correlation_id,
        })

    async def reclaim(
        self,
        *,
        job_id: str,
        attempt: int | None = None,
        wallet: str | None = None,
        correlation_id: str | None = None,
    ) -> messages.CreditServiceReclaimResponse:
        """Reclaim records that a job succeeded. Call it on every success. If the job was refunded, it is charged
        again, even if that puts the wallet into debt. Otherwise no credits move. In both cases, later failures are
        not refunded.

        A reclaim takes the same credits that the refund returned, even if they have expired since. Beyond the debt
        cap, it is rejected with DEBT_CAP and opens an UNPAID_WORK case. Send it again once the wallet has credits.

        If the charge has a total, a reclaim only collects its unpaid rest.

        wallet: Optional. Saves the server a lookup. Must match the job's wallet.

        correlation_id: An id for tracing. It does not affect the result.
        """
        return await self._unary("CreditService/Reclaim", messages.CreditServiceReclaimResponse, {
            "job_id": job_id,
            "attempt": attempt,
            "wallet": wallet,
            "correlation_id": correlation_id,
        })

    async def hold(
        self,
        *,
        job_id: str,
        attempt: int | None = None,
        wallet: str,
        amount_minor: int,
        currency: str,
        ttl: Duration,
        attributes: Dict[str, str] | None = None,
        correlation_id: str | None = None,
    ) -> messages.HoldResponse:
        """Hold sets credits aside for a piece of work, so that other work cannot spend them. Hold the most that the
        work can cost, and start only if the call succeeds. Afterwards call Settle, or ReleaseHold if the work has
        failed.

        A hold that expires bills its running total or its rejected settlement, and otherwise nothing. A rejection
        for insufficient credit is final even after a top-up, so try again with a new job_id or the next attempt.

        Running totals keep a hold alive; see Settle. To extend it by a time of your choice, call
        ReservationService.Extend with the job's ID as order_id and the benefit key "$job".

        job_id: A new id for this charge. Generate it on your server, because Coffer treats a repeated id as a
        retry.

        attempt: The attempt number. Defaults to 1. Raise it to try the same job_id again after a rejection.

        wallet: The wallet that pays.

        amount_minor: The estimated cost.

        currency: Must match the wallet's currency.

        ttl: How long the hold lasts, up to the wallet's max_lifetime.

        attributes: Labels by which you can sum or limit usage, such as model: large. The attribute "kind"
        determines which grants may pay. A retry must send the same attributes.

        correlation_id: An id for tracing. It does not affect the result.
        """
        return await self._unary("CreditService/Hold", messages.HoldResponse, {
            "job_id": job_id,
            "attempt": attempt,
            "wallet": wallet,
            "amount_minor": amount_minor,
            "currency": currency,
            "ttl": ttl,
            "attributes": attributes,
            "correlation_id": correlation_id,
        })

    async def settle(
        self,
        *,
        job_id: str,
        attempt: int | None = None,
        wallet: str | None = None,
        amount_minor: int | None = None,
        partial: bool | None = None,
        operation_id: str | None = None,
        usage: messages.ModelUsage | None = None,
        stage: messages.ChargeStage | None = None,
        currency: str | None = None,
        attributes: Dict[str, str] | None = None,
        correlation_id: str | None = None,
    ) -> messages.SettleResponse:
        """Settle bills the actual cost of the work, and returns the rest of its hold to the wallet. Retry until
        Coffer answers: the customer pays only once.

        By default, the cost may exceed the hold and the wallet's limits by any amount, also after the hold has
        ended. What the wallet lacks becomes debt, up to its debt cap; see WalletPolicy. Held credits still pay if
        their grant has expired meanwhile.

        With a stage, the amount and the usage are the charge's totals so far. Send running totals during the work,
        an ended total when it stops, and a final total if you learn the true cost later. They may arrive in any
        order. An ended or final total bills or refunds the difference to what is billed, and a refund may need
        approval. It bills what fits the wallet. The rest is unpaid_minor and opens an UNPAID_WORK case, until a
        repeat or Reclaim collects it.

        Without a stage, a settlement is final, and is accepted or rejected whole. A rejected settlement keeps the
        hold and records its cost. Repeat it once there is room, or settle for less. If the hold expires first, it
        bills what fits of that cost. If it is released, the whole cost gets the case.

        job_id: The id of the charge.

        attempt: The attempt number that the Hold or Charge had.

        wallet: Optional. Saves the server a lookup. Must match the job's wallet. A total may name a wallet that was
        merged into it.

        amount_minor: The actual cost. Required. 0 releases the hold and records that the job was delivered at no
        cost. A total of 0 without tokens counts as no charge.

        partial: If true, the remainder stays held for further settlements. Requires operation_id. The charge then
        takes no total.

        operation_id: Distinguishes multiple settlements of one job. Settlements without an id share one idempotency
        key: the same values are a replay, and different values are a conflict.

        usage: The model and its tokens, for statements and exports. With a stage, it replaces the usage of earlier
        totals, but a cost without tokens keeps theirs. Without a stage, the usage of the first request stands, and
        a job's tokens add up over its settlements, each of which counts for its own model.

        stage: If set, amount_minor and usage are the charge's totals so far. Totals may be repeated, and may arrive
        in any order. They exclude partial and operation_id.

        currency: With a stage and a wallet, lets the total open the charge if nothing was held. Must match the
        wallet's currency.

        attributes: The attributes of a charge that the total opens; see HoldRequest.attributes. An existing charge
        keeps its own.

        correlation_id: An id for tracing. It does not affect the result.
        """
        return await self._unary("CreditService/Settle", messages.SettleResponse, {
            "job_id": job_id,
            "attempt": attempt,
            "wallet": wallet,
            "amount_minor": amount_minor,
            "partial": partial,
            "operation_id": operation_id,
            "usage": usage,
            "stage": stage,
            "currency": currency,
            "attributes": attributes,
            "correlation_id": correlation_id,
        })

    async def release_hold(
        self,
        *,
        job_id: str,
        attempt: int | None = None,
        wallet: str | None = None,
        operation_id: str | None = None,
        correlation_id: str | None = None,
    ) -> messages.ReleaseHoldResponse:
        """ReleaseHold returns held credits to the wallet, so that the customer pays nothing. Call it when the work
        has failed.

        The release drops a running total, but a later ended or final total still bills. If the release arrives
        before its Charge or Hold, that Charge or Hold is rejected.

        job_id: The id of the charge.

        attempt: The attempt number that the Hold or Charge had.

        wallet: Optional. Saves the server a lookup. Must match the job's wallet.

        correlation_id: An id for tracing. It does not affect the result.
        """
        return await self._unary("CreditService/ReleaseHold", messages.ReleaseHoldResponse, {
            "job_id": job_id,
            "attempt": attempt,
            "wallet": wallet,
            "operation_id": operation_id,
            "correlation_id": correlation_id,
        })

    async def get_job(
        self,
        *,
        job_id: str,
    ) -> messages.GetJobResponse:
        return await self._unary("CreditService/GetJob", messages.GetJobResponse, {
            "job_id": job_id,
        })


class EventService(AsyncService):
    """EventService streams an event for each committed ledger entry of the tenant. Subscribers store their own
    cursors. For delivery that the server tracks, see SinkService.

    Cursors stay valid across restarts, nodes and restores. Events can arrive out of order when a benefit changes
    its budget, across a reshard, and for a refund into another budget. Commands on single benefits produce no
    coffer.order.* events. An event's digest does not cover the order's attributes, code_id or actor.
    """

    def subscribe(
        self,
        *,
        filter: messages.EventFilter | None = None,
        start: messages.EventStart | None = None,
    ) -> AsyncGenerator[messages.SubscribeResponse, None]:
        """Subscribe streams events as they are committed. Events are ordered per key, and the events of a partition
        arrive in commit order. The stream pauses while the subscriber is not reading. It ends when the subscriber
        disconnects or the node drains; to resume, subscribe again with the last cursors.
        """
        return self._stream("EventService/Subscribe", messages.SubscribeResponse, {
            "filter": filter,
            "start": start,
        })


class SinkService(AsyncService):
    """SinkService manages sinks, which deliver a tenant's events to webhooks, NATS JetStream or Kafka. Delivery is
    at least once and ordered per key. A redelivered event keeps its id.

    A sink that accepts nothing backs off and catches up later. While deliveries fail or take seconds, the nodes of
    a cluster also send a webhook signed coffer.sink.ping.v1 events without data, to learn whether another node
    should deliver.

    If damage to the store removes a ledger entry, its partition stops there, even after an operator has
    acknowledged the damage. An unreadable outbox row of a batch with many wallets stops all 16 partitions.
    """

    async def create_sink(
        self,
        *,
        name: str,
        config: messages.SinkConfig,
        filter: messages.EventFilter | None = None,
        start: messages.EventStart | None = None,
    ) -> messages.CreateSinkResponse:
        """CreateSink creates and starts a sink. Repeating the call has no effect.
        """
        return await self._unary("SinkService/CreateSink", messages.CreateSinkResponse, {
            "name": name,
            "config": config,
            "filter": filter,
            "start": start,
        })

    async def update_sink(
        self,
        *,
        name: str,
        config: messages.SinkConfig | None = None,
        filter: messages.EventFilter | None = None,
        version: int | None = None,
    ) -> messages.UpdateSinkResponse:
        """UpdateSink replaces a sink's configuration and filter.

        config: The new configuration. If unset, it is left unchanged. A secret given as "***" keeps its value,
        except that a password or token must be sent again when the servers change.

        filter: The new filter. If unset, it is left unchanged.

        version: If nonzero, the update is rejected unless this is the current version.
        """
        return await self._unary("SinkService/UpdateSink", messages.UpdateSinkResponse, {
            "name": name,
            "config": config,
            "filter": filter,
            "version": version,
        })

    async def get_sink(
        self,
        *,
        name: str,
    ) -> messages.GetSinkResponse:
        """GetSink returns a sink and its progress in each partition.
        """
        return await self._unary("SinkService/GetSink", messages.GetSinkResponse, {
            "name": name,
        })

    async def list_sinks(
        self,
    ) -> messages.ListSinksResponse:
        return await self._unary("SinkService/ListSinks", messages.ListSinksResponse, {
        })

    async def pause_sink(
        self,
        *,
        name: str,
        reason: str | None = None,
    ) -> messages.PauseSinkResponse:
        """PauseSink stops deliveries. Undelivered events are retained indefinitely.
        """
        return await self._unary("SinkService/PauseSink", messages.PauseSinkResponse, {
            "name": name,
            "reason": reason,
        })

    async def resume_sink(
        self,
        *,
        name: str,
    ) -> messages.ResumeSinkResponse:
        return await self._unary("SinkService/ResumeSink", messages.ResumeSinkResponse, {
            "name": name,
        })

    async def rewind_sink(
        self,
        *,
        name: str,
        start: messages.EventStart,
    ) -> messages.RewindSinkResponse:
        """RewindSink moves a sink's cursors backward or forward. Redelivered events keep their ids.

        start: The new position. If only cursors are set, other partitions do not move.
        """
        return await self._unary("SinkService/RewindSink", messages.RewindSinkResponse, {
            "name": name,
            "start": start,
        })

    async def ping_sink(
        self,
        *,
        name: str,
    ) -> messages.PingSinkResponse:
        """PingSink checks that the receiver is reachable from the serving node.
        """
        return await self._unary("SinkService/PingSink", messages.PingSinkResponse, {
            "name": name,
        })

    async def delete_sink(
        self,
        *,
        name: str,
    ) -> messages.DeleteSinkResponse:
        """DeleteSink deletes a sink, its cursors and its parked events.
        """
        return await self._unary("SinkService/DeleteSink", messages.DeleteSinkResponse, {
            "name": name,
        })

    async def list_parked(
        self,
        *,
        sink: str,
        page_size: int | None = None,
        page_token: str | None = None,
    ) -> messages.ListParkedResponse:
        """ListParked lists the keys that are parked because the receiver did not accept one of their events.
        """
        return await self._unary("SinkService/ListParked", messages.ListParkedResponse, {
            "sink": sink,
            "page_size": page_size,
            "page_token": page_token,
        })

    async def get_parked(
        self,
        *,
        sink: str,
        key: str,
    ) -> messages.GetParkedResponse:
        """GetParked returns a parked key and its oldest events.
        """
        return await self._unary("SinkService/GetParked", messages.GetParkedResponse, {
            "sink": sink,
            "key": key,
        })

    async def retry_parked(
        self,
        *,
        sink: str,
        key: str,
    ) -> messages.RetryParkedResponse:
        """RetryParked retries delivery of a parked key's events, in order.
        """
        return await self._unary("SinkService/RetryParked", messages.RetryParkedResponse, {
            "sink": sink,
            "key": key,
        })

    async def skip_parked(
        self,
        *,
        sink: str,
        key: str,
        reason: str,
        all: bool | None = None,
        event_id: str | None = None,
    ) -> messages.SkipParkedResponse:
        """SkipParked skips the first event of a parked key, or up to 256 events, and records them as skipped.
        Delivery of the remaining events is retried.

        all: If true, skips up to 256 events instead of only the first.

        event_id: If set, only the event with this id is skipped, which makes the call safe to retry. Cannot be
        combined with all.
        """
        return await self._unary("SinkService/SkipParked", messages.SkipParkedResponse, {
            "sink": sink,
            "key": key,
            "reason": reason,
            "all": all,
            "event_id": event_id,
        })

    async def list_skipped(
        self,
        *,
        sink: str,
        page_size: int | None = None,
        page_token: str | None = None,
    ) -> messages.ListSkippedResponse:
        """ListSkipped lists the skipped events.
        """
        return await self._unary("SinkService/ListSkipped", messages.ListSkippedResponse, {
            "sink": sink,
            "page_size": page_size,
            "page_token": page_token,
        })


class ReservationService(AsyncService):
    """ReservationService spends budgets on the benefits of orders, such as coupons. PriceCart shows what a cart
    costs. HoldCart holds its benefits, which are then committed, released or left to expire. RefundOrder returns
    what was spent.

    An order has priced lines. Only an order has a verdict, payments, facts and reconciliation. If you keep your own
    orders, use reservations instead: Reserve, Commit, Release and Reverse each move one amount. Use an id for an
    order or for reservations, not for both. An order rejects a new command that moves one of its benefits with
    ILLEGAL_STATE.

    Coffer recognizes a repeated command on a whole order by its revision, or by its payment, refund or reversal id.
    The repeat moves no more money, and returns the order's current state, which may differ from the first response.
    HoldCart has no such key: each call replaces the cart, even if it arrives late.

    The key of a command on one benefit consists of the tenant, order, benefit, attempt, operation and, if present,
    the payment, refund or operation id. A retry with the same key and values takes effect once, and returns the
    original outcome.
    """

    async def price_cart(
        self,
        *,
        order_id: str | None = None,
        currency: str,
        lines: List[messages.CartLine] | None = None,
        codes: List[str] | None = None,
        customer: str | None = None,
        address: str | None = None,
        use_wallet: bool | None = None,
        discounts: List[messages.CartDiscount] | None = None,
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
        return await self._unary("ReservationService/PriceCart", messages.HoldCartResponse, {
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

    async def hold_cart(
        self,
        *,
        order_id: str | None = None,
        currency: str,
        lines: List[messages.CartLine] | None = None,
        codes: List[str] | None = None,
        customer: str | None = None,
        address: str | None = None,
        use_wallet: bool | None = None,
        discounts: List[messages.CartDiscount] | None = None,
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
        return await self._unary("ReservationService/HoldCart", messages.HoldCartResponse, {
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

    async def hold_order(
        self,
        *,
        order_id: str,
        revision: int | None = None,
        benefits: List[messages.CartBenefit] | None = None,
        ttl: Duration | None = None,
        currency: str | None = None,
        attributes: Dict[str, str] | None = None,
        net: bool | None = None,
        up_to_total_minor: int | None = None,
        total_minor: int | None = None,
        lines: List[messages.PricedLine] | None = None,
        minimum_charge_minor: int | None = None,
        from_cart: bool | None = None,
        correlation_id: str | None = None,
    ) -> messages.HoldOrderResponse:
        """HoldOrder sets aside discounts and gift cards whose amounts you have computed yourself. Use it to edit a
        paid order, or in place of HoldCart if you price codes yourself. Send all benefits of the cart, with a
        higher revision after each change. The request must have lines or a total, and the response has the amount
        to charge.

        While a reservation under the same id has money held or spent, a new revision is rejected with
        ILLEGAL_STATE.

        If any benefit is rejected, the order keeps what it held before, and the error lists each benefit that
        failed. A rejected revision stays rejected even if its budget is funded later, so try again with a higher
        revision.

        Each revision renews the holds, and takes expired holds again. Lowering a benefit succeeds even if its
        budget is frozen or its code is revoked. The benefits that a payment in flight needs stay held. A revision
        that cannot be held beside those benefits is rejected with PAYMENT_IN_PROGRESS.

        In a cluster, the cart changes in one transaction if one node serves all its budgets; wallets do not matter.
        That is always the case if each budget's number of buckets is a multiple of the number of nodes, as in busy
        budgets. Otherwise, or if another transaction is using one of the budgets, the cart changes in steps.
        Increases come first, and each step has its own entry and event. Meanwhile, other orders cannot use the
        money that is about to return. After a crash, the order's next command completes the change, or the leader
        does after five seconds.

        order_id: Your own id for the order.

        revision: The version of the cart, which must increase with each change. Required. The same revision again
        is a retry, and a lower revision is rejected with STALE_REVISION.

        benefits: All benefits of the cart. Any other benefit is removed, unless it is paid. A code may appear only
        once.

        As an exception, one gift card may pay for several benefits. Send an empty list when the customer removes
        the last benefit.

        ttl: How long the holds last from now, up to each budget's max_lifetime. A hold is never shortened. Required
        unless there are no benefits.

        An expired hold returns within a second, or within a hundredth of its ttl if that is longer.

        currency: The currency of the benefits that name none.

        attributes: The attributes by which limits are counted, such as customer: c-17. If one that a hold's limits
        or code read changes, the hold is replaced by a new one and checked again. Other changes are only recorded.

        If a new revision names another customer, as when a guest logs in, a code's use counts for that customer,
        even if an earlier revision is then paid. Swapping two coupons under one limit counts only the difference.

        net: Confirms that the amounts exclude what was refunded. Without it, an amount that equals what a partly
        refunded benefit cost before its refunds is rejected with AMBIGUOUS_AMOUNT, unless the cart adds or raises
        another benefit and has no new quote for this one. The benefit then stays as it is.

        To let a benefit pay for the new goods of an exchange, set net and list the benefit's new total: a coupon of
        8.50 keeps 6.00 for the old goods and pays 2.50 for the new goods. That counts no second use of its code.

        up_to_total_minor: If positive, the most that the up_to benefits take together, in the order listed. One
        whose share is 0 is left out.

        total_minor: The order's price in currency, with tax and shipping, before the listed benefits and without
        what was refunded. The response says what is due, and up_to benefits take at most what the other benefits
        and the payments leave. A total below those is rejected with TOTAL_TOO_LOW. Benefits in another currency do
        not count towards it.

        Required unless lines is set. A total alone becomes one line with the id "order", which no quote can divide.

        lines: The goods and shipping, without what was returned. Their prices must add up to total_minor, which
        defaults to their sum. Coffer divides the benefits over the lines, so that a return can say who gets what.
        In an edit, Coffer adds the fees of earlier returns to the total.

        In an exchange, the price of a paid line that you omit pays for the new goods, and the response has a note.
        If nothing is due, commit with an amount of 0.

        minimum_charge_minor: If positive, the up_to benefits pay all of the total, or leave at least this much due.

        from_cart: Marks a revision that HoldCart has made. Only a call that is resent after a restore may set it.

        correlation_id: An id for tracing. It does not affect the result.
        """
        return await self._unary("ReservationService/HoldOrder", messages.HoldOrderResponse, {
            "order_id": order_id,
            "revision": revision,
            "benefits": benefits,
            "ttl": ttl,
            "currency": currency,
            "attributes": attributes,
            "net": net,
            "up_to_total_minor": up_to_total_minor,
            "total_minor": total_minor,
            "lines": lines,
            "minimum_charge_minor": minimum_charge_minor,
            "from_cart": from_cart,
            "correlation_id": correlation_id,
        })

    async def commit_order(
        self,
        *,
        order_id: str,
        revision: int | None = None,
        payment_id: str | None = None,
        quotes: Dict[str, messages.Quote] | None = None,
        paid: bool | None = None,
        amount_minor: int | None = None,
        currency: str | None = None,
        channel: str | None = None,
        collect_by_time: Timestamp | None = None,
        expected_due_minor: int | None = None,
        correlation_id: str | None = None,
    ) -> messages.CommitOrderResponse:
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
        return await self._unary("ReservationService/CommitOrder", messages.CommitOrderResponse, {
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

    async def release_order(
        self,
        *,
        order_id: str,
        revision: int | None = None,
        correlation_id: str | None = None,
    ) -> messages.ReleaseOrderResponse:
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
        return await self._unary("ReservationService/ReleaseOrder", messages.ReleaseOrderResponse, {
            "order_id": order_id,
            "revision": revision,
            "correlation_id": correlation_id,
        })

    async def refund_order(
        self,
        *,
        order_id: str,
        refund_id: str,
        lines: List[messages.RefundLine] | None = None,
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
    ) -> messages.RefundOrderResponse:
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
        return await self._unary("ReservationService/RefundOrder", messages.RefundOrderResponse, {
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
    ) -> messages.ReversePaymentResponse:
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
        return await self._unary("ReservationService/ReversePayment", messages.ReversePaymentResponse, {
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
        return await self._unary("ReservationService/GetOrder", messages.GetOrderResponse, {
            "order_id": order_id,
        })

    async def list_orders(
        self,
        *,
        customer: str | None = None,
        period_start: str | None = None,
        period_end: str | None = None,
        time_zone: str | None = None,
        page_size: int | None = None,
        page_token: str | None = None,
        with_campaign: bool | None = None,
        oldest_first: bool | None = None,
    ) -> messages.ListOrdersResponse:
        """ListOrders lists the orders that have been paid, newest first, until they are archived.

        customer: If set, lists only this customer's orders. Those from the last two seconds may be missing.

        period_start: The first and the last month (2026-04), day (2026-04-15) or RFC 3339 time at which the orders
        were first paid.

        time_zone: The IANA time zone of months and days. Defaults to UTC.

        page_size: Maximum number of results, up to 1000. Defaults to 100. A page may have fewer.

        with_campaign: If true, lists only the orders that have spent funds or a use of a campaign, even if they
        have returned since.

        oldest_first: If true, the list begins with the earliest payment.
        """
        return await self._unary("ReservationService/ListOrders", messages.ListOrdersResponse, {
            "customer": customer,
            "period_start": period_start,
            "period_end": period_end,
            "time_zone": time_zone,
            "page_size": page_size,
            "page_token": page_token,
            "with_campaign": with_campaign,
            "oldest_first": oldest_first,
        })

    async def list_orders_to_collect(
        self,
        *,
        page_size: int | None = None,
        page_token: str | None = None,
    ) -> messages.ListOrdersToCollectResponse:
        """ListOrdersToCollect lists the orders that have a date by which you collect their money, oldest first.

        page_size: Maximum number of results, up to 1000. Defaults to 100.
        """
        return await self._unary("ReservationService/ListOrdersToCollect", messages.ListOrdersToCollectResponse, {
            "page_size": page_size,
            "page_token": page_token,
        })

    async def list_owing_orders(
        self,
        *,
        page_size: int | None = None,
        page_token: str | None = None,
    ) -> messages.ListOwingOrdersResponse:
        """ListOwingOrders lists the orders that owe their customers money, oldest debt first.

        page_size: Maximum number of results, up to 1000. Defaults to 100.
        """
        return await self._unary("ReservationService/ListOwingOrders", messages.ListOwingOrdersResponse, {
            "page_size": page_size,
            "page_token": page_token,
        })

    async def reserve(
        self,
        *,
        order_id: str,
        benefit_key: str,
        attempt: int | None = None,
        budget: str | None = None,
        amount_minor: int | None = None,
        currency: str,
        ttl: Duration,
        quote: messages.Quote | None = None,
        attributes: Dict[str, str] | None = None,
        up_to: bool | None = None,
        zero_cost: bool | None = None,
        wallet: str | None = None,
        code: str | None = None,
        code_type: messages.CodeType | None = None,
        correlation_id: str | None = None,
    ) -> messages.ReserveResponse:
        """Reserve holds an amount of a budget or wallet, for a caller that keeps its own orders. It is the fastest
        way to hold money. A reservation has no verdict, payments, facts or reconciliation.

        A coupon gives one id one discount, so a code that the id uses under another benefit key is rejected.

        Do not reserve under the id of an order. The order takes no part of the reservation, and its verdict is
        REVIEW while the reservation has money held or spent.

        attempt: The attempt number for this benefit. Defaults to 1.

        budget: The budget that pays. Required unless wallet or code is set.

        amount_minor: The amount to hold. It must be positive unless zero_cost is set.

        currency: Must match the budget's currency.

        ttl: How long the hold lasts, up to the budget's max_lifetime.

        quote: The pricing of the benefit by order line. It is stored to allow refunds by line. A retry must send
        the same quote.

        attributes: The attributes by which limits are counted, such as customer: c-17. A retry must send the same
        attributes.

        up_to: If true, amount_minor is a maximum: the hold takes as much of it as the budget and its limits allow,
        and the outcome has the amount. It never overdraws a wallet, and is rejected if nothing is left. A quote is
        scaled to the amount.

        zero_cost: If true, the benefit costs nothing but counts as a use in limits. amount_minor must be 0.

        wallet: The wallet that pays, such as store credit or a gift card, as an alternative to budget. Refunds
        return to the grants that paid. Later commands may name the wallet in their budget field.

        code: The coupon code or gift card to redeem, as the customer typed it. Case, spaces and dashes are ignored.
        The code's use is taken with the money, and returns with it on release, expiry or full refund. The code
        implies the budget; if a budget is given, a code of another one is refused. Send the attribute customer or
        address, so that guessing is limited.

        code_type: What the code must be. Any other is rejected like an unknown code. Required unless budget or
        wallet is set.

        correlation_id: An id for tracing. It does not affect the result.
        """
        return await self._unary("ReservationService/Reserve", messages.ReserveResponse, {
            "order_id": order_id,
            "benefit_key": benefit_key,
            "attempt": attempt,
            "budget": budget,
            "amount_minor": amount_minor,
            "currency": currency,
            "ttl": ttl,
            "quote": quote,
            "attributes": attributes,
            "up_to": up_to,
            "zero_cost": zero_cost,
            "wallet": wallet,
            "code": code,
            "code_type": code_type,
            "correlation_id": correlation_id,
        })

    async def commit(
        self,
        *,
        order_id: str,
        benefit_key: str,
        attempt: int | None = None,
        budget: str | None = None,
        amount_minor: int | None = None,
        partial: bool | None = None,
        payment_id: str | None = None,
        quote: messages.Quote | None = None,
        increase: bool | None = None,
        correlation_id: str | None = None,
    ) -> messages.CommitResponse:
        """Commit spends all or part of a reservation's hold. For an order, call CommitOrder.

        attempt: The attempt number for this benefit. Defaults to 1.

        budget: Optional. Saves the server a lookup. Must match the reservation's budget.

        amount_minor: The amount to commit. Without it, the entire hold is committed. 0 is refused, unless the
        benefit has no cost.

        partial: If true, the remainder stays held for further commits, and amount_minor is required. Otherwise the
        remainder returns to the budget.

        payment_id: Distinguishes multiple commits of one reservation. Commits without an id share one idempotency
        key: the same values are a replay and commit nothing more, and different values are a conflict.

        quote: The quote for the items actually bought. It replaces the reservation's quote for refunds by line. Its
        lines must add up to the total committed, including this commit. A quote is rejected after the first refund.
        A retry must send the same quote.

        increase: If true, amount_minor is spent in addition on a benefit that is already committed, for an order
        that grew after it was paid. It counts no second use. The budget must be open, and it and its limits must
        cover the amount. payment_id is required.

        correlation_id: An id for tracing. It does not affect the result.
        """
        return await self._unary("ReservationService/Commit", messages.CommitResponse, {
            "order_id": order_id,
            "benefit_key": benefit_key,
            "attempt": attempt,
            "budget": budget,
            "amount_minor": amount_minor,
            "partial": partial,
            "payment_id": payment_id,
            "quote": quote,
            "increase": increase,
            "correlation_id": correlation_id,
        })

    async def extend(
        self,
        *,
        order_id: str,
        benefit_key: str,
        attempt: int | None = None,
        budget: str | None = None,
        ttl: Duration,
        operation_id: str | None = None,
        correlation_id: str | None = None,
    ) -> messages.ExtendResponse:
        """Extend postpones the expiry of one hold. It moves no money, and so also works for a benefit of an order.

        attempt: The attempt number for this benefit. Defaults to 1.

        budget: Optional. Saves the server a lookup. Must match the reservation's budget.

        ttl: The new time to live, measured from now. A hold is never shortened.

        operation_id: Distinguishes multiple extensions. Extensions without an id share one idempotency key: the
        same ttl is a replay and extends nothing, and a different ttl is a conflict. For the hold of a charge, they
        are never a replay.

        correlation_id: An id for tracing. It does not affect the result.
        """
        return await self._unary("ReservationService/Extend", messages.ExtendResponse, {
            "order_id": order_id,
            "benefit_key": benefit_key,
            "attempt": attempt,
            "budget": budget,
            "ttl": ttl,
            "operation_id": operation_id,
            "correlation_id": correlation_id,
        })

    async def release(
        self,
        *,
        order_id: str,
        benefit_key: str,
        attempt: int | None = None,
        budget: str | None = None,
        operation_id: str | None = None,
        correlation_id: str | None = None,
    ) -> messages.ReleaseResponse:
        """Release returns a reservation's hold to its budget. If Release arrives before Reserve, the Reserve is
        rejected. For an order, hold the cart again without the benefit, or call ReleaseOrder.

        attempt: The attempt number for this benefit. Defaults to 1.

        budget: Optional. Saves the server a lookup. Must match the reservation's budget.

        correlation_id: An id for tracing. It does not affect the result.
        """
        return await self._unary("ReservationService/Release", messages.ReleaseResponse, {
            "order_id": order_id,
            "benefit_key": benefit_key,
            "attempt": attempt,
            "budget": budget,
            "operation_id": operation_id,
            "correlation_id": correlation_id,
        })

    async def reclaim(
        self,
        *,
        order_id: str,
        benefit_key: str,
        attempt: int | None = None,
        budget: str | None = None,
        operation_id: str | None = None,
        amount_minor: int | None = None,
        correlation_id: str | None = None,
    ) -> messages.ReclaimResponse:
        """Reclaim spends all or part of a released or expired hold, including the remainder of a partly committed
        one. Use it when a purchase is paid after its reservation's hold has ended. For an order, call CommitOrder.

        If the benefit has a LATE_COMMIT case, a reclaim of the amount under the commit's payment id, or without an
        id, counts as the repair. After the repair, that reclaim is rejected with ILLEGAL_STATE. A reclaim under
        another id leaves the case open while a part of the hold is left. If it was for the same payment, reclaim
        any rest and close the case without a repair.

        attempt: The attempt number for this benefit. Defaults to 1.

        budget: Optional. Saves the server a lookup. Must match the reservation's budget.

        operation_id: Distinguishes multiple reclaims. For an order that is paid in parts, use the payment id.
        Reclaims without an id share one idempotency key.

        amount_minor: The amount to spend, up to the released or expired amount that has not been reclaimed yet.
        Without it, all of that is reclaimed. 0 is refused, unless the benefit has no cost.

        correlation_id: An id for tracing. It does not affect the result.
        """
        return await self._unary("ReservationService/Reclaim", messages.ReclaimResponse, {
            "order_id": order_id,
            "benefit_key": benefit_key,
            "attempt": attempt,
            "budget": budget,
            "operation_id": operation_id,
            "amount_minor": amount_minor,
            "correlation_id": correlation_id,
        })

    async def reverse(
        self,
        *,
        order_id: str,
        benefit_key: str,
        attempt: int | None = None,
        budget: str | None = None,
        refund_id: str,
        amount_minor: int | None = None,
        lines: List[messages.RefundLine] | None = None,
        zero_cost: bool | None = None,
        correlation_id: str | None = None,
    ) -> messages.ReverseResponse:
        """Reverse refunds all or part of what a reservation has spent. For an order, call RefundOrder.

        attempt: The attempt number for this benefit. Defaults to 1.

        budget: Optional. Saves the server a lookup. Must match the reservation's budget.

        amount_minor: The amount to refund. Must be 0 if lines is set. For a benefit with a quote, the amount is
        divided over the unrefunded amounts of its lines.

        lines: The units of the quote's lines to refund, as an alternative to amount_minor. Each unit refunds the
        amount paid for it, up to the amount that earlier refunds by amount have left on its line.

        zero_cost: If true, refunds a zero-cost benefit, which returns its use to the limits. amount_minor must be
        0.

        correlation_id: An id for tracing. It does not affect the result.
        """
        return await self._unary("ReservationService/Reverse", messages.ReverseResponse, {
            "order_id": order_id,
            "benefit_key": benefit_key,
            "attempt": attempt,
            "budget": budget,
            "refund_id": refund_id,
            "amount_minor": amount_minor,
            "lines": lines,
            "zero_cost": zero_cost,
            "correlation_id": correlation_id,
        })

    async def reinstate(
        self,
        *,
        order_id: str,
        benefit_key: str,
        attempt: int | None = None,
        budget: str | None = None,
        refund_id: str,
        correlation_id: str | None = None,
    ) -> messages.ReinstateResponse:
        """Reinstate undoes a reservation's refund that was cancelled. For an order, call RefundOrder and set undo.

        attempt: The attempt number for this benefit. Defaults to 1.

        budget: Optional. Saves the server a lookup. Must match the reservation's budget.

        refund_id: The id of the refund to undo.

        correlation_id: An id for tracing. It does not affect the result.
        """
        return await self._unary("ReservationService/Reinstate", messages.ReinstateResponse, {
            "order_id": order_id,
            "benefit_key": benefit_key,
            "attempt": attempt,
            "budget": budget,
            "refund_id": refund_id,
            "correlation_id": correlation_id,
        })

    async def resolve(
        self,
        *,
        order_id: str,
        benefit_key: str,
        attempt: int | None = None,
        budget: str | None = None,
        operation: messages.Operation,
        id: str | None = None,
    ) -> messages.ResolveResponse:
        """Resolve determines the outcome of a command whose response was lost. It returns the recorded outcome, or
        voids the command so that it can never take effect.

        attempt: The attempt number for this benefit. Defaults to 1.

        budget: Optional. Saves the server a lookup. Must match the reservation's budget.

        operation: The operation of the command whose response was lost. Set id to the command's payment, refund or
        operation id, if it had one. For a refund of an order, REFUND and REVERSE are equivalent.
        """
        return await self._unary("ReservationService/Resolve", messages.ResolveResponse, {
            "order_id": order_id,
            "benefit_key": benefit_key,
            "attempt": attempt,
            "budget": budget,
            "operation": operation,
            "id": id,
        })

    async def get_reservation(
        self,
        *,
        order_id: str,
        benefit_key: str,
    ) -> messages.GetReservationResponse:
        return await self._unary("ReservationService/GetReservation", messages.GetReservationResponse, {
            "order_id": order_id,
            "benefit_key": benefit_key,
        })

    async def list_reservations(
        self,
        *,
        budget: str | None = None,
        state: messages.ReservationState | None = None,
        older_than: Duration | None = None,
        newer_than: Duration | None = None,
        newest_first: bool | None = None,
        page_size: int | None = None,
        page_token: str | None = None,
        attributes: Dict[str, str] | None = None,
        code_id: str | None = None,
    ) -> messages.ListReservationsResponse:
        """ListReservations lists the reservations of a budget or the jobs of a wallet, ordered by age. Changes from
        the last two seconds may be missing.

        budget: The budget or wallet. Optional if attributes or code_id is set.

        state: Returns only reservations in this state, which must be RESERVED, COMMITTED, PARTLY_REVERSED,
        REVERSED, RELEASED or EXPIRED. Defaults to all of these.

        older_than: Returns only reservations older than this.

        newer_than: Returns only reservations no older than this.

        newest_first: If true, results are sorted newest first instead of oldest first.

        page_size: Maximum number of results, up to 1000. Defaults to 100.

        attributes: Returns only reservations with these attributes, such as customer: c-17.

        code_id: Returns only reservations that have redeemed the code with this ID.
        """
        return await self._unary("ReservationService/ListReservations", messages.ListReservationsResponse, {
            "budget": budget,
            "state": state,
            "older_than": older_than,
            "newer_than": newer_than,
            "newest_first": newest_first,
            "page_size": page_size,
            "page_token": page_token,
            "attributes": attributes,
            "code_id": code_id,
        })

    async def find_reservations(
        self,
        *,
        id: str,
        page_size: int | None = None,
        page_token: str | None = None,
        attribute: str | None = None,
    ) -> messages.FindReservationsResponse:
        """FindReservations finds orders and jobs by their own id, or by the payment, refund, operation or
        correlation id of any of their commands, including duplicate and rejected commands.

        page_size: Maximum number of results, up to 1000. Defaults to 100.

        attribute: If set, id is a value of this attribute, such as email, in any case. The result is a single page,
        newest first, and includes rejected reservations.
        """
        return await self._unary("ReservationService/FindReservations", messages.FindReservationsResponse, {
            "id": id,
            "page_size": page_size,
            "page_token": page_token,
            "attribute": attribute,
        })

    async def preview(
        self,
        *,
        command: messages.Command | None = None,
        fund: messages.FundBudgetRequest | None = None,
        defund: messages.DefundBudgetRequest | None = None,
        freeze: messages.FreezeBudgetRequest | None = None,
        unfreeze: messages.UnfreezeBudgetRequest | None = None,
        close: messages.CloseBudgetRequest | None = None,
        reshard: messages.ReshardBudgetRequest | None = None,
        update: messages.UpdateBudgetRequest | None = None,
        grant: messages.GrantRequest | None = None,
        void_grant: messages.VoidGrantRequest | None = None,
        update_grant: messages.UpdateGrantRequest | None = None,
        set_plan: messages.SetPlanRequest | None = None,
        end_plan: messages.EndPlanRequest | None = None,
        update_wallet: messages.UpdateWalletRequest | None = None,
        merge_wallets: messages.MergeWalletsRequest | None = None,
        extend_gift_card: messages.ExtendGiftCardRequest | None = None,
        transfer_credits: messages.TransferCreditsRequest | None = None,
        undo_void: messages.UndoVoidRequest | None = None,
        approval_id: str | None = None,
        first_funds: bool | None = None,
    ) -> messages.PreviewResponse:
        """Preview returns the result that a command would have now, without writing anything. Use it for carts,
        price quotes and dry runs.

        command: A command on an order or job.

        fund: The fields from fund to update are commands on a budget.

        grant: The fields from grant to undo_void are commands on a wallet.

        approval_id: Previews the command of this approval request.

        first_funds: If true, fund or grant brings the first funds of a campaign or wallet that does not exist yet.
        Only its amount and currency count, and the response has only approvals_required.
        """
        return await self._unary("ReservationService/Preview", messages.PreviewResponse, {
            "command": command,
            "fund": fund,
            "defund": defund,
            "freeze": freeze,
            "unfreeze": unfreeze,
            "close": close,
            "reshard": reshard,
            "update": update,
            "grant": grant,
            "void_grant": void_grant,
            "update_grant": update_grant,
            "set_plan": set_plan,
            "end_plan": end_plan,
            "update_wallet": update_wallet,
            "merge_wallets": merge_wallets,
            "extend_gift_card": extend_gift_card,
            "transfer_credits": transfer_credits,
            "undo_void": undo_void,
            "approval_id": approval_id,
            "first_funds": first_funds,
        })

    async def execute(
        self,
        *,
        commands: List[messages.Command] | None = None,
        price_carts: List[messages.HoldCartRequest] | None = None,
        hold_carts: List[messages.HoldCartRequest] | None = None,
    ) -> messages.ExecuteResponse:
        """Execute runs up to 1000 commands and returns one result per command, in order. A rejected command does
        not affect the others. Commands on the same benefit of an order run in the order given, and a command on a
        whole order counts for each of its benefits. If one of them fails with a retryable error, the later ones do
        not run and must be retried with it.

        Instead of commands, a request can have up to 64 calls of PriceCart, or of HoldCart. The Go and TypeScript
        clients combine concurrent carts in that way.

        commands: The commands to run. Each is validated independently, so an invalid command does not affect the
        others. A command with the same idempotency key as an earlier one in the batch is rejected with
        DUPLICATE_IN_BATCH.

        price_carts: Requests of PriceCart. Each runs as a call of its own, with this request's headers and timeout,
        in any order.

        hold_carts: Requests of HoldCart, which run in the same way.
        """
        return await self._unary("ReservationService/Execute", messages.ExecuteResponse, {
            "commands": commands,
            "price_carts": price_carts,
            "hold_carts": hold_carts,
        })

    async def execute_bulk(
        self,
        *,
        template: messages.Command | None = None,
        order_ids: List[str],
        benefit_keys: List[str] | None = None,
        amounts_minor: List[int] | None = None,
        ids: List[str] | None = None,
        attributes: Dict[str, messages.AttributeColumn] | None = None,
    ) -> messages.ExecuteBulkResponse:
        """ExecuteBulk is a compact form of Execute for up to 1000 reserves, commits or releases. The request has
        the common fields once and a column for each field that varies. The response has a status per row, and
        details only for rejected rows.

        Only the Go client retries single rows.

        template: A reserve, commit or release with the fields that all rows share. It has no order_id and no quote.

        amounts_minor: The amount_minor of each reserve or commit.

        ids: The payment_id of each commit, or the operation_id of each release.

        attributes: The attributes of each reserve by name, in addition to those of the template.
        """
        return await self._unary("ReservationService/ExecuteBulk", messages.ExecuteBulkResponse, {
            "template": template,
            "order_ids": order_ids,
            "benefit_keys": benefit_keys,
            "amounts_minor": amounts_minor,
            "ids": ids,
            "attributes": attributes,
        })


class ApprovalService(AsyncService):
    """ApprovalService manages approval of sensitive commands by other users. A command that requires approval fails
    with APPROVAL_REQUIRED and the id of an approval request, regardless of how it was submitted. The command takes
    effect when the request receives its last required approval. The server must be configured with tokens, which
    identify the users.

    Holds, commits and releases wait only if a proposer sends them. Freezing needs no approval, nor does an import
    that only lowers a balance. Refunds, unfreezing and resuming a code create no value, so the rule for funding
    does not cover them. The refunds of an order are added up, including undone refunds, write-offs and accepted
    shortfalls.

    Facts and sagas wait indefinitely, and continue once approved. Their sender counts as the requester. If there is
    no sender, as when a channel reports a refund, one more person must approve.

    Sending funds to another region counts as defunding, and recovering a lost region's funds as funding. Automatic
    and incoming transfers need no approval, nor does adding, readdressing or draining a region. The copy of a limit
    for all regions falls under the receiving region's rules "limit" and "update". Such a limit or code cannot be
    changed in a region whose rule "limit" asks for fewer people than another region's, except to pause or revoke a
    code.
    """

    async def get_approval_policy(
        self,
    ) -> messages.GetApprovalPolicyResponse:
        """GetApprovalPolicy returns the rules that determine which commands require approval.
        """
        return await self._unary("ApprovalService/GetApprovalPolicy", messages.GetApprovalPolicyResponse, {
        })

    async def set_approval_policy(
        self,
        *,
        policy: messages.ApprovalPolicy,
    ) -> messages.SetApprovalPolicyResponse:
        """SetApprovalPolicy replaces all rules. If the current policy has any rules, the change itself requires
        approval.

        policy: The new policy. Its version is ignored.
        """
        return await self._unary("ApprovalService/SetApprovalPolicy", messages.SetApprovalPolicyResponse, {
            "policy": policy,
        })

    async def list_approvals(
        self,
        *,
        state: messages.ApprovalState | None = None,
        page_size: int | None = None,
        page_token: str | None = None,
    ) -> messages.ListApprovalsResponse:
        """state: Returns only requests in this state. OPEN includes APPROVED requests. If unset, all requests are
        returned, ordered by id.

        page_size: Maximum number of results, up to 1000. Defaults to 100.
        """
        return await self._unary("ApprovalService/ListApprovals", messages.ListApprovalsResponse, {
            "state": state,
            "page_size": page_size,
            "page_token": page_token,
        })

    async def get_approval(
        self,
        *,
        approval_id: str,
    ) -> messages.GetApprovalResponse:
        """GetApproval returns a request with the last 64 steps of its history.
        """
        return await self._unary("ApprovalService/GetApproval", messages.GetApprovalResponse, {
            "approval_id": approval_id,
        })

    async def approve(
        self,
        *,
        approval_id: str,
        version: int | None = None,
        reason: str | None = None,
    ) -> messages.ApproveResponse:
        """Approve approves a request. The last required approval executes the command, and the response contains
        its result. Approving a request that has already taken effect sets replayed.

        Earlier approvals are void if the amount, the benefit or the budget's definition changes. The same command
        reopens an expired request. A request is rejected if Resolve voids its command, or if at its last approval
        the budget is closed, the order archived or the benefit spent. So is an update of a budget's discount,
        limits, alerts or over-commit after any change.

        version: The version of the request that you reviewed. If the request has changed since, the call fails and
        you must review it again.
        """
        return await self._unary("ApprovalService/Approve", messages.ApproveResponse, {
            "approval_id": approval_id,
            "version": version,
            "reason": reason,
        })

    async def reject(
        self,
        *,
        approval_id: str,
        version: int | None = None,
        reason: str,
    ) -> messages.RejectResponse:
        """Reject rejects a request. The same command then gets APPROVAL_REJECTED until the request expires.

        A proposer who rejects their own request withdraws it, also after its rejection, and can then send the
        command again.
        """
        return await self._unary("ApprovalService/Reject", messages.RejectResponse, {
            "approval_id": approval_id,
            "version": version,
            "reason": reason,
        })


class FactService(AsyncService):
    """FactService ingests facts, which are events reported by other systems: payments, refunds, cancellations and
    job results. Facts may be duplicated, late or out of order. Each fact is stored first and then translated into
    commands. A fact that cannot be applied yet stays pending, and becomes an exception if it is still pending at
    its deadline.

    A fact applies to a whole order, or to a charge. A fact about reservations moves nothing, and becomes an
    exception at once.
    """

    async def submit_facts(
        self,
        *,
        facts: List[messages.NewFact],
    ) -> messages.SubmitFactsResponse:
        """SubmitFacts submits up to 100 facts. Each is accepted or rejected independently. Submitting a duplicate
        returns the fact's current state.

        facts: The facts to submit. Each is validated independently.
        """
        return await self._unary("FactService/SubmitFacts", messages.SubmitFactsResponse, {
            "facts": facts,
        })

    async def get_fact(
        self,
        *,
        source: str,
        event_id: str,
    ) -> messages.GetFactResponse:
        return await self._unary("FactService/GetFact", messages.GetFactResponse, {
            "source": source,
            "event_id": event_id,
        })

    async def list_facts(
        self,
        *,
        state: messages.FactState | None = None,
        page_size: int | None = None,
        page_token: str | None = None,
    ) -> messages.ListFactsResponse:
        """ListFacts lists the facts in one state, oldest first, or all facts, sorted by order id.

        state: Returns only facts in this state. If unset, all facts are returned.

        page_size: Maximum number of results, up to 1000. Defaults to 100.
        """
        return await self._unary("FactService/ListFacts", messages.ListFactsResponse, {
            "state": state,
            "page_size": page_size,
            "page_token": page_token,
        })

    async def retry_fact(
        self,
        *,
        source: str,
        event_id: str,
    ) -> messages.RetryFactResponse:
        """RetryFact tries to apply a pending fact or an exception immediately.

        Repairing the order also retries the fact: at once, or with the order's next reconciliation if the node
        fails in between.
        """
        return await self._unary("FactService/RetryFact", messages.RetryFactResponse, {
            "source": source,
            "event_id": event_id,
        })

    async def resolve_fact(
        self,
        *,
        source: str,
        event_id: str,
        reason: str,
    ) -> messages.ResolveFactResponse:
        """ResolveFact closes an exception that an operator has handled manually.

        If that writes money off or accepts a shortfall, the approval rules for refunds apply.

        reason: How the exception was handled.
        """
        return await self._unary("FactService/ResolveFact", messages.ResolveFactResponse, {
            "source": source,
            "event_id": event_id,
            "reason": reason,
        })


class PaymentService(AsyncService):
    """PaymentService tracks payments, including those whose outcome is unknown. It does not charge customers: the
    caller registers each payment that it sends to a payment channel and reports the channel's responses. Once an
    outcome is known, the server commits or releases the order.

    ReportPayment, RefundPayment and SettlePayment reject a payment that only CommitOrder or a fact has reported,
    with PAYMENT_ILLEGAL_STATE. Send its refund to ReservationService.RefundOrder, and its chargeback to
    ReversePayment.
    """

    async def start_payment(
        self,
        *,
        payment_id: str,
        order_id: str,
        amount_minor: int,
        currency: str,
        channel: str,
        attempt: int | None = None,
        part: str | None = None,
        parts: int | None = None,
        supersedes: str | None = None,
        not_sent: bool | None = None,
        revision: int | None = None,
        correlation_id: str | None = None,
    ) -> messages.StartPaymentResponse:
        """StartPayment registers a payment for one revision of an order. Call it before sending the payment to its
        channel. While the payment is in flight, that revision stays held. Repeating the call returns the payment's
        current state.

        A call with a higher revision moves a payment that has no outcome yet. If the payment waits for the
        customer, that call may also change amount_minor and not_sent.

        Nothing stays held for a payment until it is registered, so repeat an unanswered call. An id that has
        reservations in place of an order is rejected with ILLEGAL_STATE.

        payment_id: The merchant's reference. Send it to the channel with every try, because status queries identify
        the payment by this id.

        channel: The payment channel. A channel that is not configured uses the default settings and cannot be
        queried.

        attempt: Leave it out. It has no effect, except that a retry must have the same value.

        part: For an order that is paid in parts, such as card and store balance, the name of this part. The parts
        field is the number of parts and defaults to 1. The benefits are committed once all parts have succeeded.

        If the other parts never arrive, the order stays UNPAID, and its holds expire. After facts.deadline, each
        paid part has a case until the rest is paid or the part is refunded.

        supersedes: The id of an earlier payment that this payment replaces. It must be for the same part and have
        an unknown outcome.

        Without it, a second payment of an undecided part is rejected with PAYMENT_UNKNOWN.

        not_sent: True if the payment is not being sent yet because the customer must act first.

        revision: The revision of the order that the payment buys. Required once the order is held; until then, 0
        means the first. A revision below the payment's, or an earlier one that is no longer held, is rejected with
        STALE_REVISION.

        correlation_id: An id for tracing. It does not affect the result.
        """
        return await self._unary("PaymentService/StartPayment", messages.StartPaymentResponse, {
            "payment_id": payment_id,
            "order_id": order_id,
            "amount_minor": amount_minor,
            "currency": currency,
            "channel": channel,
            "attempt": attempt,
            "part": part,
            "parts": parts,
            "supersedes": supersedes,
            "not_sent": not_sent,
            "revision": revision,
            "correlation_id": correlation_id,
        })

    async def report_payment(
        self,
        *,
        payment_id: str,
        refund_id: str | None = None,
        result: messages.PaymentResult | None = None,
        channel_reference: str | None = None,
        code: str | None = None,
        message: str | None = None,
        amount_minor: int | None = None,
    ) -> messages.ReportPaymentResponse:
        """ReportPayment records a report about a payment or one of its refunds: a response, a callback, or a lost
        response. Reports may be duplicated, late or out of order. The standing field of the response shows how the
        report was handled.

        A case opens for a success after a failure, a part paid twice, a different amount, a contradicting report,
        or refunds above the payment. After a failure, hold the cart again before the next payment.

        refund_id: If set, the report is about this refund instead of the payment.

        code: The channel's reason code, such as TIMEOUT. It is an input to PaymentAdvice.

        message: The channel's message. Only the first 256 bytes are stored.

        amount_minor: The amount paid, if reported. An amount that differs from the payment's is not applied and
        opens a case.
        """
        return await self._unary("PaymentService/ReportPayment", messages.ReportPaymentResponse, {
            "payment_id": payment_id,
            "refund_id": refund_id,
            "result": result,
            "channel_reference": channel_reference,
            "code": code,
            "message": message,
            "amount_minor": amount_minor,
        })

    async def refund_payment(
        self,
        *,
        payment_id: str,
        refund_id: str,
        amount_minor: int | None = None,
        lines: List[messages.FactLine] | None = None,
        chargeback: bool | None = None,
    ) -> messages.RefundPaymentResponse:
        """RefundPayment registers a refund before it is sent to the channel, or records a chargeback.

        It moves only money, so report returned goods with ReservationService.RefundOrder. The refund of a failed
        payment is rejected.

        A refund or chargeback can arrive before the payment's success. Unless the order is cancelled, the payment
        still spends its benefits, and the refund applies afterwards.

        If you refund a duplicate payment, use the same id here and in ReversePayment, and report the result, so
        that statements match the refund. The case PART_PAID_TWICE closes with the order's next reconciliation.

        amount_minor: The amount to refund. It must be positive. Without it, the entire remaining amount is
        refunded.

        lines: Must be empty, except in the retry of a stored refund that has lines.

        chargeback: True for a chargeback, where the channel has already taken the money back.
        """
        return await self._unary("PaymentService/RefundPayment", messages.RefundPaymentResponse, {
            "payment_id": payment_id,
            "refund_id": refund_id,
            "amount_minor": amount_minor,
            "lines": lines,
            "chargeback": chargeback,
        })

    async def settle_payment(
        self,
        *,
        payment_id: str,
        refund_id: str | None = None,
        result: messages.PaymentResult | None = None,
        reason: str,
    ) -> messages.SettlePaymentResponse:
        """SettlePayment records an outcome that an operator determined manually, and closes the cases that this
        resolves.

        It accepts all current discrepancies of the payment.

        refund_id: If set, this refund is settled instead of the payment.

        result: SUCCEEDED, FAILED or CLOSED. To confirm an outcome that is already recorded, pass that outcome.

        reason: How the outcome was determined. The reason is stored with the payment.
        """
        return await self._unary("PaymentService/SettlePayment", messages.SettlePaymentResponse, {
            "payment_id": payment_id,
            "refund_id": refund_id,
            "result": result,
            "reason": reason,
        })

    async def get_payment(
        self,
        *,
        payment_id: str,
    ) -> messages.GetPaymentResponse:
        return await self._unary("PaymentService/GetPayment", messages.GetPaymentResponse, {
            "payment_id": payment_id,
        })

    async def list_payments(
        self,
        *,
        order_id: str | None = None,
        state: messages.PaymentState | None = None,
        page_size: int | None = None,
        page_token: str | None = None,
    ) -> messages.ListPaymentsResponse:
        """ListPayments lists the payments of one order, the payments in one state (oldest first), or all payments
        sorted by order id.

        order_id: Returns only this order's payments.

        state: Returns only payments in this state.

        page_size: Maximum number of results, up to 1000. Defaults to 100.
        """
        return await self._unary("PaymentService/ListPayments", messages.ListPaymentsResponse, {
            "order_id": order_id,
            "state": state,
            "page_size": page_size,
            "page_token": page_token,
        })

    async def set_channel(
        self,
        *,
        config: messages.Channel,
    ) -> messages.SetChannelResponse:
        """SetChannel configures a channel's capabilities and how to query it. It replaces the entire previous
        configuration.
        """
        return await self._unary("PaymentService/SetChannel", messages.SetChannelResponse, {
            "config": config,
        })

    async def get_channel(
        self,
        *,
        channel: str,
    ) -> messages.GetChannelResponse:
        return await self._unary("PaymentService/GetChannel", messages.GetChannelResponse, {
            "channel": channel,
        })

    async def list_channels(
        self,
        *,
        page_size: int | None = None,
        page_token: str | None = None,
    ) -> messages.ListChannelsResponse:
        """page_size: Maximum number of results, up to 1000. Defaults to 100.
        """
        return await self._unary("PaymentService/ListChannels", messages.ListChannelsResponse, {
            "page_size": page_size,
            "page_token": page_token,
        })

    async def delete_channel(
        self,
        *,
        channel: str,
    ) -> messages.DeleteChannelResponse:
        """DeleteChannel deletes a channel's configuration. Its payments continue with the default settings.
        """
        return await self._unary("PaymentService/DeleteChannel", messages.DeleteChannelResponse, {
            "channel": channel,
        })

    async def book_statement(
        self,
        *,
        channel: str,
        bookings: List[messages.StatementBooking],
        dry_run: bool | None = None,
    ) -> messages.BookStatementResponse:
        """BookStatement imports up to 200 bookings from a channel's statement, each independently. A booking that
        was already imported, even from an overlapping statement, has no effect.

        A booking for an unregistered payment can change its order's verdict, but never moves a benefit. Use the
        provider's ids for refunds and disputes, because bookings are otherwise matched by amount.

        An unreported refund of what the order owes counts as the payout, and its failure makes the money owed
        again. Any other unreported refund or dispute opens UNDERPAID. If it takes all that is left of the payment,
        the repair is ReversePayment. For a part, send the return or goodwill yourself. The repair of another failed
        refund, or of a won dispute, is the undo, if the call had the provider's id. A different amount has no
        repair.

        A payment that was never committed opens PAID_NOT_COMMITTED if the booking names its order. A booking counts
        as MISSING_HERE if no order or several orders have its payment, or if the order is archived or already has
        96 bookings. Import it again later, or call ResolveStatement.

        bookings: The bookings to import. Each is validated independently.

        dry_run: If true, the results are computed but nothing is written.
        """
        return await self._unary("PaymentService/BookStatement", messages.BookStatementResponse, {
            "channel": channel,
            "bookings": bookings,
            "dry_run": dry_run,
        })

    async def close_statement(
        self,
        *,
        statement: messages.Statement,
        page_token: str | None = None,
    ) -> messages.CloseStatementResponse:
        """CloseStatement marks a statement as fully imported and records the days that it covers. It then searches
        for payments that are missing from the statements covering their booking window. Repeat the call until
        next_page_token is empty.

        Do not close a statement if any of its bookings was rejected, because that booking's payment could be
        reported as missing.

        A booking window starts on the day before the payment. Days without bookings, such as a weekend, must be
        covered too: include them with from_date (--from on the command line).
        """
        return await self._unary("PaymentService/CloseStatement", messages.CloseStatementResponse, {
            "statement": statement,
            "page_token": page_token,
        })

    async def list_statements(
        self,
        *,
        channel: str,
        page_size: int | None = None,
        page_token: str | None = None,
    ) -> messages.ListStatementsResponse:
        """ListStatements lists a channel's statements, newest first.

        page_size: Maximum number of results, up to 1000. Defaults to 100.
        """
        return await self._unary("PaymentService/ListStatements", messages.ListStatementsResponse, {
            "channel": channel,
            "page_size": page_size,
            "page_token": page_token,
        })

    async def resolve_statement(
        self,
        *,
        channel: str,
        statement_id: str,
        reason: str,
    ) -> messages.ResolveStatementResponse:
        """ResolveStatement records how a statement's unmatched bookings were handled, and closes their case. Until
        then, the statement is not used as evidence that a payment is missing. Call CloseStatement again afterwards
        to search for missing payments.
        """
        return await self._unary("PaymentService/ResolveStatement", messages.ResolveStatementResponse, {
            "channel": channel,
            "statement_id": statement_id,
            "reason": reason,
        })


class CaseService(AsyncService):
    """CaseService manages cases, which are problems that need manual review: discrepancies between the ledger,
    orders, payments and refunds, and work that could not be completed automatically. A case closes automatically
    once its cause is gone.
    """

    async def list_cases(
        self,
        *,
        page_size: int | None = None,
        page_token: str | None = None,
        state: messages.CaseState | None = None,
        kind: str | None = None,
        severity: messages.CaseSeverity | None = None,
        order_id: str | None = None,
        budget: str | None = None,
        open_before: Timestamp | None = None,
        count_open: bool | None = None,
    ) -> messages.ListCasesResponse:
        """ListCases lists cases, open ones first, then by descending severity of their kind, and oldest first
        within a kind.

        page_size: Maximum number of results, up to 1000. Defaults to 100.

        state: Returns only cases in this state. If unset, all cases are returned.

        kind: Returns only cases of this kind, such as HELD_TWICE.

        order_id: Returns only this order's cases, in chronological order.

        open_before: Returns only cases opened before this time.

        count_open: If true, the response has open_counts instead of cases, and the other fields are ignored.
        """
        return await self._unary("CaseService/ListCases", messages.ListCasesResponse, {
            "page_size": page_size,
            "page_token": page_token,
            "state": state,
            "kind": kind,
            "severity": severity,
            "order_id": order_id,
            "budget": budget,
            "open_before": open_before,
            "count_open": count_open,
        })

    async def get_case(
        self,
        *,
        case_id: str,
    ) -> messages.GetCaseResponse:
        """GetCase returns a case with its order's history, the resolutions of recent cases of the same kind, and a
        suggested repair command.
        """
        return await self._unary("CaseService/GetCase", messages.GetCaseResponse, {
            "case_id": case_id,
        })

    def export_case(
        self,
        *,
        case_id: str,
    ) -> AsyncGenerator[messages.ExportCaseResponse, None]:
        """ExportCase streams a case with its evidence: the stored rows of the ledgers involved. "coffer case
        verify" verifies the export offline.
        """
        return self._stream("CaseService/ExportCase", messages.ExportCaseResponse, {
            "case_id": case_id,
        })

    async def close_case(
        self,
        *,
        case_id: str,
        reason: str,
        digest: str | None = None,
    ) -> messages.CloseCaseResponse:
        """CloseCase dismisses a case that requires no action. The same discrepancy does not reopen it. A case with
        a settle_command cannot be dismissed; run that command instead. An open request to repair the case ends with
        it.

        An altered ledger is never repaired. Once its case is closed, the audit lists the fault as known, and any
        other fault opens a new case. The approval rule for APPROVAL_OPERATION_ACKNOWLEDGE applies to closing such a
        case.

        reason: Why the case requires no action.

        digest: The digest of the case as you reviewed it. If the case has changed since, it stays open. Required
        for ledger inconsistencies and optional otherwise.
        """
        return await self._unary("CaseService/CloseCase", messages.CloseCaseResponse, {
            "case_id": case_id,
            "reason": reason,
            "digest": digest,
        })

    async def restore_events(
        self,
        *,
        case_id: str,
    ) -> messages.RestoreEventsResponse:
        """RestoreEvents recreates the missing events of an EVENT_GAP case at their original positions, delivers
        them to sinks that have already passed the gap, and closes the case. It is subject to the approval rule for
        APPROVAL_OPERATION_ACKNOWLEDGE.
        """
        return await self._unary("CaseService/RestoreEvents", messages.RestoreEventsResponse, {
            "case_id": case_id,
        })


class CouponService(AsyncService):
    """CouponService manages coupon codes and gift cards. A code belongs to one budget or wallet, and is redeemed by
    a reservation. Case, spaces and dashes in a code are ignored, and codes are unique within a tenant. Unique codes
    and gift cards are bearer secrets: operators see them in full, services only when they create or claim them and
    in ListCustomerCodes, and other roles see their last four characters.
    """

    async def create_code(
        self,
        *,
        budget: str,
        code: str | None = None,
        idempotency_key: str | None = None,
        pattern: str | None = None,
        kind: messages.CodeKind | None = None,
        customer: str | None = None,
        terms: messages.CodeTerms | None = None,
        all_regions: bool | None = None,
    ) -> messages.CreateCodeResponse:
        """CreateCode creates a code that shoppers can type, such as SAVE10. It gives the discount of its campaign,
        unless terms.payload states another.

        Repeating the call with the same values returns the same code.

        A caller with the role service may create only generated codes for wallets. It may create any wallet's first
        code, and further codes for a wallet that it has created and that has no revoked or paused code.

        Once a shared code has ended or is revoked, you can create its text again with another budget or other
        terms. The new code has its own ID and counts.

        budget: The campaign that pays for the discount, or the wallet of a gift card.

        code: The code. Leave it empty to generate one.

        idempotency_key: Required to generate a code: the same key, budget and pattern give the same code. Each
        service has its own keys.

        pattern: The pattern of a generated code, with a # for each of at least 12 random characters. Defaults to
        ####-####-####.

        customer: The only customer who may redeem the code.

        terms: The discount, and how often and when the code can be used.

        all_regions: If true, the other regions of the budget create a copy of this shared code, and terms.uses is
        the total of all regions. It cannot be set later.
        """
        return await self._unary("CouponService/CreateCode", messages.CreateCodeResponse, {
            "budget": budget,
            "code": code,
            "idempotency_key": idempotency_key,
            "pattern": pattern,
            "kind": kind,
            "customer": customer,
            "terms": terms,
            "all_regions": all_regions,
        })

    async def check_code(
        self,
        *,
        code: str,
        attributes: Dict[str, str] | None = None,
        order_id: str | None = None,
        budget: str | None = None,
        code_type: messages.CodeType | None = None,
    ) -> messages.CheckCodeResponse:
        """CheckCode reports whether an order could redeem a code now, and returns what a pricing engine needs. It
        writes nothing but a failed guess. It answers as the order's next revision would, so what the order holds is
        available.

        It also tells a shopper the balance of a gift card. A card is valid while other orders hold all of its
        balance, and is rejected with INSUFFICIENT_BUDGET once it is spent.

        CODE_REFUSED is the same for unknown, used, expired and other customers' codes, and for a missing customer.
        This call and ExplainOrder tell the true reason to every role but service and checkout. ListRefusals omits
        refused codes for the role service.

        code: The code as the customer typed it.

        attributes: The attributes that the order would have. Failed guesses are counted by customer and by address,
        unless the server is configured otherwise.

        order_id: The order that would redeem the code, or a session. If no attribute identifies the customer,
        guesses are counted by it, and also for all such calls together. A request with neither is rejected, except
        from operators and proposers.

        budget: If set, a code of another budget is refused.

        code_type: If set, a code of the other type is refused like an unknown one.
        """
        return await self._unary("CouponService/CheckCode", messages.CheckCodeResponse, {
            "code": code,
            "attributes": attributes,
            "order_id": order_id,
            "budget": budget,
            "code_type": code_type,
        })

    async def check_codes(
        self,
        *,
        checks: List[messages.CheckCodeRequest],
    ) -> messages.CheckCodesResponse:
        """CheckCodes makes several checks in one call. Each succeeds or fails on its own, and their guesses count
        in order.
        """
        return await self._unary("CouponService/CheckCodes", messages.CheckCodesResponse, {
            "checks": checks,
        })

    async def get_code(
        self,
        *,
        code_id: str | None = None,
        code: str | None = None,
        customer: str | None = None,
        history: bool | None = None,
    ) -> messages.GetCodeResponse:
        """GetCode returns a code by its ID or, for operators and proposers, by its text.

        code_id: Set either code_id or code.

        customer: If set, the response has this customer's usage.

        history: If true, the response has the code's history.
        """
        return await self._unary("CouponService/GetCode", messages.GetCodeResponse, {
            "code_id": code_id,
            "code": code,
            "customer": customer,
            "history": history,
        })

    async def list_codes(
        self,
        *,
        budget: str,
        batch_id: str | None = None,
        state: messages.CodeState | None = None,
        page_size: int | None = None,
        page_token: str | None = None,
        complete: bool | None = None,
    ) -> messages.ListCodesResponse:
        """ListCodes lists the codes of a budget or of one of its batches. A page may be short and still have a next
        token.

        batch_id: If set, lists only the codes of this batch.

        state: If set, lists only the codes in this state.

        page_size: Maximum number of results, up to 1000. Defaults to 100.

        complete: If true, the first page is rejected while a batch is still adding codes to the list.
        """
        return await self._unary("CouponService/ListCodes", messages.ListCodesResponse, {
            "budget": budget,
            "batch_id": batch_id,
            "state": state,
            "page_size": page_size,
            "page_token": page_token,
            "complete": complete,
        })

    async def list_customer_codes(
        self,
        *,
        customer: str,
        state: messages.CodeState | None = None,
        page_size: int | None = None,
        page_token: str | None = None,
    ) -> messages.ListCustomerCodesResponse:
        """ListCustomerCodes lists the codes that a customer has claimed or was issued. The role checkout gets whole
        coupons, and no gift cards.

        state: If set, lists only the codes in this state.

        page_size: Maximum number of results, up to 1000. Defaults to 100.
        """
        return await self._unary("CouponService/ListCustomerCodes", messages.ListCustomerCodesResponse, {
            "customer": customer,
            "state": state,
            "page_size": page_size,
            "page_token": page_token,
        })

    async def claim_code(
        self,
        *,
        budget: str,
        customer: str,
        idempotency_key: str,
        eligibility: messages.Eligibility | None = None,
    ) -> messages.ClaimCodeResponse:
        """ClaimCode takes one code from a budget's stock and assigns it to a customer. It reserves no money. A
        rejected claim is not recorded, so its key can be sent again.

        Claims take from all batches of the budget, and skip used codes. Fund the budget for the share of claimed
        codes that you expect to be redeemed. A budget that was never funded, or has spent all its funds, rejects
        claims with INSUFFICIENT_BUDGET.

        idempotency_key: Scoped to budget and customer. A repeated key returns the same code.
        """
        return await self._unary("CouponService/ClaimCode", messages.ClaimCodeResponse, {
            "budget": budget,
            "customer": customer,
            "idempotency_key": idempotency_key,
            "eligibility": eligibility,
        })

    async def claim_codes(
        self,
        *,
        claims: List[messages.ClaimCodeRequest],
    ) -> messages.ClaimCodesResponse:
        """ClaimCodes makes several claims in one call. Each succeeds or is rejected on its own.
        """
        return await self._unary("CouponService/ClaimCodes", messages.ClaimCodesResponse, {
            "claims": claims,
        })

    async def get_code_stock(
        self,
        *,
        budget: str,
    ) -> messages.GetCodeStockResponse:
        """GetCodeStock counts a budget's codes.
        """
        return await self._unary("CouponService/GetCodeStock", messages.GetCodeStockResponse, {
            "budget": budget,
        })

    async def revoke_code(
        self,
        *,
        code_id: str | None = None,
        code: str | None = None,
        reason: str | None = None,
    ) -> messages.RevokeCodeResponse:
        """RevokeCode ends a code, even one that an order holds or has spent. An order that holds a coupon keeps its
        amount and can commit it. A gift card pays nothing more, and its holds end. A shared code of a shared budget
        is revoked in all regions.

        A usable code is never deleted.

        code_id: Set either code_id or code.
        """
        return await self._unary("CouponService/RevokeCode", messages.RevokeCodeResponse, {
            "code_id": code_id,
            "code": code,
            "reason": reason,
        })

    async def update_code(
        self,
        *,
        code_id: str | None = None,
        code: str | None = None,
        uses: int | None = None,
        uses_per_customer: int | None = None,
        start_time: Timestamp | None = None,
        end_time: Timestamp | None = None,
        forever: bool | None = None,
        payload: str | None = None,
        paused: bool | None = None,
        exceptions: List[messages.LimitException] | None = None,
        expected_payload: str | None = None,
    ) -> messages.UpdateCodeResponse:
        """UpdateCode changes, pauses or resumes a code, and keeps its counts. A later end revives an expired code.
        Approval rules for LIMIT apply, except to a pause, and those for UPDATE apply to the payload. A shared code
        of a shared budget changes in all regions.

        code_id: Set either code_id or code. Every other field is left unchanged if unset.

        uses: The maximum number of uses, including those so far and those of all regions, or -1 for unlimited.

        uses_per_customer: 0 means no maximum. A customer's uses are counted only while there is one.

        end_time: Also replaces valid_for, if the code has a holder.

        forever: Removes the end.

        payload: An empty payload gives the code the discount of its campaign.

        exceptions: Maximums of single customers, as in UpdateLimit. A max of -1 removes the exception.

        expected_payload: If set, the update is rejected with CODE_ILLEGAL_STATE unless the code's own payload is
        this one, or already the new one. Set it if you derive the new payload from one that you have read.
        """
        return await self._unary("CouponService/UpdateCode", messages.UpdateCodeResponse, {
            "code_id": code_id,
            "code": code,
            "uses": uses,
            "uses_per_customer": uses_per_customer,
            "start_time": start_time,
            "end_time": end_time,
            "forever": forever,
            "payload": payload,
            "paused": paused,
            "exceptions": exceptions,
            "expected_payload": expected_payload,
        })

    async def find_gift_cards(
        self,
        *,
        suffix: str | None = None,
        page_size: int | None = None,
        page_token: str | None = None,
        sale_key: str | None = None,
        all: bool | None = None,
    ) -> messages.FindGiftCardsResponse:
        """FindGiftCards lists the gift cards whose codes end in the given characters, or all of them. The codes are
        masked.

        suffix: The characters that the masked code shows, normally the last four.

        page_size: Maximum number of results, up to 1000. Defaults to 100.

        sale_key: The idempotency key of a card's sale or top-up. If it is set, suffix is ignored.

        all: If true, lists the codes of all gift cards, sorted by their last characters. Then suffix and sale_key
        are ignored.
        """
        return await self._unary("CouponService/FindGiftCards", messages.FindGiftCardsResponse, {
            "suffix": suffix,
            "page_size": page_size,
            "page_token": page_token,
            "sale_key": sale_key,
            "all": all,
        })

    async def get_code_redemptions(
        self,
        *,
        budget: str,
    ) -> messages.GetCodeRedemptionsResponse:
        """GetCodeRedemptions counts the uses of all codes of a budget in this region.
        """
        return await self._unary("CouponService/GetCodeRedemptions", messages.GetCodeRedemptionsResponse, {
            "budget": budget,
        })

    async def generate_codes(
        self,
        *,
        budget: str,
        batch_id: str,
        count: int | None = None,
        terms: messages.CodeTerms | None = None,
        pattern: str | None = None,
        claimable: bool | None = None,
    ) -> messages.GenerateCodesResponse:
        """GenerateCodes starts a batch that adds random unique codes to a budget.

        While orders or claims arrive, batches slow down to at most 2,000 codes per second.

        batch_id: Identifies the batch within the tenant, and is its idempotency key.

        pattern: Each # stands for one of 31 characters that do not look alike. Defaults to ####-####-####. A
        tenant's codes may take up half of a pattern's combinations.

        claimable: Puts the codes into the stock, from which ClaimCode hands them out. Do not set it for codes that
        you print or mail.
        """
        return await self._unary("CouponService/GenerateCodes", messages.GenerateCodesResponse, {
            "budget": budget,
            "batch_id": batch_id,
            "count": count,
            "terms": terms,
            "pattern": pattern,
            "claimable": claimable,
        })

    async def import_codes(
        self,
        *,
        budget: str,
        batch_id: str,
        count: int | None = None,
        terms: messages.CodeTerms | None = None,
        offset: int | None = None,
        rows: List[messages.CodeRow] | None = None,
        claimable: bool | None = None,
        dry_run: bool | None = None,
    ) -> messages.ImportCodesResponse:
        """ImportCodes uploads unique codes. Send a long list in several calls that differ only in offset and rows.
        A call with a bad or duplicate row is rejected whole, and no code is usable until all rows have arrived.

        batch_id: Identifies the batch within the tenant, and is its idempotency key.

        count: The number of rows in the whole list. Defaults to the number in this call.

        offset: The number of rows that earlier calls have sent.

        rows: Required, except in a dry run.

        claimable: Puts the codes without a customer into the stock, from which ClaimCode hands them out. Set it
        only if nobody has them yet.

        dry_run: Checks the batch without its rows, and writes nothing. Send count, and no rows.
        """
        return await self._unary("CouponService/ImportCodes", messages.ImportCodesResponse, {
            "budget": budget,
            "batch_id": batch_id,
            "count": count,
            "terms": terms,
            "offset": offset,
            "rows": rows,
            "claimable": claimable,
            "dry_run": dry_run,
        })

    async def issue_codes(
        self,
        *,
        budget: str,
        batch_id: str,
        count: int | None = None,
        terms: messages.CodeTerms | None = None,
        offset: int | None = None,
        rows: List[messages.CodeRow] | None = None,
        pattern: str | None = None,
        dry_run: bool | None = None,
    ) -> messages.IssueCodesResponse:
        """IssueCodes uploads a list of customers, each of whom gets one random unique code. Long lists are sent as
        for ImportCodes.

        batch_id: Identifies the batch within the tenant, and is its idempotency key.

        count: The number of rows in the whole list. Defaults to the number in this call.

        offset: The number of rows that earlier calls have sent.

        rows: Required, except in a dry run.

        pattern: As in GenerateCodesRequest.

        dry_run: As in ImportCodesRequest.
        """
        return await self._unary("CouponService/IssueCodes", messages.IssueCodesResponse, {
            "budget": budget,
            "batch_id": batch_id,
            "count": count,
            "terms": terms,
            "offset": offset,
            "rows": rows,
            "pattern": pattern,
            "dry_run": dry_run,
        })

    async def get_code_batch(
        self,
        *,
        batch_id: str,
    ) -> messages.GetCodeBatchResponse:
        """GetCodeBatch returns a batch and its progress.
        """
        return await self._unary("CouponService/GetCodeBatch", messages.GetCodeBatchResponse, {
            "batch_id": batch_id,
        })

    async def list_code_batches(
        self,
        *,
        budget: str | None = None,
        page_size: int | None = None,
        page_token: str | None = None,
    ) -> messages.ListCodeBatchesResponse:
        """ListCodeBatches lists batches by ID.

        budget: If set, lists only the batches of this budget.

        page_size: Maximum number of results, up to 1000. Defaults to 100.
        """
        return await self._unary("CouponService/ListCodeBatches", messages.ListCodeBatchesResponse, {
            "budget": budget,
            "page_size": page_size,
            "page_token": page_token,
        })

    async def update_code_batch(
        self,
        *,
        batch_id: str,
        paused: bool | None = None,
        no_claims: bool | None = None,
    ) -> messages.UpdateCodeBatchResponse:
        """UpdateCodeBatch pauses or resumes the codes of a finished batch, or excludes them from claims. The batch
        is RUNNING until the change has reached every code. Approval rules for LIMIT apply, except to a pause or an
        exclusion.

        To change other terms, such as the end, call UpdateCode for each code.

        paused: Each is left unchanged if unset.
        """
        return await self._unary("CouponService/UpdateCodeBatch", messages.UpdateCodeBatchResponse, {
            "batch_id": batch_id,
            "paused": paused,
            "no_claims": no_claims,
        })

    async def cancel_code_batch(
        self,
        *,
        batch_id: str,
        reason: str | None = None,
    ) -> messages.CancelCodeBatchResponse:
        """CancelCodeBatch stops a batch, even a completed one, and revokes its codes, used or not, in the
        background. Uploaded codes that never became usable are deleted.
        """
        return await self._unary("CouponService/CancelCodeBatch", messages.CancelCodeBatchResponse, {
            "batch_id": batch_id,
            "reason": reason,
        })


class LedgerService(AsyncService):
    """LedgerService reads and verifies the ledger.
    """

    async def list_entries(
        self,
        *,
        budget: str,
        bucket: int | None = None,
        page_size: int | None = None,
        page_token: str | None = None,
    ) -> messages.ListEntriesResponse:
        """ListEntries lists the entries of a budget, bucket by bucket.

        bucket: If set, returns only this bucket's entries. The request is rejected if the budget never had this
        bucket.

        page_size: Maximum number of results, up to 1000. Defaults to 100.
        """
        return await self._unary("LedgerService/ListEntries", messages.ListEntriesResponse, {
            "budget": budget,
            "bucket": bucket,
            "page_size": page_size,
            "page_token": page_token,
        })

    async def replay(
        self,
        *,
        budget: str,
        cutoff_time: Timestamp | None = None,
    ) -> messages.ReplayResponse:
        """Replay recomputes a budget's balances from its entries up to a cutoff. Without a cutoff, it compares the
        result with the current stored balances.

        cutoff_time: Includes entries up to and including this time. A result with a cutoff is final: repeating the
        request returns the same result. If the cutoff is in the current second, the call waits for up to two
        seconds. If unset, the call uses a snapshot of the current state.
        """
        return await self._unary("LedgerService/Replay", messages.ReplayResponse, {
            "budget": budget,
            "cutoff_time": cutoff_time,
        })

    async def explain_order(
        self,
        *,
        order_id: str,
        benefit_key: str | None = None,
    ) -> messages.ExplainOrderResponse:
        """ExplainOrder returns a timeline of an order's state transitions, including duplicate and rejected
        commands. Duplicates and rejections from the last second may be missing.

        benefit_key: If set, returns only this benefit.
        """
        return await self._unary("LedgerService/ExplainOrder", messages.ExplainOrderResponse, {
            "order_id": order_id,
            "benefit_key": benefit_key,
        })

    async def list_refusals(
        self,
        *,
        customer: str | None = None,
        budget: str | None = None,
    ) -> messages.ListRefusalsResponse:
        """ListRefusals returns a customer's latest refused orders, or counts a budget's refused orders by reason.
        Refusals write no entries and come from a best-effort log: those from the last second, a crash or an
        overload may be missing.

        customer: Returns the refusals of the orders whose "customer" attribute has this value.

        budget: Returns the counts of this budget or wallet.
        """
        return await self._unary("LedgerService/ListRefusals", messages.ListRefusalsResponse, {
            "customer": customer,
            "budget": budget,
        })

    async def verify_chain(
        self,
        *,
        budget: str,
    ) -> messages.VerifyChainResponse:
        """VerifyChain recomputes the hash chain of every bucket of a budget.
        """
        return await self._unary("LedgerService/VerifyChain", messages.VerifyChainResponse, {
            "budget": budget,
        })

    async def reconcile(
        self,
        *,
        cutoff_time: Timestamp | None = None,
        grace: Duration | None = None,
        orders: List[messages.OrderLine] | None = None,
        page_token: str | None = None,
        may_include_wallets: bool | None = None,
    ) -> messages.ReconcileResponse:
        """Reconcile compares a page of orders with their payments and with data from other systems. Repeat the call
        until next_page_token is empty. Each discrepancy opens a case, which closes automatically once the
        discrepancy is gone. An ID that has only reservations is skipped.

        "coffer reconcile" replays each wallet in a call of its own, and writes its cutoff to it unless a report has
        made that time final.

        cutoff_time: The time of the comparison, such as when the order file was exported. An order that has changed
        since counts as moving. Defaults to now. Pass the cutoff_time of the first response in the requests for
        later pages.

        grace: How long an order must have been unchanged before the cutoff for a discrepancy to count. Defaults to
        15 minutes.

        orders: Orders from an order file. If set, only these orders are compared. If empty, all orders of the
        tenant are compared, page by page.

        may_include_wallets: True if you do not know whether the file's amounts include gift cards and store credit.
        A line that agrees with its order only if they do is then counted in only_with_wallets, and neither opens
        nor closes a case.
        """
        return await self._unary("LedgerService/Reconcile", messages.ReconcileResponse, {
            "cutoff_time": cutoff_time,
            "grace": grace,
            "orders": orders,
            "page_token": page_token,
            "may_include_wallets": may_include_wallets,
        })

    async def locate(
        self,
        *,
        orders: List[messages.OrderQuestion] | None = None,
        wallets: List[str] | None = None,
        codes: List[str] | None = None,
        fundings: List[messages.FundingQuestion] | None = None,
    ) -> messages.LocateResponse:
        """Locate says which of the given orders, wallets, codes and fundings this region has. The nodes of other
        regions call it after they have missed one, and before a call that may be a retry. Questions about unknown
        codes are limited, and are left unanswered beyond that.

        A region waits up to a second for the answer. Without an answer, the misdirected call gets the response that
        it would get without regions, such as RESERVATION_NOT_FOUND.

        A cart whose home names another region gets WRONG_REGION without a question. But a cart with no benefits, or
        only with this region's own, succeeds and is a separate order here. An order without benefits whose first
        revision is 1 counts as local, so its payment asks nobody, and no case opens if another region has the same
        order. That is why each cart must go to its home.

        A commit, refund, settlement or read of another region's order or charge gets WRONG_REGION. So does a call
        with another region's wallet or code, unless the order's home is this region or the order already has
        benefits here. A release, a Resolve or a later revision without benefits succeeds and changes no benefit,
        and a fact is stored. Their results name the region. GetCode, UpdateCode and RevokeCode get CODE_NOT_FOUND
        with the region. Clients do not follow that error, because the same text may belong to another campaign
        there.

        Paid commits and facts are recorded before anyone is asked, and the question is repeated for as long as they
        are open. If your client has meanwhile reached the right region, they count as applied. Otherwise a
        FACT_EXCEPTION case opens, once the regions can reach each other. A provider's refund, which names its
        payment, a ReversePayment and an undo are recorded once another region says that it has the order, and then
        open the same case.

        An unknown code counts as a failed guess, also if another region has it. Each node asks about at most 10
        wrong codes of a tenant a second, and the others are just refused. The question has the code's text, so
        connect regions with TLS.

        The sale of a card asks first. It gets WRONG_REGION if another region has its given code or, for a generated
        code, its wallet, whose default name follows from the idempotency key. A retry of the sale therefore sells
        one card. If the two calls overlap, or the regions are apart, both sell one, and a CARD_SOLD_TWICE case
        opens once they can reach each other.

        The funding of a shared campaign asks first too, and so do grants and plans for a wallet that has no credits
        yet. Such a call gets WRONG_REGION if another region has used its idempotency key for the budget of the same
        name. An approval that would repeat it gets IDEMPOTENCY_CONFLICT. Without an answer the call succeeds, and a
        FUNDED_TWICE case opens if the key later turns up in another region. The keys of all other calls count in
        one region.
        """
        return await self._unary("LedgerService/Locate", messages.LocateResponse, {
            "orders": orders,
            "wallets": wallets,
            "codes": codes,
            "fundings": fundings,
        })


class CustomerService(AsyncService):
    """CustomerService exports and erases the personal data of one customer. Both cover all of the tenant's orders,
    including the archive.
    """

    def export_customer(
        self,
        *,
        customer: str | None = None,
        attribute: str | None = None,
    ) -> AsyncGenerator[messages.ExportCustomerResponse, None]:
        """ExportCustomer streams every record about a customer.

        attribute: The attribute that has the value in customer, such as email for a guest. Defaults to customer.
        """
        return self._stream("CustomerService/ExportCustomer", messages.ExportCustomerResponse, {
            "customer": customer,
            "attribute": attribute,
        })

    async def erase_customer(
        self,
        *,
        erasure_id: str | None = None,
        customer: str | None = None,
        attribute: str | None = None,
        ignore_balances: bool | None = None,
        this_region: bool | None = None,
    ) -> messages.EraseCustomerResponse:
        """EraseCustomer starts a task that removes a customer's personal data, and cannot be undone. If the
        customer has an unfinished erasure, it returns that one, which then checks again what it waits for.

        An e-mail address matches in any case, unless it is the customer's ID. Any other value must match exactly.
        In orders that a limit with --fold has counted by that attribute, every spelling that the limit treats as
        the same is erased. If nothing matches, the erasure ends with nobody_found.

        An erasure is WAITING while the customer has holds. Unless it ignores balances, it also waits for money in
        the wallets and gift cards that they hold or have used, and for open requests to change those. It lists what
        it could not reach, and publishes coffer.customer.erased.v1. Balances do not change, and refunds still work.

        It erases the attributes of the customer's orders, including benefits that left the cart before the customer
        logged in, and the usage totals that include the customer's charges. It erases the customer's counters,
        exceptions and failed guesses, and the holder of their codes. It erases the values of those attributes in
        reasons, messages, tasks and sagas, unless another order has the same value. A value of under 8 bytes is
        recognized only after its attribute's name, as in "customer 42". Regions keep the subject of a removed
        exception among the latest changes that they exchange, and the result says so.

        It erases the customer's imported uses, also under limits that count by another attribute. The use's ID
        links those, so give each use an ID of its own in all files. A use is not found if neither its code nor a
        limit counts by the attribute that you erase. If usage import --update replaces an attribute such as an
        e-mail address, the earlier value stays in its emptied counter, and no longer belongs to the customer. Erase
        it with --by.

        A reason typed into the console stays out of the hash chain. The entry holds a reference such as
        reason:K7PA3C5VW2ZQM, and the API, exports and events show the text in its place. Archive files that you
        read directly, and the entries of a case's evidence, show the reference.

        An erasure replaces the whole text with "erased" if it mentions the customer, or was given for one of their
        orders or wallets, including a shared wallet that paid for them and one into which they redeemed a code. The
        author's name stays. The digest of an entry or event covers the text as shown, so it changes then. The hash
        chain does not. The reasons of refunds, of votes, and of closed cases and facts about the customer's orders
        are erased likewise.

        erasure_id: Your reference for the request, such as a ticket number. It stays for good, so it must not name
        the customer.

        attribute: The attribute that has the value in customer, such as email for a guest. Defaults to customer.

        ignore_balances: If true, money in the customer's wallets does not delay the erasure. It stays in them.

        this_region: Confirms that the erasure covers only the region that gets this call. A store that has other
        regions rejects an erasure without it, and names them. Send the same request to each.
        """
        return await self._unary("CustomerService/EraseCustomer", messages.EraseCustomerResponse, {
            "erasure_id": erasure_id,
            "customer": customer,
            "attribute": attribute,
            "ignore_balances": ignore_balances,
            "this_region": this_region,
        })

    async def get_erasure(
        self,
        *,
        erasure_id: str | None = None,
        unfinished: bool | None = None,
    ) -> messages.GetErasureResponse:
        """GetErasure returns the progress of an erasure.

        unfinished: If true, the response lists the unfinished erasures instead of one.
        """
        return await self._unary("CustomerService/GetErasure", messages.GetErasureResponse, {
            "erasure_id": erasure_id,
            "unfinished": unfinished,
        })


class ImportService(AsyncService):
    """ImportService takes over codes, balances and past usage from another system.
    """

    async def import_records(
        self,
        *,
        records: List[messages.ImportRecord],
        update: bool | None = None,
        dry_run: bool | None = None,
        reason: str | None = None,
        keep: List[str] | None = None,
        skip_unknown_codes: bool | None = None,
        payload_keys: List[str] | None = None,
        claimable: bool | None = None,
    ) -> messages.ImportRecordsResponse:
        """ImportRecords stores records in one transaction. Each succeeds or is rejected on its own. A record states
        what the other system knows, so sending it again changes nothing, even after its code or wallet has been
        used here.

        records: Each record is validated independently.

        update: Lets a record replace the one imported before, and add a balance to a wallet that has other funds.
        Uses and spending here still count, and a revoked code stays revoked.

        dry_run: If true, the results are computed but nothing is written.

        reason: Recorded in the activity log.

        keep: The fields that the records do not state, and that keep their stored values: state, expired, kind,
        used, customer, max_uses, per_customer, starts, ends, valid_for_ms, notice_ms, claims_per_customer, events,
        fold, no_claims, payload, priority, kinds, free and uses.

        skip_unknown_codes: Accepts usage of a code that does not exist. It then counts only in its limits.

        payload_keys: If set, payloads are JSON objects of which the records state only these members. Others keep
        their stored values.

        claimable: Puts the unused unique codes without a state or a customer into the stock, from which ClaimCode
        hands them out. Set it only if nobody has them yet. Without it, a code that is in the stock already stays
        there.
        """
        return await self._unary("ImportService/ImportRecords", messages.ImportRecordsResponse, {
            "records": records,
            "update": update,
            "dry_run": dry_run,
            "reason": reason,
            "keep": keep,
            "skip_unknown_codes": skip_unknown_codes,
            "payload_keys": payload_keys,
            "claimable": claimable,
        })

    async def list_import_targets(
        self,
        *,
        kind: messages.ImportKind | None = None,
        budget: str | None = None,
        page_size: int | None = None,
        page_token: str | None = None,
    ) -> messages.ListImportTargetsResponse:
        """ListImportTargets lists what imports can change, so that a caller can find what an export leaves out or
        misspells.

        budget: Restricts codes to those of one budget.
        """
        return await self._unary("ImportService/ListImportTargets", messages.ListImportTargetsResponse, {
            "kind": kind,
            "budget": budget,
            "page_size": page_size,
            "page_token": page_token,
        })


class KeyService(AsyncService):
    """KeyService manages a tenant's API keys. The store holds only the hashes of their tokens. A key acts as
    PERSON/NAME, where PERSON obtained the token and cannot approve the key's requests. Keys can neither approve nor
    change keys.
    """

    async def create_key(
        self,
        *,
        name: str,
        roles: List[str],
        budgets: List[str] | None = None,
        funders: List[str] | None = None,
        rate: int | None = None,
        ttl: Duration | None = None,
    ) -> messages.CreateKeyResponse:
        """CreateKey creates a key and returns its token once. If the response is lost, rotate the key.

        name: Lowercase letters, digits and hyphens.

        roles: Any roles except "approver".

        budgets: If budgets or funders is set, the key is restricted to these budgets and wallets and to those of
        these funders. It may then make only the calls that can be checked against them.

        rate: The maximum calls per second on each node, with bursts of twice that. Each item of a batch counts as a
        call. Zero means unlimited.

        ttl: How long the key is valid. By default it does not expire.
        """
        return await self._unary("KeyService/CreateKey", messages.CreateKeyResponse, {
            "name": name,
            "roles": roles,
            "budgets": budgets,
            "funders": funders,
            "rate": rate,
            "ttl": ttl,
        })

    async def list_keys(
        self,
    ) -> messages.ListKeysResponse:
        """ListKeys returns all of the tenant's keys, ordered by name.
        """
        return await self._unary("KeyService/ListKeys", messages.ListKeysResponse, {
        })

    async def rotate_key(
        self,
        *,
        name: str,
        overlap: Duration | None = None,
        idempotency_key: str | None = None,
        ttl: Duration | None = None,
    ) -> messages.RotateKeyResponse:
        """RotateKey gives a key a new token and returns it once.

        overlap: How long the earlier tokens remain valid. By default they end immediately.

        idempotency_key: If set, repeating the latest rotation changes nothing and is rejected with API_KEY_EXISTS.

        ttl: How long the key is valid from now. By default it keeps its expiry. Required to rotate a key that has
        expired. An earlier token never outlasts its own expiry or the new one.
        """
        return await self._unary("KeyService/RotateKey", messages.RotateKeyResponse, {
            "name": name,
            "overlap": overlap,
            "idempotency_key": idempotency_key,
            "ttl": ttl,
        })

    async def revoke_key(
        self,
        *,
        name: str,
        reason: str | None = None,
    ) -> messages.RevokeKeyResponse:
        """RevokeKey ends a key's tokens, streams and console sessions on all nodes. Its name can then be used
        again.

        reason: Recorded in the activity log.
        """
        return await self._unary("KeyService/RevokeKey", messages.RevokeKeyResponse, {
            "name": name,
            "reason": reason,
        })


class OperatorService(AsyncService):
    """OperatorService administers the cluster. It spans all tenants, so a server with authentication requires a
    token that is valid for all tenants.
    """

    def audit(
        self,
    ) -> AsyncGenerator[messages.AuditResponse, None]:
        """Audit checks every invariant on the live store. It streams progress messages followed by the report.

        Full scans share half of the node's Go memory limit, which makes 256 MiB on a node with 1 GiB. An audit
        reserves 128 MiB, and an export or "coffer ledger verify" 32 MiB. A tenant may use half of what the others
        leave. A scan that does not fit waits until it does, or until its caller gives up.
        coffer_rpc_memory_bytes{kind="scan"} shows what is reserved.
        """
        return self._stream("OperatorService/Audit", messages.AuditResponse, {
        })

    def rebuild_expiry(
        self,
    ) -> AsyncGenerator[messages.RebuildExpiryResponse, None]:
        """RebuildExpiry drops the expiry index and rebuilds it from the reservations.
        """
        return self._stream("OperatorService/RebuildExpiry", messages.RebuildExpiryResponse, {
        })

    async def get_status(
        self,
    ) -> messages.GetStatusResponse:
        """GetStatus returns the identity and health of the serving node.
        """
        return await self._unary("OperatorService/GetStatus", messages.GetStatusResponse, {
        })

    async def get_cluster(
        self,
    ) -> messages.GetClusterResponse:
        """GetCluster returns the cluster's nodes and leader, as seen by the serving node.
        """
        return await self._unary("OperatorService/GetCluster", messages.GetClusterResponse, {
        })

    async def drain_node(
        self,
        *,
        node_id: str | None = None,
        undo: bool | None = None,
    ) -> messages.DrainNodeResponse:
        """DrainNode makes a node hand its buckets over to the other nodes, or cancels that. A draining node keeps
        serving requests by forwarding them until it is stopped.

        undo: If true, cancels an earlier drain request.
        """
        return await self._unary("OperatorService/DrainNode", messages.DrainNodeResponse, {
            "node_id": node_id,
            "undo": undo,
        })

    async def go_live(
        self,
        *,
        accept_loss: bool | None = None,
    ) -> messages.GoLiveResponse:
        """GoLive marks this store as the live one. A restored or copied store is in standby until then: it does not
        deliver events to sinks, query payment channels or run saga steps.

        accept_loss: Go live even if the location in the setting backup.files has commits that this store lacks, or
        cannot be read. Whatever those commits have spent can be spent again, unless their calls were resent.
        """
        return await self._unary("OperatorService/GoLive", messages.GoLiveResponse, {
            "accept_loss": accept_loss,
        })

    def take_snapshot(
        self,
    ) -> AsyncGenerator[messages.TakeSnapshotResponse, None]:
        """TakeSnapshot copies a running embedded store into the directory set in the node's configuration. It
        streams progress messages followed by the snapshot. For a FoundationDB cluster, use its own backup tools.
        """
        return self._stream("OperatorService/TakeSnapshot", messages.TakeSnapshotResponse, {
        })

    async def plan_archive(
        self,
    ) -> messages.PlanArchiveResponse:
        """PlanArchive reports which entries would be archived now. It changes nothing.
        """
        return await self._unary("OperatorService/PlanArchive", messages.PlanArchiveResponse, {
        })

    async def set_region(
        self,
        *,
        region: str,
        address: str,
    ) -> messages.SetRegionResponse:
        """SetRegion registers another region with which budgets are shared, or changes its address.

        A code or limit for all regions is copied once a region can reach the region of the original, and a limit
        once a shared budget lists it. Copies follow each region's approval rules. To share an existing code or
        limit, create it in the other region too, with the same terms and 0 uses. Such a code receives its part of
        the uses, or becomes unlimited if the original is. If another code or limit has the name of a copy, a
        TERMS_DIFFER case opens: revoke that code, or delete that limit. The case also opens if the whole maximum
        was created in two regions: set the total again. Regions exchange the uses of up to 64 valid codes of a
        budget, and know up to 1,000 of its shared codes. Further codes for all regions are rejected. To remove a
        limit from a budget, begin in the region where you created it, or the others list it again.

        A change of a shared setting waits up to three seconds, and then names the unconfirmed regions. The later
        change wins, except that closing and revoking always win. A global limit's maximum is the total of all
        regions. A decrease applies as each region learns of it; an increase waits for all undrained regions. An
        automatic freeze stays in its region, and must be lifted there. Deleting a limit and changing its alerts
        apply to one region. A budget's region cannot change.

        If a limit has more than 256 exceptions, or one that ends, the regions together may have 500 unconfirmed
        changes of its exceptions. Each region has an equal part, so each of two regions may make 250 changes, or
        fewer if the subjects are long. A call beyond a region's part is rejected with OPERATION_LIMIT, so all
        changes arrive after a partition. Other limits reject nothing, so make fewer than 500 changes to their
        exceptions during one. A region that is added later, or that is drained and cut off, gets only the latest
        500 changes of a limit's exceptions, and a copy starts with the first 256 of them. Set the others there
        yourself, from "coffer limit exceptions". An erasure likewise withdraws only the latest 500 from other
        regions, so erase in each.

        Each region sends the alerts that were set in it, with the scope "share" or "all_regions". In a total, an
        unreachable region counts with its last report, and is listed in missing_regions. A report on all regions
        leaves such a region out. Funds that are in transit for ten minutes open a TRANSFER_LATE case.
        """
        return await self._unary("OperatorService/SetRegion", messages.SetRegionResponse, {
            "region": region,
            "address": address,
        })

    async def list_regions(
        self,
    ) -> messages.ListRegionsResponse:
        """ListRegions lists the other regions.
        """
        return await self._unary("OperatorService/ListRegions", messages.ListRegionsResponse, {
        })

    async def drain_region(
        self,
        *,
        region: str,
        undo: bool | None = None,
    ) -> messages.DrainRegionResponse:
        """DrainRegion stops transfers of shared budget funds to another region, or resumes them.

        Only one region may take over a lost region's share, and any others must name that region. What a periodic
        limit had used in its last period stays behind. A payment for a lost order opens a case after
        facts.deadline.

        undo: If true, cancels an earlier drain request.
        """
        return await self._unary("OperatorService/DrainRegion", messages.DrainRegionResponse, {
            "region": region,
            "undo": undo,
        })

    async def get_clock(
        self,
    ) -> messages.GetClockResponse:
        """GetClock returns the ledger's time.
        """
        return await self._unary("OperatorService/GetClock", messages.GetClockResponse, {
        })

    async def advance_clock(
        self,
        *,
        duration: Duration,
        idempotency_key: str,
    ) -> messages.AdvanceClockResponse:
        """AdvanceClock moves the ledger's time forward for all tenants, for tests. It returns once holds, grants
        and codes have expired, plans have renewed and due payments have been checked. The clock keeps running, and
        never goes back. Only "coffer dev" on an embedded store accepts the call.

        duration: How far to move the clock, from one second to ten years.

        idempotency_key: A repeated request with the same key does not move the clock again.
        """
        return await self._unary("OperatorService/AdvanceClock", messages.AdvanceClockResponse, {
            "duration": duration,
            "idempotency_key": idempotency_key,
        })


class QueueService(AsyncService):
    """QueueService provides durable task queues. Tasks (called jobs in field and method names) are delivered at
    least once and retried with capped backoff. A task that fails too often becomes a dead letter for manual review.
    A queue belongs to a tenant and is created when its first task is enqueued.

    Each queue is one key range, which bounds its rate on FoundationDB.
    """

    async def enqueue(
        self,
        *,
        queue: str,
        jobs: List[messages.NewJob],
    ) -> messages.EnqueueResponse:
        """Enqueue adds up to 100 tasks. Each is accepted or rejected independently. Enqueuing a duplicate returns
        the task's current state.

        jobs: The tasks, with up to 512 KiB of payload in total. Each is validated independently.
        """
        return await self._unary("QueueService/Enqueue", messages.EnqueueResponse, {
            "queue": queue,
            "jobs": jobs,
        })

    async def lease(
        self,
        *,
        queue: str,
        max_jobs: int | None = None,
        lease: Duration | None = None,
        worker: str,
    ) -> messages.LeaseResponse:
        """Lease leases up to 100 due tasks to a worker for a limited time.

        max_jobs: The maximum number of tasks to lease. Defaults to 1.

        lease: The lease duration. Defaults to 30s.

        worker: A name that identifies the worker to operators.
        """
        return await self._unary("QueueService/Lease", messages.LeaseResponse, {
            "queue": queue,
            "max_jobs": max_jobs,
            "lease": lease,
            "worker": worker,
        })

    def work(
        self,
        *,
        queue: str,
        max_jobs: int | None = None,
        lease: Duration | None = None,
        worker: str,
        held: List[messages.HeldLease] | None = None,
    ) -> AsyncGenerator[messages.WorkResponse, None]:
        """Work streams leased tasks to a worker as they become due. At most max_jobs tasks are outstanding at a
        time; a task is outstanding until it is completed, failed or returned. The stream ends when the worker
        disconnects or the node drains.

        max_jobs: The maximum number of tasks that the worker holds at once. Defaults to 1.

        held: Leases that the worker still holds from an interrupted stream. They count toward max_jobs.
        """
        return self._stream("QueueService/Work", messages.WorkResponse, {
            "queue": queue,
            "max_jobs": max_jobs,
            "lease": lease,
            "worker": worker,
            "held": held,
        })

    async def extend_lease(
        self,
        *,
        queue: str,
        job_id: str,
        lease_token: str,
        lease: Duration | None = None,
    ) -> messages.ExtendLeaseResponse:
        """ExtendLease extends the lease on a task.

        lease: The new lease duration, measured from now. A lease is never shortened.
        """
        return await self._unary("QueueService/ExtendLease", messages.ExtendLeaseResponse, {
            "queue": queue,
            "job_id": job_id,
            "lease_token": lease_token,
            "lease": lease,
        })

    async def complete(
        self,
        *,
        queue: str,
        job_id: str,
        lease_token: str,
    ) -> messages.CompleteResponse:
        """Complete marks a task as done.
        """
        return await self._unary("QueueService/Complete", messages.CompleteResponse, {
            "queue": queue,
            "job_id": job_id,
            "lease_token": lease_token,
        })

    async def fail(
        self,
        *,
        queue: str,
        job_id: str,
        lease_token: str,
        error: str | None = None,
        permanent: bool | None = None,
    ) -> messages.FailResponse:
        """Fail records a failed attempt. The task is retried after its backoff or becomes a dead letter.

        error: A human-readable error message. It is truncated to 1 KiB.

        permanent: If true, the task becomes a dead letter immediately, without retries.
        """
        return await self._unary("QueueService/Fail", messages.FailResponse, {
            "queue": queue,
            "job_id": job_id,
            "lease_token": lease_token,
            "error": error,
            "permanent": permanent,
        })

    async def return_lease(
        self,
        *,
        queue: str,
        job_id: str,
        lease_token: str,
    ) -> messages.ReturnLeaseResponse:
        """ReturnLease returns a task to the queue without counting an attempt.
        """
        return await self._unary("QueueService/ReturnLease", messages.ReturnLeaseResponse, {
            "queue": queue,
            "job_id": job_id,
            "lease_token": lease_token,
        })

    async def get_queue_job(
        self,
        *,
        queue: str,
        job_id: str,
    ) -> messages.GetQueueJobResponse:
        return await self._unary("QueueService/GetQueueJob", messages.GetQueueJobResponse, {
            "queue": queue,
            "job_id": job_id,
        })

    async def list_jobs(
        self,
        *,
        queue: str,
        state: messages.QueueJobState | None = None,
        page_size: int | None = None,
        page_token: str | None = None,
    ) -> messages.ListJobsResponse:
        """ListJobs lists a queue's tasks, ordered by id.

        state: Returns only tasks in this state. If unset, all tasks are returned.

        page_size: Maximum number of results, up to 1000. Defaults to 100.
        """
        return await self._unary("QueueService/ListJobs", messages.ListJobsResponse, {
            "queue": queue,
            "state": state,
            "page_size": page_size,
            "page_token": page_token,
        })

    async def list_queues(
        self,
        *,
        page_size: int | None = None,
        page_token: str | None = None,
    ) -> messages.ListQueuesResponse:
        """ListQueues lists the tenant's queues with their statistics.
        """
        return await self._unary("QueueService/ListQueues", messages.ListQueuesResponse, {
            "page_size": page_size,
            "page_token": page_token,
        })

    async def list_dead_letters(
        self,
        *,
        queue: str,
        page_size: int | None = None,
        page_token: str | None = None,
    ) -> messages.ListDeadLettersResponse:
        """ListDeadLetters lists a queue's dead letters, oldest first.
        """
        return await self._unary("QueueService/ListDeadLetters", messages.ListDeadLettersResponse, {
            "queue": queue,
            "page_size": page_size,
            "page_token": page_token,
        })

    async def replay_dead_letter(
        self,
        *,
        queue: str,
        job_id: str,
    ) -> messages.ReplayDeadLetterResponse:
        """ReplayDeadLetter requeues a dead letter under the same id and resets its attempt count.
        """
        return await self._unary("QueueService/ReplayDeadLetter", messages.ReplayDeadLetterResponse, {
            "queue": queue,
            "job_id": job_id,
        })

    async def discard_dead_letter(
        self,
        *,
        queue: str,
        job_id: str,
        reason: str,
    ) -> messages.DiscardDeadLetterResponse:
        """DiscardDeadLetter discards a dead letter and records the reason.
        """
        return await self._unary("QueueService/DiscardDeadLetter", messages.DiscardDeadLetterResponse, {
            "queue": queue,
            "job_id": job_id,
            "reason": reason,
        })


class ReportService(AsyncService):
    """ReportService produces reports and data files for a period, from the store and the archive. All figures of
    one call have the same cutoff and are final. If the cutoff is in the current second, the call waits for up to
    two seconds.
    """

    async def get_report(
        self,
        *,
        scope: messages.ReportScope | None = None,
        shares: bool | None = None,
        origins: bool | None = None,
        all_regions: bool | None = None,
        revenue: bool | None = None,
        omit_budgets: bool | None = None,
    ) -> messages.GetReportResponse:
        """GetReport returns the monthly roll-forward of budgets and funders, and the liability of wallets and gift
        cards.

        shares: If true, the response has shares.

        origins: If true, the response has origins.

        all_regions: If true, the server asks the other regions for their shares of its shared budgets at the same
        cutoffs. The response then has regions, all_regions and missing_regions.

        revenue: If true, the response has revenue and unearned.

        omit_budgets: If true, the response has no budgets, so their number does not count towards the limit of
        10,000 rows. The totals still include them.
        """
        return await self._unary("ReportService/GetReport", messages.GetReportResponse, {
            "scope": scope,
            "shares": shares,
            "origins": origins,
            "all_regions": all_regions,
            "revenue": revenue,
            "omit_budgets": omit_budgets,
        })

    async def get_sales(
        self,
        *,
        budget: str | None = None,
        period_start: str | None = None,
        period_end: str | None = None,
        time_zone: str | None = None,
        credits: bool | None = None,
        budgets: List[str] | None = None,
        omit_lifetime: bool | None = None,
    ) -> messages.GetSalesResponse:
        """GetSales returns what campaigns have sold and cost in this region, by day. It does not wait, so today's
        figures are not final.

        budget: If set, includes only this campaign.

        period_start: The first and the last month (2026-04) or day (2026-04-15), for up to 366 days. Defaults to
        the last 30 days.

        time_zone: The IANA time zone of the days. Defaults to UTC.

        credits: If true, the response has credits instead of the rows of campaigns. It excludes budget, and the
        marketing role may not set it.

        budgets: If set, includes only these campaigns, such as those of a page of ListBudgets. An unknown name has
        no rows. It excludes budget and credits.

        omit_lifetime: If true, the response has no lifetime, so the call reads nothing from before the period.
        """
        return await self._unary("ReportService/GetSales", messages.GetSalesResponse, {
            "budget": budget,
            "period_start": period_start,
            "period_end": period_end,
            "time_zone": time_zone,
            "credits": credits,
            "budgets": budgets,
            "omit_lifetime": omit_lifetime,
        })

    async def get_code_sales(
        self,
        *,
        budget: str,
        period_start: str | None = None,
        period_end: str | None = None,
        time_zone: str | None = None,
    ) -> messages.GetCodeSalesResponse:
        """GetCodeSales divides what one campaign has sold and cost in this region by code. It reads the campaign's
        entries of the period, so it takes longer than GetSales. Today's figures are not final.

        budget: The campaign.

        period_start: The first and the last month (2026-04) or day (2026-04-15), for up to 366 days. Defaults to
        the last 30 days.

        time_zone: The IANA time zone of the days. Defaults to UTC.
        """
        return await self._unary("ReportService/GetCodeSales", messages.GetCodeSalesResponse, {
            "budget": budget,
            "period_start": period_start,
            "period_end": period_end,
            "time_zone": time_zone,
        })

    def export(
        self,
        *,
        dataset: messages.ExportDataset | None = None,
        format: messages.ExportFormat | None = None,
        scope: messages.ReportScope | None = None,
        accounts: Dict[str, str] | None = None,
        daily: bool | None = None,
        currency: str | None = None,
        all_orders: bool | None = None,
        by_wallet: bool | None = None,
    ) -> AsyncGenerator[messages.ExportResponse, None]:
        """Export streams a CSV or Parquet file. The file is complete only if the last response has done set.

        accounts: Renames the accounts of a journal, such as gift_card.balance, or of postings, such as deferred.

        daily: If true, revenue and postings are by day instead of by month.

        currency: If set, revenue, its details and postings have only this currency.

        all_orders: If true, sales also has the orders that were first paid in the period and have spent no benefit.
        It excludes the scope's budget and funder.

        by_wallet: If true, the revenue details are each wallet's roll-forward by month instead.
        """
        return self._stream("ReportService/Export", messages.ExportResponse, {
            "dataset": dataset,
            "format": format,
            "scope": scope,
            "accounts": accounts,
            "daily": daily,
            "currency": currency,
            "all_orders": all_orders,
            "by_wallet": by_wallet,
        })


class SagaService(AsyncService):
    """SagaService coordinates an order across several participants: the ledger, HTTP services and queue workers. If
    a step fails, the earlier steps are compensated, even after a crash. All participants receive the same message
    types (try, confirm, cancel). Each step has one idempotency key, which stays the same across retries.
    """

    async def start_saga(
        self,
        *,
        saga_id: str,
        definition: str,
        input: Dict[str, str] | None = None,
        signing_key: messages.WebhookKey | None = None,
    ) -> messages.StartSagaResponse:
        """StartSaga starts a saga and returns immediately; the steps run in the background. Repeating the call with
        the same values returns the saga's current state.

        A saga keeps the definition that it started with. Steps run in order, unless "after" lists other
        dependencies. "timeout" and "retry" bound each try, and "final" marks a step that cannot be undone. "with"
        can refer to the saga's id, its input and the results of earlier steps. In YAML, 01310 and 2026-03-04 are
        strings, and numbers keep their digits.

        The commands hold_order and reserve commit on confirm, and release on cancel. Their ttl must outlast the
        saga, unless the budget accepts late commits. The commands commit_order, commit and charge refund on cancel.
        The command release_order must be final.

        hold_order makes reservations, all or none, which have no verdict. It takes the fields of HoldOrder, with
        revision 1 by default, but no lines, total or codes, because a saga stores its inputs. For a verdict, hold
        the cart before the saga starts, and commit it with commit_order. The result has the sum in amount_minor,
        and each amount in benefits. reserve also takes wallet, up_to and zero_cost, but no code. A quote may come
        from an earlier step, as in ${price.quote}.

        commit_order takes revision. With paid, commit_order or the confirm of hold_order is never rejected. On an
        order, the step counts as the payment of what its revision had due, so do not report that payment again. It
        then requires revision, unless HoldOrder has made the order's only one. Its cancel reverses the payment.
        While the order is underpaid or needs a review, commit_order counts as a step that does not respond, so no
        later step ships it.

        If a step is rejected, running steps finish before earlier steps are cancelled. A step that never responds
        is cancelled too. If that step is final, the other steps are cancelled, and the saga is STUCK.

        A step that repeats a refunded, released or expired charge or hold is rejected, so use another job_id or
        attempt. A step that repeats another saga's charge or hold is rejected unless that saga is COMPLETED, and
        its cancel leaves the original in place. A saga takes over a charge or hold that was made outside any saga,
        and its cancel undoes it, so start only one saga for it. If another caller has committed, released or
        refunded a benefit, the saga does only what remains.

        saga_id: The saga's id, which is also its idempotency key. The order id is a good choice.

        definition: The saga's definition as JSON. "coffer saga schema" prints its JSON schema.

        input: Values that the definition refers to as ${input.NAME}.

        signing_key: The key that signs requests to HTTP participants, which need it to verify them. It is never
        returned, and is deleted when the saga ends.

        A participant should answer a bad signature with status 401.
        """
        return await self._unary("SagaService/StartSaga", messages.StartSagaResponse, {
            "saga_id": saga_id,
            "definition": definition,
            "input": input,
            "signing_key": signing_key,
        })

    async def get_saga(
        self,
        *,
        saga_id: str,
    ) -> messages.GetSagaResponse:
        return await self._unary("SagaService/GetSaga", messages.GetSagaResponse, {
            "saga_id": saga_id,
        })

    async def list_sagas(
        self,
        *,
        state: messages.SagaState | None = None,
        page_size: int | None = None,
        page_token: str | None = None,
    ) -> messages.ListSagasResponse:
        """state: Returns only sagas in this state, oldest first. If unset, all sagas are returned, ordered by id.

        page_size: Maximum number of results, up to 1000. Defaults to 100.
        """
        return await self._unary("SagaService/ListSagas", messages.ListSagasResponse, {
            "state": state,
            "page_size": page_size,
            "page_token": page_token,
        })

    async def compensate_saga(
        self,
        *,
        saga_id: str,
        reason: str,
    ) -> messages.CompensateSagaResponse:
        """CompensateSaga rolls back a saga that has not completed.

        reason: The reason, which is recorded in the saga's history.
        """
        return await self._unary("SagaService/CompensateSaga", messages.CompensateSagaResponse, {
            "saga_id": saga_id,
            "reason": reason,
        })

    async def retry_saga(
        self,
        *,
        saga_id: str,
    ) -> messages.RetrySagaResponse:
        """RetrySaga immediately retries the steps that are stuck or waiting for a retry.
        """
        return await self._unary("SagaService/RetrySaga", messages.RetrySagaResponse, {
            "saga_id": saga_id,
        })

    async def stop_saga(
        self,
        *,
        saga_id: str,
        reason: str,
    ) -> messages.StopSagaResponse:
        """StopSaga stops sending a saga's messages. Responses to messages in flight are still recorded.

        The saga's timeout keeps running.

        reason: The reason, which is recorded in the saga's history.
        """
        return await self._unary("SagaService/StopSaga", messages.StopSagaResponse, {
            "saga_id": saga_id,
            "reason": reason,
        })

    async def resume_saga(
        self,
        *,
        saga_id: str,
    ) -> messages.ResumeSagaResponse:
        """ResumeSaga resumes a stopped saga.
        """
        return await self._unary("SagaService/ResumeSaga", messages.ResumeSagaResponse, {
            "saga_id": saga_id,
        })

    async def settle_saga_step(
        self,
        *,
        saga_id: str,
        step: str,
        reason: str,
    ) -> messages.SettleSagaStepResponse:
        """SettleSagaStep marks a stuck step as finished after an operator has completed it manually.

        reason: A description of the manual action, which is recorded in the saga's history.
        """
        return await self._unary("SagaService/SettleSagaStep", messages.SettleSagaStepResponse, {
            "saga_id": saga_id,
            "step": step,
            "reason": reason,
        })
