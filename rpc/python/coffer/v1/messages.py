# Generated from the schema by proto/generate; do not edit.
"""The messages and enums of the API. At run time, messages are dicts and enums are strings."""

from __future__ import annotations

from typing import Dict, List, Literal, TypedDict

from .._codec import Duration, NotRequired, Timestamp

Bytes = bytes  # an alias, because some messages have a field named "bytes"


class LimitException(TypedDict, total=False):
    """LimitException overrides the maximum for one subject.
    """
    #: The subject: a value for each attribute in the limit's "by" list. One of several values may be "*", which
    #: matches any.
    #:
    #: Each subject that matches has this maximum and its own usage. A subject's own exception comes first, and then
    #: the lowest one with "*".
    attributes: Dict[str, str]
    #: The subject's maximum. Required. A maximum of 0 blocks the subject.
    max: int
    #: When the limit's own maximum applies again. If unset, a new exception does not end. A code's exceptions have
    #: no end.
    #:
    #: An ended exception stays listed until you remove it, or attribute retention does. In Python, pass a datetime
    #: with a time zone.
    end_time: Timestamp


#: LimitPeriod is how often a limit resets.
LimitPeriod = Literal[
    # The limit never resets.
    "LIMIT_PERIOD_UNSPECIFIED",
    "LIMIT_PERIOD_HOUR",
    "LIMIT_PERIOD_DAY",
    # Weeks start on Monday.
    "LIMIT_PERIOD_WEEK",
    "LIMIT_PERIOD_MONTH",
    "LIMIT_PERIOD_YEAR",
]


#: Availability says whether a campaign, a code or a gift card pays for a new cart in this region now, and otherwise
#: why not. It does as OPEN, ACTIVE or IN_STOCK, if the cart and its customer meet the terms.
#:
#: A code that could otherwise be redeemed has the value of its campaign or wallet, such as ENDED.
Availability = Literal[
    "AVAILABILITY_UNSPECIFIED",
    # A campaign, or a wallet that is no gift card, accepts new orders.
    "AVAILABILITY_OPEN",
    # A code or gift card can be redeemed.
    "AVAILABILITY_ACTIVE",
    # A code can be redeemed or claimed.
    "AVAILABILITY_IN_STOCK",
    # Its start is in the future.
    "AVAILABILITY_SCHEDULED",
    "AVAILABILITY_NOT_FUNDED",
    # A limit on the whole campaign is reached, or the funds are less than its fixed amount off, or it has refused a
    # cart for funds and could not pay over a quarter of its latest ten discounts. A smaller cart may still fit.
    "AVAILABILITY_SOLD_OUT",
    "AVAILABILITY_FROZEN",
    # The campaign's end has passed.
    "AVAILABILITY_ENDED",
    "AVAILABILITY_CLOSED",
    "AVAILABILITY_PAUSED",
    # A code has no uses left, nor has any code of a campaign that is not automatic, or a gift card is spent.
    "AVAILABILITY_USED",
    # The end of the code or gift card has passed.
    "AVAILABILITY_EXPIRED",
    "AVAILABILITY_REVOKED",
    # The code is revoked, and its gift card has another.
    "AVAILABILITY_REPLACED",
    # Open orders hold the whole balance of a gift card.
    "AVAILABILITY_HELD",
    # A gift card gets its funds once they are approved.
    "AVAILABILITY_AWAITING_APPROVAL",
]


class Limit(TypedDict, total=False):
    limit: str
    #: The currency of a limit on amounts. If empty, the limit counts uses.
    currency: str
    #: The attributes whose values identify a subject, such as "customer". Usage is counted per subject. If empty,
    #: the limit is global.
    by: List[str]
    #: The maximum per subject and period, in uses or minor units. Required.
    #:
    #: A settlement within its hold passes the limit even if it is late, and counts in the period of its hold, so
    #: usage can exceed the maximum.
    max: int
    #: The subjects with a maximum of their own. CreateLimit takes up to 1000, and UpdateLimit adds any number. A
    #: response has at most 256; see exceptions_truncated.
    exceptions: List[LimitException]
    per: LimitPeriod
    #: The time zone of period boundaries, such as America/Sao_Paulo. Defaults to UTC.
    time_zone: str
    #: The limit applies from start_time until end_time. An unset time means no bound.
    start_time: Timestamp
    end_time: Timestamp
    #: If true, the limit does not count usage.
    paused: bool
    create_time: Timestamp
    #: Increases with every change.
    version: int
    #: If true, attribute values that differ only in case, surrounding white space or Unicode form identify the same
    #: subject, and exceptions are stored in that folded form. Otherwise only e-mail addresses are compared so; see
    #: fold_addresses.
    fold: bool
    #: If true, the limit does not apply to orders that lack an attribute in "by", such as those of guests.
    #: Otherwise such orders are rejected.
    skip_missing: bool
    #: The start of one period. The others start on the same weekday or day of the month, at the same local time in
    #: time_zone, or on the last day of a shorter month. If unset, periods follow the calendar.
    anchor_time: Timestamp
    #: If true, the limit has more exceptions than this response. ListLimitExceptions returns them all.
    exceptions_truncated: bool
    #: If above 1, a period lasts that many times "per", such as 5 hours, up to a year. It requires anchor_time.
    #:
    #: Periods are the same for all subjects, and do not slide. Hours always have 60 minutes, and days keep the
    #: anchor's local time when the clocks change.
    per_count: int
    #: Up to 8 percentages, from 1 to 100. When a subject's usage, holds included, reaches one of them, the event
    #: coffer.limit.threshold_reached.v1 is published, once per period. It requires an attribute in "by".
    #:
    #: An alert does not fire again if the usage falls and rises, or if the maximum is raised.
    alert_percents: List[int]
    #: If true, once a shared budget lists the limit, its other regions create a copy and list that, under their own
    #: approval rules. The maximum of a global limit is then the total of all regions. It cannot be set later.
    all_regions: bool
    #: True for such a copy. CreateLimit ignores it.
    copied: bool
    #: If true, a hold causes no alert; a settlement, a charge or a commit does. The open holds of other calls still
    #: count toward the percentage. Defaults to true.
    alert_on_spend: bool
    #: True if values with an "@" are compared as with fold, except those of the attribute "customer". The server
    #: sets it for each new limit that could count such values, and CreateLimit ignores it.
    fold_addresses: bool
    #: ACTIVE if the limit applies now, and otherwise PAUSED, SCHEDULED or ENDED. CreateLimit ignores it.
    availability: Availability


class CreateLimitResponse(TypedDict):
    limit: NotRequired[Limit]
    replayed: bool


class LimitAlerts(TypedDict, total=False):
    """LimitAlerts holds the value of Limit.alert_percents.
    """
    percents: List[int]


class RegionConfirmations(TypedDict):
    """RegionConfirmations lists which other regions have applied a change to a shared budget, its limits or codes.
    """
    confirmed: List[str]
    #: These regions may still use the old value. They apply the change once they can reach a region that has it.
    unconfirmed: List[str]


class UpdateLimitResponse(TypedDict):
    limit: NotRequired[Limit]
    #: Set if the limit applies to a budget that is shared with other regions.
    regions: NotRequired[RegionConfirmations]


class DeleteLimitResponse(TypedDict):
    pass


class GetLimitResponse(TypedDict):
    limit: NotRequired[Limit]


class ListLimitsResponse(TypedDict):
    limits: List[Limit]
    #: Empty on the last page.
    next_page_token: str


class ListLimitExceptionsResponse(TypedDict):
    exceptions: List[LimitException]
    #: Empty on the last page.
    next_page_token: str


class LimitUsage(TypedDict):
    """LimitUsage is a subject's remaining allowance under a limit.
    """
    limit: str
    #: The attributes that identify the subject. Empty for a global limit.
    attributes: Dict[str, str]
    #: The remaining allowance, in uses or minor units. It is negative if the maximum was lowered below the usage.
    left: int
    max: int
    currency: str
    #: When the limit resets. Unset if it never does.
    renew_time: NotRequired[str]


class GetLimitUsageResponse(TypedDict):
    usage: NotRequired[LimitUsage]


#: LateCommit determines how a commit is handled after the hold has expired.
#:
#: The payment of a revision that HoldCart has made treats REJECT as RECLAIM, because the customer has already had
#: the discount. CASE still opens a case.
LateCommit = Literal[
    # A new budget or wallet defaults to RECLAIM.
    "LATE_COMMIT_UNSPECIFIED",
    # Reject the commit.
    "LATE_COMMIT_REJECT",
    # Spend the amount from the available funds, or reject the commit if they are insufficient.
    "LATE_COMMIT_RECLAIM",
    # Reject the commit and open a case for manual review.
    "LATE_COMMIT_CASE",
]


#: Exhaustion determines when Reserve is rejected for insufficient funds.
Exhaustion = Literal[
    # Defaults to EXACT.
    "EXHAUSTION_UNSPECIFIED",
    # Reject only if the budget as a whole has insufficient funds.
    "EXHAUSTION_EXACT",
    # Reject as soon as the order's bucket has insufficient funds.
    "EXHAUSTION_STRICT",
]


#: OnUnavailable determines the response to Reserve when the store is unavailable and the reservation is known not
#: to have been written.
OnUnavailable = Literal[
    # Defaults to FAIL_CLOSED.
    "ON_UNAVAILABLE_UNSPECIFIED",
    "ON_UNAVAILABLE_FAIL_CLOSED",
    "ON_UNAVAILABLE_SKIP_BENEFIT",
]


class OverCommit(TypedDict, total=False):
    """OverCommit limits how far a commit may exceed the reserved amount. The larger of the two allowances applies.
    If both are zero, any excess is rejected.
    """
    percent: int
    amount_minor: int


#: RiskClass determines which kinds of cases freeze a budget automatically. A frozen budget rejects new reservations
#: but still accepts commits, releases and refunds.
RiskClass = Literal[
    # Same as DEFAULT.
    "RISK_CLASS_UNSPECIFIED",
    # Freeze on ledger inconsistencies: BALANCE_DRIFT and CHAIN_BREAK.
    "RISK_CLASS_DEFAULT",
    # Also freeze on HELD_TWICE and PAID_NOT_COMMITTED.
    "RISK_CLASS_STRICT",
]


class BudgetPolicy(TypedDict, total=False):
    late_commit: LateCommit
    exhaustion: Exhaustion
    on_unavailable: OnUnavailable
    over_commit: OverCommit
    #: The budget that receives refunds after this budget is closed. If empty, they go to this budget's unallocated
    #: bucket.
    reversal_sink: str
    #: The maximum lifetime of a hold, including extensions. Defaults to 7 days.
    max_lifetime: Duration
    #: Which cases freeze the budget. The freeze follows shortly after the case opens, even if the case has closed
    #: meanwhile. After UnfreezeBudget, the same open case does not freeze the budget again. A case that a statement
    #: opens freezes no budget.
    risk: RiskClass
    #: How long entries and settled orders stay in the store before they are archived. If 0s, the server's
    #: archive.retention setting applies.
    retention: Duration
    #: For a budget shared by several regions, the region that owns this share. Each region has a budget with the
    #: same name and its own funds. The field can be set only once.
    region: str


class BudgetAlerts(TypedDict, total=False):
    """BudgetAlerts configures the events that warn that a budget is running low. Each alert fires once for a given
    funded total. A shared budget has them for this region's share, and for all regions together.
    """
    #: Alert when this percentage of the funds is spent or held. 0 disables the alert.
    spent_percent: int
    #: Alert when the budget would be exhausted within this time at the current spending rate. 0s disables the
    #: alert.
    dry_within: Duration


class DiscountTier(TypedDict, total=False):
    """DiscountTier is a step of a discount. It has a percentage if the discount has one, and otherwise an amount.
    """
    #: The least that the selected goods must cost.
    minimum_minor: int
    percent: float
    amount_minor: int
    #: The least number of selected units. From one tier to the next, neither minimum falls, and one rises.
    minimum_units: int


class QuoteFunder(TypedDict, total=False):
    """QuoteFunder is a party that bears a part of a benefit's cost.
    """
    funder_id: str
    #: The funder's relative share, 1 to 1000000000.
    weight: int


#: Discount is what a campaign takes off a cart in HoldCart. It is a percentage, an amount, a fixed price, a bundle,
#: a gift or free shipping, and free shipping can accompany each of the others.
#:
#: A tag has up to 64 bytes, and its case and Unicode form are ignored.
Discount = TypedDict("Discount", {
    #: The percentage off the selected goods, with up to four decimals. In a bundle, it is the percentage off the
    #: units that would otherwise be free.
    "percent": "float",
    #: The amount off the selected goods.
    "amount_minor": "int",
    #: Pays for the shipping lines. If some of them have a tag of only, it pays just for those.
    "free_shipping": "bool",
    #: The least that the selected goods must cost, after the shop's own discounts and before all others.
    "minimum_minor": "int",
    #: The most that is taken off the goods, or off the shipping if the discount is only for shipping. 0 means no
    #: cap.
    "cap_minor": "int",
    #: A bundle: for every buy + get selected units, the cheapest get units are free. Three for two is buy 2, get 1.
    "buy": "int",
    "get": "int",
    #: Selects the goods that have any of these tags. By default, all goods are selected.
    "only": "List[str]",
    #: Excludes the lines that have any of these tags, including shipping.
    "except": "List[str]",
    #: The tags that the cart itself must have, such as first-order.
    "requires": "List[str]",
    #: If true, the discount applies on top of others. Otherwise it takes its lines, and a line gets at most one
    #: such discount. A line also gets at most one bundle or gift.
    "combines": "bool",
    #: If true, the discount needs no code, and applies to every cart that it fits. A tenant can have 25 such
    #: campaigns that have not ended.
    "automatic": "bool",
    #: Further steps, whose minimums and benefits must rise. The highest tier that the selected goods reach applies
    #: instead of percent or amount_minor. A bundle has no tiers.
    "tiers": "List[DiscountTier]",
    #: Makes a bundle a gift: it lowers the cheapest get units that have one of these tags, for every buy units of
    #: the other selected goods, or once if buy is 0. The shopper must put the gift into the cart.
    #:
    #: The discount stays on the gift's line. A free gift counts towards no minimum, has no tax, and its return owes
    #: nothing.
    "gift_tags": "List[str]",
    #: If true, amount_minor is taken off each selected unit, up to the unit's price.
    "per_unit": "bool",
    #: The least number of selected units. Units that cost nothing do not count. With minimum_minor, both must be
    #: reached.
    "minimum_units": "int",
    #: The most units that the discount lowers in one cart. It picks the cheapest ones. 0 means all.
    "max_units": "int",
    #: A fixed price. With buy, each full group of that many selected units costs at most this much, as in "3 for
    #: 25". Without buy, each selected unit does.
    #:
    #: It cannot be combined with percent, amount_minor, get or tiers.
    "price_minor": "int",
    #: If true, the minimums count what all other discounts have left of the goods, and this discount applies after
    #: them. Bundles and gifts cannot have it.
    "after_discounts": "bool",
    #: If true, the lines that this discount lowers get no discount of another campaign. It cannot be combined with
    #: combines.
    "exclusive": "bool",
    #: The parties that share the cost of the discount, in proportion to their weights. If empty, the campaign is
    #: the only funder. A paid order keeps the funders that it had.
    "funders": "List[QuoteFunder]",
}, total=False)


#: BudgetState is the lifecycle state of a budget.
BudgetState = Literal[
    "BUDGET_STATE_UNSPECIFIED",
    "BUDGET_STATE_OPEN",
    "BUDGET_STATE_FROZEN",
    "BUDGET_STATE_CLOSED",
]


class Balances(TypedDict):
    """Balances contains the totals of a bucket or budget. They always satisfy available + reserved + committed -
    reversed = funded.
    """
    funded_minor: int
    available_minor: int
    reserved_minor: int
    committed_minor: int
    reversed_minor: int


#: BudgetKind distinguishes promotion budgets from wallets.
BudgetKind = Literal[
    "BUDGET_KIND_UNSPECIFIED",
    # A budget that pays for benefits on orders.
    "BUDGET_KIND_PROMOTION",
    # A customer's credits, managed through CreditService.
    "BUDGET_KIND_WALLET",
]


class TotalUses(TypedDict):
    """TotalUses counts the uses of a campaign against a limit.
    """
    #: The uses that are held or committed.
    used: int
    left: int


class Budget(TypedDict):
    budget: str
    currency: str
    state: BudgetState
    policy: NotRequired[BudgetPolicy]
    buckets: int
    routing_epoch: int
    create_time: NotRequired[str]
    #: The totals over all buckets.
    balances: NotRequired[Balances]
    kind: BudgetKind
    #: The names of the limits that apply to spending from this budget.
    limits: List[str]
    #: A human-readable name.
    display_name: str
    #: New reservations are accepted from start_time (inclusive) until end_time (exclusive). An unset time means no
    #: bound. Existing reservations are not affected.
    start_time: NotRequired[str]
    end_time: NotRequired[str]
    alerts: NotRequired[BudgetAlerts]
    #: Increases with every change to the budget other than its balances.
    version: int
    #: The campaign's discount, if it has one.
    discount: NotRequired[Discount]
    #: What a new cart gets from the campaign, by its state, dates, funds and limits. Unset for a wallet.
    availability: Availability
    #: Set if a limit caps the uses of the whole campaign, and never resets. Of several, it is the one with the
    #: fewest left.
    total_uses: NotRequired[TotalUses]
    #: An English sentence that says what the campaign lacks, such as funds, uses or codes. An open campaign has one
    #: if it cannot pay a tier of its discount.
    availability_note: str


class CreateBudgetResponse(TypedDict):
    budget: NotRequired[Budget]
    #: True if the request had already taken effect.
    replayed: bool


class BucketBalances(TypedDict):
    bucket: int
    #: True for the bucket that receives refunds after the budget is closed.
    unallocated: bool
    balances: NotRequired[Balances]
    last_seq: int
    #: True if resharding took the bucket out of use. It accepts no new reservations but still settles its existing
    #: ones.
    retired: bool


class GetBudgetResponse(TypedDict):
    budget: NotRequired[Budget]
    buckets: List[BucketBalances]


class ListBudgetsResponse(TypedDict):
    budgets: List[Budget]
    next_page_token: str


class FundBudgetResponse(TypedDict):
    budget: NotRequired[Budget]
    #: True if the request had already taken effect.
    replayed: bool


class DefundBudgetResponse(TypedDict):
    budget: NotRequired[Budget]
    replayed: bool


class FreezeBudgetResponse(TypedDict):
    budget: NotRequired[Budget]
    replayed: bool
    #: Set if the budget is shared with other regions.
    regions: NotRequired[RegionConfirmations]


class UnfreezeBudgetResponse(TypedDict):
    budget: NotRequired[Budget]
    replayed: bool
    #: Set if the budget is shared with other regions.
    regions: NotRequired[RegionConfirmations]


class CloseBudgetResponse(TypedDict):
    budget: NotRequired[Budget]
    replayed: bool
    #: Set if the budget is shared with other regions.
    regions: NotRequired[RegionConfirmations]


class BudgetLimits(TypedDict, total=False):
    names: List[str]


class UpdateBudgetResponse(TypedDict):
    budget: NotRequired[Budget]
    replayed: bool
    #: Set if the call names the discount, start or end of a budget that is shared with other regions.
    regions: NotRequired[RegionConfirmations]


#: EntryType is the kind of transition that a ledger entry records.
EntryType = Literal[
    "ENTRY_TYPE_UNSPECIFIED",
    "ENTRY_TYPE_RESERVE",
    "ENTRY_TYPE_COMMIT",
    "ENTRY_TYPE_EXTEND",
    "ENTRY_TYPE_RELEASE",
    "ENTRY_TYPE_EXPIRE",
    "ENTRY_TYPE_RECLAIM",
    "ENTRY_TYPE_REVERSE",
    "ENTRY_TYPE_REINSTATE",
    "ENTRY_TYPE_CREATE",
    "ENTRY_TYPE_FUND",
    "ENTRY_TYPE_DEFUND",
    "ENTRY_TYPE_FREEZE",
    "ENTRY_TYPE_UNFREEZE",
    "ENTRY_TYPE_CLOSE",
    "ENTRY_TYPE_MOVE_OUT",
    "ENTRY_TYPE_MOVE_IN",
    # The number of buckets changed. The entry's peer is the last bucket that receives new orders.
    "ENTRY_TYPE_RESHARD",
    "ENTRY_TYPE_UPDATE",
    # The budget reached an alert threshold. The entry's cause identifies the alert.
    "ENTRY_TYPE_THRESHOLD",
    # An event that concerns the budget but moves no money. The entry's cause describes the event, and its
    # correlation_id identifies the subject.
    "ENTRY_TYPE_NOTE",
    # Older entries were moved to an archive file. The entry's cause contains the file's number and digest, and its
    # correlation_id is the file's name.
    "ENTRY_TYPE_CHECKPOINT",
    # HoldOrder raised, lowered, removed or restored a hold, or renewed its expiry or quote. The cause names the
    # revision.
    "ENTRY_TYPE_ADJUST",
    # CHARGE, REFUND, HOLD and SETTLE apply to CreditService jobs. A reclaimed charge is recorded as RECLAIM.
    "ENTRY_TYPE_CHARGE",
    "ENTRY_TYPE_REFUND",
    "ENTRY_TYPE_HOLD",
    "ENTRY_TYPE_SETTLE",
    # A wallet's grant expired. The entry removes the grant's remaining credits and is written even if none
    # remained. A positive amount restores expired credits to pay for a job's late success.
    "ENTRY_TYPE_BREAKAGE",
    # A plan, a scheduled grant or an overage grant added credits to a wallet. The entry's cause is the grant's
    # name.
    "ENTRY_TYPE_ISSUE",
    # Unspent credits passed to a plan's next period, or to a renewal. One entry debits the old grant, and the next
    # credits the new one.
    "ENTRY_TYPE_ROLLOVER",
    # A grant was voided. There is one entry for each grant, and for the general balance, from which credits were
    # taken.
    "ENTRY_TYPE_VOID",
    # A plan was set or ended, a grant was scheduled, or a grant's expiry changed. No credits moved.
    "ENTRY_TYPE_SCHEDULE",
    # The void of a grant was undone. There is one entry for each grant, and for the general balance, to which
    # credits returned.
    "ENTRY_TYPE_UNDO_VOID",
]


FieldChange = TypedDict("FieldChange", {
    "field": "str",
    "from": "str",
    "to": "str",
})


class BudgetChange(TypedDict):
    """BudgetChange describes one change to a budget's settings or state.
    """
    #: The budget's version after the change.
    version: int
    #: FREEZE, UNFREEZE, CLOSE, RESHARD or UPDATE.
    type: EntryType
    time: NotRequired[str]
    #: Keys that start with "integrity:" or "adapt:" mark changes made automatically by the server.
    idempotency_key: str
    fields: List[FieldChange]
    #: The token holder who made the change; see Entry.actor.
    actor: str


class ListBudgetChangesResponse(TypedDict):
    changes: List[BudgetChange]
    #: Empty on the last page.
    next_page_token: str


class ReshardBudgetResponse(TypedDict):
    budget: NotRequired[Budget]
    replayed: bool


class BucketStatus(TypedDict):
    """BucketStatus contains a bucket's balances and the load statistics of the node that serves the request.
    """
    balances: NotRequired[BucketBalances]
    #: The bucket's fraction of the budget's available funds, from 0 to 1.
    share: float
    #: Commands per second, averaged over about ten seconds.
    rate_per_second: float
    #: The number of commands currently queued.
    queued: int
    commands: int
    batches: int
    #: The number of batches that conflicted with another writer. The retries field counts the resulting retries.
    conflicts: int
    retries: int


class GetBucketsResponse(TypedDict):
    budget: NotRequired[Budget]
    buckets: List[BucketStatus]
    #: The difference between the highest and lowest available balance of the active buckets, divided by their mean.
    #: 0 means perfectly balanced.
    skew: float


class SpendingPoint(TypedDict):
    """SpendingPoint contains a budget's balances at one point in time.
    """
    time: NotRequired[str]
    balances: NotRequired[Balances]


class GetSpendingResponse(TypedDict):
    currency: str
    #: The points, oldest first.
    points: List[SpendingPoint]
    #: When the period's latest orders began to hold funds, newest first. It requires the order index.
    order_times: List[str]


class RefusedAmount(TypedDict):
    #: What the order needed, in uses or minor units.
    amount: int
    #: Set if the order would take less.
    up_to: bool
    #: When the order was last refused.
    time: NotRequired[str]


class ShareDemand(TypedDict):
    """ShareDemand lists the orders that a region has refused in the last five minutes because its part was too
    small.
    """
    refusals: List[RefusedAmount]


class LimitShare(TypedDict):
    """LimitShare is one region's part of a global limit. Global limits are divided between regions in the same way
    as funds.
    """
    limit: str
    #: The region's maximum and its remaining allowance, in uses or minor units.
    max: int
    left: int
    #: The cumulative allowance given to and received from other regions, by region.
    given: Dict[str, int]
    got: Dict[str, int]
    #: The region's hourly usage over the last few minutes, and the orders that its part could not admit. Both are
    #: set only for the serving region.
    used_per_hour: int
    demand: NotRequired[ShareDemand]


class SharedSetting(TypedDict):
    """SharedSetting is the most recent value of a setting across all regions.
    """
    #: The limit that the setting belongs to. Empty for a budget setting.
    limit: str
    #: "state", "discount", "start_time" or "end_time" for the budget; "max", "paused", "start_time", "end_time",
    #: "exception" or "ending_exception" for a limit.
    name: str
    #: For an exception, the attributes that identify its subject.
    attributes: Dict[str, str]
    #: Depending on name: a BudgetState, a maximum (-1 removes an exception), a boolean as 0 or 1, or a time in Unix
    #: milliseconds.
    value: int
    #: When and in which region the value was set.
    time: NotRequired[str]
    region: str
    #: The text of "payload" or of "discount", whose value says whether it is automatic. A shared code has
    #: "payload", "per_customer" and the settings of a limit.
    text: str
    #: The end of an "ending_exception".
    end_time: NotRequired[str]


class SharedCodes(TypedDict):
    """SharedCodes lists a region's shared coupon codes of one budget, in canonical form and without the expired
    ones. A region revokes each of its codes that another region lists as revoked.
    """
    usable: List[str]
    revoked: List[str]
    #: Set if the budget has more than 1,000 shared codes, of which only 1,000 are listed.
    partial: bool
    expired: List[str]


class CodeDefinition(TypedDict):
    """CodeDefinition has the terms of a shared code in one region; see CodeTerms.
    """
    #: The code as created.
    code: str
    #: The region's part of the maximum, or -1 for unlimited.
    uses: int
    uses_per_customer: int
    start_time: NotRequired[str]
    end_time: NotRequired[str]
    notice: NotRequired[str]
    events: bool
    fold: bool
    paused: bool
    #: Set only for a code that is to be copied. The hash is always set.
    payload: str
    payload_hash: int
    #: As in Coupon.
    all_regions: bool
    copied: bool


class CampaignTerms(TypedDict):
    """CampaignTerms has the discount and schedule of a shared campaign in one region.
    """
    #: The discount as the ledger stores it, or empty.
    discount: str
    automatic: bool
    start_time: NotRequired[str]
    end_time: NotRequired[str]


class ShareDefinitions(TypedDict):
    """ShareDefinitions lets regions copy and compare their codes and limits.
    """
    #: The shared codes that have not ended.
    codes: List[CodeDefinition]
    #: The limits that the budget lists. Only one that is to be copied has its exceptions.
    limits: List[Limit]
    #: The number of approvals that the region requires to change a code or limit.
    approvals: int
    #: Unset if the region does not share a campaign's terms, because its upgrade is not finished.
    terms: NotRequired[CampaignTerms]


class Share(TypedDict):
    """Share is one region's part of a shared budget.
    """
    region: str
    state: BudgetState
    #: The region's balances, less any amounts it is known to have sent since.
    balances: NotRequired[Balances]
    #: When the share was last reported. For the serving region, the current time.
    time: NotRequired[str]
    #: The cumulative amounts sent to and received from other regions, by region.
    sent_minor: Dict[str, int]
    received_minor: Dict[str, int]
    #: The regions to which this region sends no funds.
    drained: List[str]
    #: The region's hourly spending rate, measured over the last few minutes.
    spent_per_hour_minor: int
    #: The region's shares of the budget's global limits (limits without attributes).
    limits: List[LimitShare]
    #: The changes to the budget and its limits that apply to all regions. Set only for the serving region.
    settings: List[SharedSetting]
    #: The budget's shared coupon codes. Set only for the serving region.
    codes: NotRequired[SharedCodes]
    #: The orders that the share could not pay for. Set only for the serving region.
    demand: NotRequired[ShareDemand]
    #: The budget's shared codes and limits. Set only for the serving region.
    definitions: NotRequired[ShareDefinitions]


class MoneyInTransit(TypedDict):
    from_region: str
    to_region: str
    amount_minor: int


class GetSharesResponse(TypedDict):
    #: The region that served the request.
    region: str
    currency: str
    #: The total funding across regions: the funds of all shares plus the amounts in transit.
    funded_minor: int
    shares: List[Share]
    in_transit: List[MoneyInTransit]
    #: The balances of all regions together. Amounts in transit count as available.
    total: NotRequired[Balances]
    #: The regions that do not respond. The totals have their last reported shares, if any.
    missing_regions: List[str]
    #: The serving region's share at each of the request's cutoff_times, with only its balances and its amounts sent
    #: and received.
    history: List[Share]


class SendShareResponse(TypedDict):
    budget: NotRequired[Budget]
    replayed: bool
    #: The amount sent to the destination region whose arrival is not yet confirmed, including earlier transfers of
    #: this budget.
    in_transit_minor: int


class ReceiveShareResponse(TypedDict):
    replayed: bool


class RecoveredLimit(TypedDict):
    #: The name of a limit, or "code," and a code.
    limit: str
    #: In uses or minor units.
    amount: int
    #: False if the amount stays behind.
    taken: bool


class RecoverShareResponse(TypedDict):
    budget: NotRequired[Budget]
    amount_minor: int
    #: The funds that stay behind in the lost region's open holds.
    held_minor: int
    #: What the lost region had left of each code and global limit.
    limits: List[RecoveredLimit]


class WalletPolicy(TypedDict, total=False):
    #: How far below zero new charges and holds may take the balance.
    overdraft_minor: int
    #: How far below zero the cost of delivered work may take the balance. Must be at least overdraft_minor.
    #:
    #: If unset, a wallet in a currency owes at most its overdraft, and a wallet in a custom unit has no cap.
    debt_cap_minor: int
    #: How far a settlement may exceed its hold. If unset, it may do so by any amount.
    over_commit: OverCommit
    #: How a settlement is handled after the hold has expired. Defaults to RECLAIM, because the work has already
    #: been done. RECLAIM also accepts a settlement after the hold was released.
    late_settle: LateCommit
    #: The maximum lifetime of a hold, including extensions. Defaults to 7 days.
    max_lifetime: Duration
    #: How long credits refunded to an expired grant remain spendable. If unset or 0, money that an order returns is
    #: spendable for 30 days, and other credits expire immediately.
    refund_grace: Duration
    #: Emits budget.threshold_reached when spending leaves the balance, with the held credits, below this amount,
    #: even if an expiry or a void has taken it there. That happens at most once between two grants. A wallet with a
    #: threshold also emits the event for its first refused hold or charge after a grant. 0 disables the alert.
    alert_below_minor: int
    #: Whether a settlement above its hold may take the balance down to the debt cap, while new work stays within
    #: overdraft_minor. A late settlement may then exceed its hold too. Defaults to true.
    settle_into_debt: bool
    #: Up to three further thresholds like alert_below_minor.
    more_alerts_below_minor: List[int]


class WalletGrant(TypedDict):
    #: The idempotency key of the request that created the grant.
    grant: str
    left_minor: int
    priority: int
    #: Unset if the grant never expires.
    expire_time: NotRequired[str]
    #: The grant pays only for jobs whose "kind" attribute is in this list. If empty, it pays for any job.
    kinds: List[str]
    #: The sequence number of the entry that created the grant. The grant's other entries refer to it.
    entry_seq: int
    #: See GrantRequest.free.
    free: bool


PlanPeriod = Literal[
    "PLAN_PERIOD_UNSPECIFIED",
    "PLAN_PERIOD_DAY",
    "PLAN_PERIOD_WEEK",
    "PLAN_PERIOD_MONTH",
    "PLAN_PERIOD_YEAR",
]


class WalletPlan(TypedDict):
    """WalletPlan is a recurring grant. SetPlanRequest describes its terms.
    """
    plan: str
    amount_minor: int
    period: PlanPeriod
    anchor_time: NotRequired[str]
    time_zone: str
    rollover_cap_minor: int
    priority: int
    kinds: List[str]
    end_time: NotRequired[str]
    #: Unset if the plan grants nothing more.
    next_grant_time: NotRequired[str]
    #: The grant of the current period: the plan's name and the local date on which it was granted, such as
    #: "pro/2026-03-03". Further grants of one date end in ".2", ".3" and so on. Empty before the first period.
    grant: str
    #: See GrantRequest.free.
    free: bool
    #: Set if a change of the anchor or period has left a short period. The plan then grants its full amount at
    #: next_grant_time, and again at this time.
    short_period_end_time: NotRequired[str]
    #: The price of a grant. The currency is empty if there is none.
    price_minor: int
    price_currency: str


class ScheduledGrant(TypedDict):
    #: The idempotency key of the request that created the grant.
    grant: str
    amount_minor: int
    priority: int
    kinds: List[str]
    start_time: NotRequired[str]
    #: Unset if the grant never expires.
    expire_time: NotRequired[str]
    #: See GrantRequest.free.
    free: bool
    #: The price of a grant. The currency is empty if there is none.
    price_minor: int
    price_currency: str
    #: See GrantRequest.overage.
    overage: bool


class WalletPack(TypedDict):
    """WalletPack is credits with their price. After a transfer, the amount and the price are those of the
    transferred part.
    """
    #: Empty for the grants beyond 1,000 without terms, which share one average price.
    grant: str
    amount_minor: int
    price_minor: int
    price_currency: str
    #: The credits that are neither spent nor held.
    left_minor: int
    start_time: NotRequired[str]


class WalletCard(TypedDict):
    """WalletCard names a gift card by its code.
    """
    code_id: str
    #: The last characters of the code.
    masked_code: str
    #: The only customer who may redeem the code, if any.
    customer: str


class Wallet(TypedDict):
    wallet: str
    currency: str
    state: BudgetState
    policy: NotRequired[WalletPolicy]
    create_time: NotRequired[str]
    #: The available balance, which is the sum of the wallet's entries. A negative balance is owed.
    balance_minor: int
    #: The amount owed. Grants restricted to certain kinds of jobs do not repay debt, so a wallet can have debt and
    #: a positive balance at the same time.
    debt_minor: int
    #: The most that a charge without a kind can spend now, including the overdraft. It is 0 unless the wallet is
    #: open.
    spendable_minor: int
    held_minor: int
    #: The total charged, less refunds.
    spent_minor: int
    #: The total granted, less withdrawn and expired credits.
    granted_minor: int
    #: The names of the limits that apply to spending from this wallet.
    limits: List[str]
    #: The wallet's grants in spending order. Credits that belong to no grant are spent last.
    grants: List[WalletGrant]
    plans: List[WalletPlan]
    #: Grants that have not started. They are not part of the balance.
    scheduled_grants: List[ScheduledGrant]
    #: The available credits that never expire.
    permanent_minor: int
    #: The available credits that expire, such as free trials and a plan's allowance.
    expiring_minor: int
    #: The available credits that were granted as free, and all others.
    free_minor: int
    bought_minor: int
    #: The wallet that this one was merged into.
    merged_into: str
    #: When the last credits expire or have expired, which is the end of a gift card. Unset if some never do.
    expire_time: NotRequired[str]
    #: True if grants lists only those that are spent next. GetWallet always lists all.
    more_grants: bool
    #: The grants that have a price and unspent credits, oldest first, including those in the general balance. Only
    #: GetWallet lists them.
    packs: List[WalletPack]
    #: What the current grants that expire have brought, spent or not. A usage page shows expiring_minor of this, as
    #: in "200 of 1,300". It includes credits that rolled over, and none that were voided or transferred away.
    expiring_total_minor: int
    #: For a gift card, what a new cart gets for its current code. For any other wallet, OPEN, FROZEN or CLOSED.
    #: Only GetWallet and ListWallets set it.
    availability: Availability
    #: The current code, if the wallet is a gift card. Only GetWallet and ListWallets set it.
    card: NotRequired[WalletCard]
    #: True if the wallet is open, is below its lowest alert threshold, and has alerted for that threshold or for a
    #: refusal since its last grant. An automatic top-up should buy credits now.
    top_up_due: bool


class CreateWalletResponse(TypedDict):
    wallet: NotRequired[Wallet]
    #: True if the request had already taken effect.
    replayed: bool


class CreditReversal(TypedDict, total=False):
    """CreditReversal is money that has gone back to the payer, or that has returned to you since.
    """
    #: The provider's id, which exports show as the reference. A dispute and its win may share one.
    id: str
    #: The money, including tax and without fees. It is negative for a dispute that you have won, or a refund that
    #: has failed. Another amount for a known reversal is an IDEMPOTENCY_CONFLICT.
    amount_minor: int
    #: True if you chose to pay the money back, and false for a dispute.
    refund: bool


class SyncPaymentResponse(TypedDict):
    #: The wallet that has the credits, which is the successor of a merged wallet.
    wallet: NotRequired[Wallet]
    #: True if the call has found nothing to do.
    replayed: bool
    #: Set if the request's terms differ from those that stand, or if replaces lists more than 16 payments or a year
    #: that is still running.
    warning: str
    #: The credits that the payment has bought, including those of later months. It is 0 until it is paid or
    #: invoiced.
    granted_minor: int
    #: How many of those are void because of its refunds and disputes.
    reversed_minor: int


class GrantResponse(TypedDict):
    wallet: NotRequired[Wallet]
    #: True if the request had already taken effect.
    replayed: bool
    #: Set if the request has a price and repeats one that had none, so that the price is ignored. Also set if a
    #: grant in replaces was skipped.
    warning: str
    #: The credits that have carried over from the replaced grants.
    carried_minor: int
    #: For an overage grant that has started, the credits to invoice, and their price.
    overage_minor: int
    overage_price_minor: int
    #: For a grant that a campaign has paid, the order under which the campaign lists it, with the benefit key
    #: "credits".
    order_id: str


class VoidGrantResponse(TypedDict):
    wallet: NotRequired[Wallet]
    replayed: bool
    #: The amount by which the balances of all affected wallets decreased.
    removed_minor: int
    #: The credits that had expired or were forfeited, and no longer count as breakage. They are not part of
    #: removed_minor.
    expired_minor: int
    #: The spent or held credits that the customer does not owe, because of forgive. They are not part of
    #: removed_minor.
    forgiven_minor: int


class UndoVoidResponse(TypedDict):
    wallet: NotRequired[Wallet]
    replayed: bool
    #: The amount by which the balances of all affected wallets increased, apart from a scheduled grant that starts
    #: late.
    restored_minor: int
    #: The credits that returned as expired or forfeited. They are not part of restored_minor.
    expired_minor: int


class UpdateGrantResponse(TypedDict):
    wallet: NotRequired[Wallet]
    replayed: bool


class SetPlanResponse(TypedDict):
    wallet: NotRequired[Wallet]
    replayed: bool
    #: See GrantResponse.warning.
    warning: str


class EndPlanResponse(TypedDict):
    wallet: NotRequired[Wallet]
    replayed: bool


class WalletAlerts(TypedDict, total=False):
    """WalletAlerts holds the value of WalletPolicy.more_alerts_below_minor.
    """
    below_minor: List[int]


class UpdateWalletResponse(TypedDict):
    wallet: NotRequired[Wallet]
    replayed: bool


class MergeWalletsResponse(TypedDict):
    #: The current state of the wallet that received the credits.
    wallet: NotRequired[Wallet]
    replayed: bool
    moved_minor: int


class TransferCreditsResponse(TypedDict):
    #: The wallet that gave the credits.
    wallet: NotRequired[Wallet]
    replayed: bool


class RedeemCodeResponse(TypedDict):
    #: The current state of the wallet.
    wallet: NotRequired[Wallet]
    replayed: bool
    #: The budget that has paid, and the order under which it lists the redemption, with the benefit key "credits".
    budget: str
    order_id: str


class SellGiftCardResponse(TypedDict):
    wallet: NotRequired[Wallet]
    #: True if the request had already taken effect.
    replayed: bool
    #: The card's code. Anyone who knows the code can spend the card, so do not log it.
    code: str
    #: The id under which events and logs name the code.
    code_id: str
    #: See GrantResponse.warning.
    warning: str


class ExtendGiftCardResponse(TypedDict):
    wallet: NotRequired[Wallet]
    replayed: bool


class ReplaceGiftCardResponse(TypedDict):
    wallet: NotRequired[Wallet]
    replayed: bool
    #: The card's code, which is a bearer secret, and its ID.
    code: str
    code_id: str


class WalletLifetime(TypedDict):
    """WalletLifetime sums all entries of a wallet. An idle wallet's renewal or expiry counts once it is booked,
    within 15 minutes.
    """
    #: The credits that the wallet has received, less those that were voided, withdrawn or transferred. Unlike
    #: Wallet.granted_minor, it includes those that have expired.
    granted_minor: int
    expired_minor: int
    #: The credits that were granted to this wallet itself: face_value - removed - spent + refunded - expired =
    #: Wallet.balance_minor + Wallet.held_minor.
    face_value_minor: int
    #: What was voided, withdrawn or transferred, less what has come from other wallets.
    removed_minor: int
    #: The total charged, before refunds.
    spent_minor: int
    refunded_minor: int
    #: What the grants have sold for. The currency is empty if the wallet had credits before it recorded prices.
    price_minor: int
    price_currency: str


class GetWalletResponse(TypedDict):
    wallet: NotRequired[Wallet]
    #: Set if the request has include_lifetime, except for a long history that the report sums have not reached yet.
    lifetime: NotRequired[WalletLifetime]


class ListWalletsResponse(TypedDict):
    wallets: List[Wallet]
    next_page_token: str


class GrantShare(TypedDict):
    """GrantShare is the effect of an entry on one grant of a wallet.
    """
    #: The idempotency key of the request that created the grant.
    grant: str
    #: Negative if the grant paid the amount, positive if it was refunded.
    amount_minor: int


#: StatementRowKind says what a row means to the wallet's owner. More kinds may be added.
StatementRowKind = Literal[
    "STATEMENT_ROW_KIND_UNSPECIFIED",
    # A grant, a plan's period, a redeemed code or a card's sale.
    "STATEMENT_ROW_KIND_GRANT",
    # A charge, settlement, commit or reclaim. Its amount is what it changed beyond its hold.
    "STATEMENT_ROW_KIND_CHARGE",
    "STATEMENT_ROW_KIND_REFUND",
    # A hold was made or changed.
    "STATEMENT_ROW_KIND_HOLD",
    # A hold was released or has expired.
    "STATEMENT_ROW_KIND_RELEASE",
    # Credits have expired.
    "STATEMENT_ROW_KIND_EXPIRY",
    # Expired credits have come back, for a late success, an extension or a void.
    "STATEMENT_ROW_KIND_RESTORED",
    # One of a pair that moves credits to a plan's next period, or to a renewal.
    "STATEMENT_ROW_KIND_ROLLOVER",
    # Credits came from other_wallet, or went there.
    "STATEMENT_ROW_KIND_TRANSFER",
    # The same, because the wallets were merged.
    "STATEMENT_ROW_KIND_MERGE",
    # A grant was taken back, in whole or in part.
    "STATEMENT_ROW_KIND_VOID",
    "STATEMENT_ROW_KIND_VOID_UNDONE",
    # The wallet was defunded.
    "STATEMENT_ROW_KIND_WITHDRAWAL",
    # A balance was imported from another system, or was replaced by a later import.
    "STATEMENT_ROW_KIND_IMPORT",
    # An overage grant has billed debt. Its amount is the credits to invoice.
    "STATEMENT_ROW_KIND_OVERAGE",
]


class ModelUsage(TypedDict, total=False):
    """ModelUsage is what a call to a model has used. Coffer adds the tokens up, and prices nothing. Each count is
    from 0 to a trillion.
    """
    #: Up to 128 bytes. Defaults to the job's attribute "model". It is never erased, so keep personal data out of
    #: it.
    model: str
    #: The input, without the tokens that were read from the cache or written to it.
    input_tokens: int
    #: The output, with the tokens of reasoning.
    output_tokens: int
    cache_read_tokens: int
    cache_write_tokens: int
    #: What the provider charges you for the call, in millionths of your currency.
    cost_micros: int


class StatementRow(TypedDict):
    time: NotRequired[str]
    type: EntryType
    #: Empty for grants.
    job_id: str
    attempt: int
    #: The change to the balance, negative for a debit.
    amount_minor: int
    #: The balance after this row.
    balance_minor: int
    entry_seq: int
    #: The sequence number of the entry that this entry undoes, or 0.
    refers_to: int
    #: For a grant or its expiry, the grant's idempotency key. For an internal command, its reason.
    cause: str
    #: The amounts that individual grants paid for the job or order, or were refunded.
    grants: List[GrantShare]
    #: The current attributes of the job or order.
    attributes: Dict[str, str]
    #: What the row means. The type does not tell a transfer from a grant or a withdrawal.
    kind: StatementRowKind
    #: The wallet that the credits came from or went to, if any.
    other_wallet: str
    #: The row's model and tokens, if the job has stated its usage. A row with several models lists them, as in
    #: "large, small".
    usage: NotRequired[ModelUsage]


class StatementTotal(TypedDict):
    """StatementTotal sums the jobs and orders that have the same value of an attribute.
    """
    #: Empty for those that lack the attribute.
    value: str
    #: The number of rows that they have with by_job. A job with several models counts once for each.
    count: int
    #: What they cost in the period, less refunds.
    spent_minor: int
    #: Set if the request has by_day, such as 2026-04-15.
    date: str
    #: The tokens and costs that they have stated in the period, if any. It has no model, and no refund lowers it.
    usage: NotRequired[ModelUsage]


class StatementDay(TypedDict):
    """StatementDay sums the entries of one calendar day, as far as it lies in the period. Its balance is that of
    the day before, plus funded_minor and refunded_minor, less spent_minor and expired_minor.
    """
    #: Such as 2026-04-15.
    date: str
    spent_minor: int
    #: Refunds, less those that were undone. A refund counts on its own day, not on that of its charge.
    refunded_minor: int
    #: The credits that arrived, less those that were voided, withdrawn or transferred. Without include_expired,
    #: those that expired are deducted here too.
    funded_minor: int
    #: The balance at the end of the day, including held credits.
    balance_minor: int
    #: The credits that expired, less those that were restored. Set if the request has include_expired.
    expired_minor: int


class StatementResponse(TypedDict):
    wallet: str
    currency: str
    from_time: NotRequired[str]
    cutoff_time: NotRequired[str]
    #: The opening and closing balances cover the whole statement and are repeated on every page.
    opening_balance_minor: int
    closing_balance_minor: int
    rows: List[StatementRow]
    next_page_token: str
    #: True if the request had no cutoff. The statement shows the ledger as it was when read, and more entries with
    #: the same timestamp may follow.
    snapshot: bool
    #: Set if the request has total_by. Sorted by date and value.
    totals: List[StatementTotal]
    #: Set if the request has by_day without total_by. Lists each day of the period from the wallet's creation on,
    #: also those without entries.
    days: List[StatementDay]
    #: True if the statement starts at from_time because earlier entries are archived. See include_archive.
    archive_omitted: bool


#: ReservationState is the state of one attempt of a reservation.
ReservationState = Literal[
    "RESERVATION_STATE_UNSPECIFIED",
    # No Reserve has arrived. The attempt exists only because Resolve was called for another command.
    "RESERVATION_STATE_NONE",
    # The amount is held.
    "RESERVATION_STATE_RESERVED",
    # The amount is spent.
    "RESERVATION_STATE_COMMITTED",
    # Part of the committed amount was refunded.
    "RESERVATION_STATE_PARTLY_REVERSED",
    # The entire committed amount was refunded.
    "RESERVATION_STATE_REVERSED",
    # The hold was released.
    "RESERVATION_STATE_RELEASED",
    # The hold expired.
    "RESERVATION_STATE_EXPIRED",
    # Reserve was rejected. The rejection is final for this attempt.
    "RESERVATION_STATE_REJECTED",
    # Release arrived before Reserve, so a Reserve for this attempt is rejected.
    "RESERVATION_STATE_CANCELLED",
    # Resolve voided the Reserve, so it can never take effect.
    "RESERVATION_STATE_VOID",
]


class Outcome(TypedDict):
    """Outcome is the result of an accepted command on an order's benefit. It shows the reservation immediately
    after that command.
    """
    order_id: str
    benefit_key: str
    attempt: int
    budget: str
    state: ReservationState
    #: The amount that this command moved.
    amount_minor: int
    held_minor: int
    committed_minor: int
    reversed_minor: int
    expire_time: NotRequired[str]
    #: When the command took effect.
    time: NotRequired[str]
    #: bucket and entry_seq identify the ledger entry that the command wrote. entry_seq is 0 if it wrote none.
    bucket: int
    entry_seq: int
    #: True if a commit was accepted after the hold had expired.
    late: bool
    #: True if the command had already taken effect. This is its original result, and nothing was written.
    #:
    #: If you send the same command twice at once, at most one of the two responses has replayed set to false.
    replayed: bool
    #: True if Reserve was skipped under the SKIP_BENEFIT policy because the store was unavailable. Nothing was
    #: reserved; continue without the benefit.
    skipped: bool
    #: The part of what returned to a wallet that had expired, and is therefore not in its balance.
    expired_minor: int
    #: Set if the command has moved nothing, because the order or charge is in this other region. Send the call
    #: there.
    region: str
    #: Set if the usage of a charge or settlement was not recorded as you have stated it. The cost is billed
    #: regardless.
    warning: NotRequired[str]
    #: The part of a charge's total that did not fit the wallet. It has an UNPAID_WORK case. Repeating the total, or
    #: Reclaim, collects it.
    unpaid_minor: int


class ChargeResponse(TypedDict):
    #: The charge after this call. Its order_id is the job_id, and its budget is the wallet.
    outcome: NotRequired[Outcome]


class RefundResponse(TypedDict):
    #: The charge after this call. Its order_id is the job_id, and its budget is the wallet.
    outcome: NotRequired[Outcome]


class CreditServiceReclaimResponse(TypedDict):
    #: Its entry_seq is 0 if no credits have moved. If it has collected rejected settlements, it has their sum and
    #: the last of their entries.
    outcome: NotRequired[Outcome]


class HoldResponse(TypedDict):
    #: The charge after this call. Its order_id is the job_id, and its budget is the wallet.
    outcome: NotRequired[Outcome]


#: ChargeStage says how far the work was when its total was taken. The total of the highest stage stands, whichever
#: arrives last.
ChargeStage = Literal[
    # A plain settlement, whose amount is not a total.
    "CHARGE_STAGE_UNSPECIFIED",
    # A count during the work. It keeps the hold alive, and is billed only if the hold expires. The highest stands.
    "CHARGE_STAGE_RUNNING",
    # The count when the work stopped. It ends the hold. The highest stands.
    "CHARGE_STAGE_ENDED",
    # The true cost. The latest stands, but repeating an earlier amount and usage is a replay. An amount of 0
    # reports a failure, and yields to any other final total.
    "CHARGE_STAGE_FINAL",
]


class SettleResponse(TypedDict):
    #: The charge after this call. Its order_id is the job_id, and its budget is the wallet.
    outcome: NotRequired[Outcome]


class ReleaseHoldResponse(TypedDict):
    #: The charge after this call. Its order_id is the job_id, and its budget is the wallet.
    outcome: NotRequired[Outcome]


#: JobState is the state of a job's charge.
JobState = Literal[
    "JOB_STATE_UNSPECIFIED",
    # Nothing has been charged or held. The attempt exists only because Resolve was called for another command.
    "JOB_STATE_NONE",
    "JOB_STATE_HELD",
    # The job is charged. A failure refunds the charge.
    "JOB_STATE_CHARGED",
    "JOB_STATE_REFUNDED",
    # The work was delivered and the charge is final.
    "JOB_STATE_DELIVERED",
    # The hold was released.
    "JOB_STATE_RELEASED",
    # The hold expired.
    "JOB_STATE_EXPIRED",
    # The charge or hold was rejected. The rejection is final for this attempt.
    "JOB_STATE_REJECTED",
    # ReleaseHold arrived before the Charge or Hold.
    "JOB_STATE_CANCELLED",
    # Resolve voided the charge or hold, so it can never take effect.
    "JOB_STATE_VOID",
]


#: Operation is a kind of command on an order's benefit.
Operation = Literal[
    "OPERATION_UNSPECIFIED",
    "OPERATION_RESERVE",
    "OPERATION_COMMIT",
    "OPERATION_EXTEND",
    "OPERATION_RELEASE",
    "OPERATION_RECLAIM",
    "OPERATION_REVERSE",
    "OPERATION_REINSTATE",
    # Expires an overdue hold. Only the server's expiry scanner sends it.
    "OPERATION_EXPIRE",
    # Appears only in timelines.
    "OPERATION_RESOLVE",
    # This operation and the following ones apply to CreditService jobs, whose benefit key is "$job".
    "OPERATION_CHARGE",
    "OPERATION_REFUND",
    "OPERATION_RECLAIM_CHARGE",
    "OPERATION_HOLD",
    "OPERATION_SETTLE",
    # The commands on a whole order. They are resolved by sending them again.
    "OPERATION_HOLD_ORDER",
    "OPERATION_COMMIT_ORDER",
    "OPERATION_RELEASE_ORDER",
    # A change of a hold by HoldOrder. Callers cannot send it.
    "OPERATION_ADJUST",
    # RefundOrder, without and with undo.
    "OPERATION_REFUND_ORDER",
    "OPERATION_UNDO_REFUND",
]


class Receipt(TypedDict):
    """Receipt is the stored outcome of one command.
    """
    operation: Operation
    #: The command's payment, refund or operation id.
    id: str
    #: The SHA-256 hash of the canonical request.
    request_hash: Bytes
    #: True if Resolve voided the command.
    void: bool
    #: The reason code if the command was rejected. Empty if it was accepted.
    rejection: str
    outcome: NotRequired[Outcome]
    #: For a job, the amounts that individual grants paid or were refunded. Any remainder applies to the wallet's
    #: general balance.
    grants: List[GrantShare]
    #: What a charge or a settlement has stated, if anything.
    usage: NotRequired[ModelUsage]


class Job(TypedDict):
    """Job is the billing state of one attempt of a job.
    """
    job_id: str
    attempt: int
    wallet: str
    currency: str
    state: JobState
    #: The amount requested by Charge or Hold.
    amount_minor: int
    held_minor: int
    #: The total charged or settled, including the part that was later refunded.
    charged_minor: int
    refunded_minor: int
    create_time: NotRequired[str]
    expire_time: NotRequired[str]
    receipts: List[Receipt]
    #: True if the hold is past its expire_time and is about to be expired. A settlement that arrives before then is
    #: still accepted.
    overdue: bool
    #: The stage of the total that stands, if the charge has one.
    stage: ChargeStage
    #: The running total that is billed if the hold expires.
    running_minor: int
    #: The part of the cost that did not fit the wallet. Repeating the total, or Reclaim, collects it.
    unpaid_minor: int


class Entry(TypedDict):
    """Entry is one immutable ledger row.
    """
    budget: str
    bucket: int
    #: The entry's sequence number within its bucket, starting at 1, without gaps.
    seq: int
    type: EntryType
    time: NotRequired[str]
    order_id: str
    benefit_key: str
    attempt: int
    #: The entry's sequence number within its reservation, starting at 1.
    event_seq: int
    delta: NotRequired[Balances]
    after: NotRequired[Balances]
    #: The sequence number of the entry that this entry undoes, or 0. For an entry that adds or removes a grant's
    #: credits, the entry that created the grant.
    refers_to: int
    cause: str
    correlation_id: str
    #: For a move, the other bucket, as "budget#index".
    peer: str
    #: The entry's fingerprint, which is also included in its event.
    digest: str
    #: The id of the coupon code that the reservation redeems.
    code_id: str
    #: The token holder who sent the command. Empty for automatic changes, and if the server has no tokens.
    actor: str


class TimelineEvent(TypedDict):
    """TimelineEvent is one item in an order's history: a command that took effect, a group of duplicate commands, a
    group of commands rejected for the same reason, or another event such as a payment report.
    """
    #: When the event happened. For a group, the time of its first command.
    time: NotRequired[str]
    #: A human-readable description of the event and its cause.
    text: str
    benefit_key: str
    attempt: int
    operation: Operation
    #: The ledger entry. Unset for rejected and voided commands, which move no money.
    entry: NotRequired[Entry]
    #: The number of commands in a group, or 0 for a command that took effect.
    count: int
    #: For a group, the time of its last command.
    last_time: NotRequired[str]
    #: For a group of rejected commands, the reason code, such as REFUND_EXCEEDS_COMMITTED. Empty for a group of
    #: duplicates.
    reason: str
    #: The most recent correlation ids of the group's commands, newest first.
    correlation_ids: List[str]
    #: For events other than commands on a benefit, the type of their subject, such as "payment". about_id is the
    #: subject's id. A "refusal" is a code or a discount that HoldCart has left out, with one event for each exact
    #: reason. Its about_id is the code's id, if the code exists. A "campaign" is an automatic one that the latest
    #: cart has missed by its terms or dates. Such a campaign, or a code, is no longer listed once the order has got
    #: it.
    about: str
    about_id: str
    #: True if the event is the rejection of a command, or of a benefit of a cart.
    refused: bool
    #: For the refusal of a code, its exact reason, such as BELOW_MINIMUM. Empty if the caller may not know it.
    cause: str


class GetJobResponse(TypedDict):
    #: All attempts, in ascending order.
    attempts: List[Job]
    #: The job's history, oldest first.
    timeline: List[TimelineEvent]


class EventFilter(TypedDict, total=False):
    """EventFilter selects the events that match every non-empty list. Each name is validated: budgets by the usual
    naming rules, and types against the event schema.
    """
    budgets: List[str]
    #: Event types, or type prefixes that end in ".*". The types coffer.order.*, coffer.payment.* and coffer.limit.*
    #: are delivered only if they are listed here; "coffer.*" does not include them.
    types: List[str]
    #: If true, control plane events are included.
    internal: bool
    #: If true, events carry the attributes of their order or charge, which may be personal data.
    attributes: bool


class EventStart(TypedDict, total=False):
    """EventStart specifies where reading starts. If unset, only new events are read.
    """
    #: Start at the oldest retained event.
    beginning: bool
    #: Start with the events written at or after this time, subject to clock skew between nodes.
    time: Timestamp
    #: Start after these event ids or cursors, at most one per partition. Partitions without a cursor start as the
    #: other fields specify. If no other field is set, Subscribe starts them at the commit of the oldest cursor, or
    #: at their oldest retained event, and a sink starts them with new events. Only the cursors of a heartbeat rule
    #: out gaps.
    cursors: List[str]


class MilestoneBenefit(TypedDict):
    benefit_key: str
    #: The budget or wallet that pays.
    budget: str
    currency: str
    amount_minor: int


class LimitAlert(TypedDict):
    """LimitAlert says that a subject has reached a percentage of its maximum. The event's attributes identify the
    subject, if the filter asks for them.
    """
    limit: str
    percent: int
    #: The subject's usage in the period, holds included, and its maximum, in uses or minor units.
    used: int
    max: int
    #: The currency of a limit on amounts.
    currency: str
    #: When the limit resets. Unset if it never does.
    renew_time: NotRequired[str]


#: OrderVerdict says whether to ship an order. It compares the total of the paid revision with the benefits that are
#: spent and the payments that stand.
OrderVerdict = Literal[
    # The id has reservations, which have no verdict.
    "ORDER_VERDICT_UNSPECIFIED",
    # Nothing is paid, or all has gone back with a payment.
    "ORDER_VERDICT_UNPAID",
    # Ship verdict_revision: the customer has given exactly its total, or a person has accepted the difference.
    "ORDER_VERDICT_SHIP",
    # The customer has given too little. Unless a payment is still to be captured, collect the difference, refund
    # the order, or accept the difference in its case.
    "ORDER_VERDICT_UNDERPAID",
    # The customer has given too much. Pay the difference back, and report that with ReversePayment.
    "ORDER_VERDICT_OVERPAID",
    # The whole order is refunded. Only shipping and fees are left, and money may still be owed.
    "ORDER_VERDICT_REFUNDED",
    # Coffer cannot tell: a payment has a note, another currency or an unknown amount, or the order is being
    # changed, is archived, or shares its id with a reservation.
    "ORDER_VERDICT_REVIEW",
]


class Milestone(TypedDict):
    """Milestone describes a paid, released or refunded order, a decided payment, or the alert of a limit.
    """
    time: NotRequired[str]
    order_id: str
    revision: int
    payment_id: str
    refund_id: str
    #: For a payment, its amount in the event's currency.
    amount_minor: int
    #: For an order, what each benefit of the revision costs, or its share of the refund.
    benefits: List[MilestoneBenefit]
    correlation_id: str
    #: Set for coffer.limit.threshold_reached.v1. order_id is then the order or job that raised the usage.
    limit_alert: NotRequired[LimitAlert]
    #: The total of the revision that was paid, if it states one. amount_minor is then that of its payment.
    total_minor: NotRequired[int]
    #: For coffer.order.paid.v1, the order's verdict at that moment. Ship only if it is SHIP.
    verdict: OrderVerdict


class Event(TypedDict):
    """Event is a ledger entry as published to other systems.
    """
    #: The event's id, which is the same on every delivery. It also works as a cursor to resume after this event.
    id: str
    #: The event type, such as coffer.reservation.committed.v1.
    type: str
    #: The ordering key. Events with the same key are delivered in order.
    key: str
    #: Increases with each event of the key.
    sequence: int
    #: The sequence number of the key's next event, or 0 if unknown.
    next_sequence: int
    currency: str
    #: In the threshold entry of a shared budget, correlation_id says what has reached it: "share:" and the region,
    #: or "all_regions", followed by a colon and the unreachable regions if there are any.
    entry: NotRequired[Entry]
    #: The attributes of the order or charge. Empty unless the filter asks for them.
    attributes: Dict[str, str]
    #: Set instead of entry for the types coffer.order.*, coffer.payment.* and coffer.limit.*.
    milestone: NotRequired[Milestone]
    #: True if the event comes from a call that was resent after a restore. The original call's event had another
    #: id, and may or may not have been delivered.
    resent: bool


class Heartbeat(TypedDict):
    """Heartbeat is sent when the stream opens and then every ten seconds. Its cursors point past all events that
    were sent or filtered out.
    """
    #: One cursor per partition.
    cursors: List[str]


class SubscribeResponse(TypedDict):
    event: NotRequired[Event]
    heartbeat: NotRequired[Heartbeat]


class WebhookKey(TypedDict, total=False):
    """WebhookKey is a signing key in the Standard Webhooks format.
    """
    id: str
    #: "whsec_" followed by the base64-encoded key.
    secret: str


class WebhookCircuit(TypedDict, total=False):
    """WebhookCircuit configures the circuit breaker, which suspends delivery to a failing receiver.
    """
    #: The circuit opens after this many consecutive keys fail. Defaults to 5.
    failures: int
    #: The maximum time the circuit stays open. Defaults to the server's setting.
    open: Duration


class SinkTls(TypedDict, total=False):
    """SinkTls configures TLS for connections to the receiver. By default, a sink uses the system's root
    certificates and no client certificate.
    """
    #: PEM certificates to trust instead of the system's root certificates.
    ca: str
    #: The client certificate and its private key, in PEM format.
    cert: str
    key: str
    #: The name to verify in the receiver's certificate instead of the host name.
    server_name: str


class WebhookSink(TypedDict, total=False):
    """WebhookSink posts each event to a URL.
    """
    #: An https URL. An http URL is allowed only if insecure is set. Responses show its path and query values as
    #: "***".
    url: str
    insecure: bool
    #: The signing keys. Each request is signed with every key. To rotate, add the new key after the old one, give
    #: it to the receiver, then remove the old key.
    keys: List[WebhookKey]
    #: The timeout per request. Defaults to 10s.
    timeout: Duration
    #: The maximum number of requests in flight per node, each for a different event key. Defaults to 64.
    concurrency: int
    circuit: WebhookCircuit
    tls: SinkTls


class NatsSink(TypedDict, total=False):
    """NatsSink publishes events to NATS JetStream. The subjects must belong to a stream.
    """
    #: Server URLs, as nats://host:port or tls://host:port.
    servers: List[str]
    #: The subject template, in which {tenant} and {type} are substituted. Defaults to "coffer.{tenant}.{type}".
    subject: str
    #: Optional credentials: user and password, token, or a user's nkey_seed.
    user: str
    password: str
    token: str
    nkey_seed: str
    timeout: Duration
    tls: SinkTls


class KafkaSink(TypedDict, total=False):
    """KafkaSink produces one record per event, keyed by the event's key.
    """
    #: Bootstrap brokers, as host:port.
    brokers: List[str]
    topic: str
    #: The SASL mechanism: PLAIN, SCRAM-SHA-256 or SCRAM-SHA-512. Empty disables SASL.
    mechanism: str
    user: str
    password: str
    #: If true, the sink connects without TLS.
    plaintext: bool
    timeout: Duration
    tls: SinkTls


class SinkConfig(TypedDict, total=False):
    """SinkConfig specifies the receiver of a sink and how to connect to it. Responses show secrets as "***".
    """
    webhook: WebhookSink
    nats: NatsSink
    kafka: KafkaSink


SinkState = Literal[
    "SINK_STATE_UNSPECIFIED",
    "SINK_STATE_RUNNING",
    "SINK_STATE_PAUSED",
]


class Sink(TypedDict):
    name: str
    config: NotRequired[SinkConfig]
    filter: NotRequired[EventFilter]
    state: SinkState
    #: Why the sink was paused.
    reason: str
    #: Increases with every change.
    version: int
    create_time: NotRequired[str]
    change_time: NotRequired[str]
    #: Why no event can be delivered, such as a private address that the server does not allow. Only CreateSink and
    #: UpdateSink set it.
    warning: str


class CreateSinkResponse(TypedDict):
    sink: NotRequired[Sink]
    #: True if the sink already existed. The response shows its current state.
    replayed: bool


class UpdateSinkResponse(TypedDict):
    sink: NotRequired[Sink]


class SinkCursor(TypedDict):
    """SinkCursor is a sink's progress in one partition.
    """
    partition: int
    cursor: str
    #: The number of events delivered, including redeliveries.
    delivered: int
    #: The number of parked events.
    parked: int
    #: The error that blocks delivery, if any. It began at trouble_time.
    trouble: str
    trouble_time: NotRequired[str]
    #: The number of ledger blocks that the sink has yet to process, capped at 1000. The count may include other
    #: tenants' blocks. The oldest block was written at oldest_time.
    behind_blocks: int
    oldest_time: NotRequired[str]


class GetSinkResponse(TypedDict):
    sink: NotRequired[Sink]
    cursors: List[SinkCursor]


class ListSinksResponse(TypedDict):
    #: All sinks of the tenant, at most 16.
    sinks: List[Sink]


class PauseSinkResponse(TypedDict):
    sink: NotRequired[Sink]


class ResumeSinkResponse(TypedDict):
    sink: NotRequired[Sink]


class RewindSinkResponse(TypedDict):
    pass


class PingSinkResponse(TypedDict):
    ok: bool
    #: The error, if ok is false.
    problem: str


class DeleteSinkResponse(TypedDict):
    pass


class ParkedKey(TypedDict):
    """ParkedKey is a key whose events are set aside after a delivery failure, so that other keys are not blocked.
    """
    key: str
    partition: int
    since_time: NotRequired[str]
    #: Why delivery of the first event failed. The tries field counts the attempts.
    reason: str
    tries: int
    events: int
    #: True if delivery is retried automatically. Otherwise an operator must retry or skip the event.
    retrying: bool


class ListParkedResponse(TypedDict):
    keys: List[ParkedKey]
    next_page_token: str


class GetParkedResponse(TypedDict):
    #: Has several elements if an order's attempts used different budgets.
    keys: List[ParkedKey]
    #: The first 100 events of each element of keys.
    events: List[Event]


class RetryParkedResponse(TypedDict):
    pass


class SkipParkedResponse(TypedDict):
    event_ids: List[str]


class SkippedEvent(TypedDict):
    event_id: str
    key: str
    reason: str
    time: NotRequired[str]


class ListSkippedResponse(TypedDict):
    events: List[SkippedEvent]
    next_page_token: str


class CartLine(TypedDict, total=False):
    """CartLine is goods or shipping in a cart.
    """
    line_id: str
    #: The number of units. Defaults to 1.
    quantity: int
    #: The price of all units together, before any discount. Required. A price of 0 makes the line free.
    price_minor: int
    #: Marks a charge for shipping. Of the campaigns' discounts, only free shipping lowers it.
    shipping: bool
    #: A tax on top of the discounted price, with up to four decimals, such as 8.875. The tax is rounded half up.
    #: Leave it 0 if the price includes tax.
    tax_percent: float
    #: If true, the line gets no discount, and does not count towards a minimum.
    no_discount: bool
    #: Marks a gift card that is being bought. Only money can pay for it.
    gift_card: bool
    #: The line's categories, such as shoes or sale, by which a campaign selects or excludes it. Each has up to 64
    #: bytes, and its case and Unicode form are ignored. They are not stored.
    tags: List[str]


class CartDiscount(TypedDict, total=False):
    """CartDiscount is a discount that the shop has computed itself. It is given whole or not at all.
    """
    #: The campaign that pays.
    campaign: str
    amount_minor: int
    #: The lines that it lowers. Defaults to all goods.
    line_ids: List[str]
    #: If true, no campaign lowers these lines further, as for an outlet price.
    exclusive: bool


class WhatIf(TypedDict, total=False):
    """WhatIf is the circumstances in which staff try a cart.
    """
    #: A time in the future. Defaults to now.
    time: Timestamp
    #: A discount that no campaign has yet. It applies as if an automatic campaign had it.
    draft: Discount
    #: The campaign whose discount the draft replaces, if any. Its dates still apply.
    campaign: str


BenefitKind = Literal[
    "BENEFIT_KIND_UNSPECIFIED",
    # One of the request's discounts, or that of an automatic campaign.
    "BENEFIT_KIND_DISCOUNT",
    "BENEFIT_KIND_COUPON",
    "BENEFIT_KIND_GIFT_CARD",
    "BENEFIT_KIND_WALLET",
]


class AppliedBenefit(TypedDict):
    """AppliedBenefit is a discount, gift card or store credit that a cart uses.
    """
    kind: BenefitKind
    #: What it takes off, or pays. It is 0 for a gift card that the cart does not need.
    amount_minor: int
    #: Its position in the request's codes, from 0. Unset if it has no code.
    code_index: NotRequired[int]
    #: A text to show: a shared code, the end of any other code, or the campaign of a discount without a code. For
    #: an automatic campaign, that is its display name if it has one.
    label: str
    #: Its name within the order, such as coupon:SPRING.
    benefit_key: str
    #: What other orders hold of a gift card. It returns to the card unless those orders are paid.
    held_elsewhere_minor: int


RefusalReason = Literal[
    "REFUSAL_REASON_UNSPECIFIED",
    # The code does not exist, has ended, is used up, or belongs to another customer. Coffer does not say which.
    "REFUSAL_REASON_INVALID",
    # The shopper has tried too many invalid codes, or the carts without customer and address have. This code may be
    # valid.
    "REFUSAL_REASON_TOO_MANY_GUESSES",
    # The shared code or automatic campaign is only for customers who have logged in.
    "REFUSAL_REASON_LOGIN_REQUIRED",
    # Its campaign, gift card or wallet cannot pay now. For example, it is empty or frozen, or a limit is reached.
    "REFUSAL_REASON_UNAVAILABLE",
    # The goods cost less than the coupon requires.
    "REFUSAL_REASON_BELOW_MINIMUM",
    # It is in another currency, or the cart lacks a required tag, or has too little that it could lower.
    "REFUSAL_REASON_NOT_APPLICABLE",
    # The code does not combine with another discount of the cart, or would add nothing to it.
    "REFUSAL_REASON_OTHER_COUPON",
    # The coupon's payload is not a discount that Coffer understands, or it has none and neither has its campaign.
    "REFUSAL_REASON_UNKNOWN_TERMS",
    # The cart's ttl is longer than the automatic campaign may be held.
    "REFUSAL_REASON_TTL_TOO_LONG",
    # Automatic campaigns have made the cart too large, as with a 17th benefit, and this was its smallest discount.
    "REFUSAL_REASON_TOO_MANY_DISCOUNTS",
]


class RefusedBenefit(TypedDict):
    """RefusedBenefit is a code, a discount or store credit that a cart has left out. An automatic campaign is
    listed if the cart would otherwise have got its discount, unless the campaign is frozen or not funded.
    """
    reason: RefusalReason
    #: The reason as an English sentence for the shopper.
    message: str
    #: As in AppliedBenefit. The label of an invalid code is its end, because it may be a mistyped gift card.
    code_index: NotRequired[int]
    label: str
    #: For BELOW_MINIMUM, what the goods must cost.
    minimum_minor: int


class CartLinePrice(TypedDict):
    """CartLinePrice says what a line costs: its price, less discount_minor, plus tax_minor.
    """
    line_id: str
    discount_minor: int
    tax_minor: int
    #: With each_line, the labels of the line's discounts.
    labels: List[str]


#: Rounding determines how a line's share of a refund is rounded to minor units.
Rounding = Literal[
    # Defaults to HALF_UP.
    "ROUNDING_UNSPECIFIED",
    "ROUNDING_HALF_UP",
    "ROUNDING_HALF_EVEN",
    "ROUNDING_DOWN",
    "ROUNDING_UP",
]


class QuoteLine(TypedDict, total=False):
    line_id: str
    #: The number of units, 1 to 1000000000.
    quantity: int
    #: The total benefit for all units of the line.
    amount_minor: int


class Quote(TypedDict, total=False):
    """Quote allocates a benefit to the lines of an order and to its funders.
    """
    #: The quote's id in the pricing engine.
    quote_id: str
    rounding: Rounding
    #: The order lines. Their amounts must add up to the reserved amount or, in a Commit, to the committed amount.
    #: Required, except in HoldOrder.
    lines: List[QuoteLine]
    #: The parties that share the cost of each line, in proportion to their weights. If empty, the budget is the
    #: only funder.
    funders: List[QuoteFunder]


#: CodeType is what a checkout takes a code for.
CodeType = Literal[
    # Any code.
    "CODE_TYPE_UNSPECIFIED",
    # A shared or unique code, which a campaign pays for.
    "CODE_TYPE_COUPON",
    # A code that pays from a wallet.
    "CODE_TYPE_GIFT_CARD",
]


class CartBenefit(TypedDict, total=False):
    """CartBenefit is one benefit that an order should hold.
    """
    #: The benefit's name within the order, such as coupon:SPRING.
    benefit_key: str
    #: The budget that pays. Required unless wallet or code is set.
    #:
    #: A wallet's name is rejected here, so a name that a shopper types cannot spend someone's credit.
    budget: str
    #: The wallet that pays, such as store credit or a gift card, as an alternative to budget.
    wallet: str
    #: What the benefit is to have cost in the end: including what is already paid, and excluding what was refunded.
    #: It must be positive unless zero_cost is set. To go below what is paid, refund the difference.
    amount_minor: int
    #: Must match the budget's currency. Defaults to the currency of the request.
    currency: str
    #: If true, amount_minor is a maximum: the benefit takes as much of it as the budget and its limits allow. A new
    #: benefit is rejected if nothing is left.
    up_to: bool
    #: If true, the benefit costs nothing but counts as a use in limits. amount_minor must be 0.
    zero_cost: bool
    #: The pricing of the benefit by order line, without refunded lines. It applies once the revision is paid. If
    #: unset, an earlier quote is kept and scaled to the amount. You need a quote only to name funders, or to divide
    #: a discount yourself. If the request has a total alone, the quote can have only an id and funders.
    quote: Quote
    #: The coupon code or gift card to redeem, as in ReserveRequest. Send it with every revision that keeps the
    #: benefit; it counts as one use. A different code replaces the hold.
    code: str
    #: What the code must be. Any other is rejected like an unknown code. Required if code is set.
    code_type: CodeType
    #: The priced lines that the benefit pays for. They must have room for amount_minor, unless up_to is set: such
    #: benefits share what the others leave of their lines, in the order listed. By default, a discount pays for the
    #: goods, and a wallet for all that the discounts leave. It excludes a quote with lines.
    line_ids: List[str]


class PricedLine(TypedDict, total=False):
    """PricedLine is a priced line of a cart.
    """
    line_id: str
    #: The number of units, up to 1000000000. Defaults to 1.
    quantity: int
    #: The price of all units together, with tax and before the listed benefits. Required. A price of 0 makes the
    #: line free.
    price_minor: int
    #: Marks a charge for shipping. Discounts go to the goods first, and an order with only shipping left is
    #: refunded.
    shipping: bool
    #: Marks a gift card that is being bought. Its return takes the card back, and a case opens if a reversal leaves
    #: it unpaid.
    gift_card: bool
    #: The part of the price that is tax, for receipts. HoldCart sets it.
    tax_minor: int
    #: In the edit of a paid order, the paid lines whose units this line takes the place of. It inherits their
    #: discounts.
    #:
    #: Each paid line that loses units must be named by exactly one line.
    replaces: List[str]


class HoldOrderRequest(TypedDict, total=False):
    #: Your own id for the order.
    order_id: str
    #: The version of the cart, which must increase with each change. Required. The same revision again is a retry,
    #: and a lower revision is rejected with STALE_REVISION.
    revision: int
    #: All benefits of the cart. Any other benefit is removed, unless it is paid. A code may appear only once.
    #:
    #: As an exception, one gift card may pay for several benefits. Send an empty list when the customer removes the
    #: last benefit.
    benefits: List[CartBenefit]
    #: How long the holds last from now, up to each budget's max_lifetime. A hold is never shortened. Required
    #: unless there are no benefits.
    #:
    #: An expired hold returns within a second, or within a hundredth of its ttl if that is longer.
    ttl: Duration
    #: The currency of the benefits that name none.
    currency: str
    #: The attributes by which limits are counted, such as customer: c-17. If one that a hold's limits or code read
    #: changes, the hold is replaced by a new one and checked again. Other changes are only recorded.
    #:
    #: If a new revision names another customer, as when a guest logs in, a code's use counts for that customer,
    #: even if an earlier revision is then paid. Swapping two coupons under one limit counts only the difference.
    attributes: Dict[str, str]
    #: Confirms that the amounts exclude what was refunded. Without it, an amount that equals what a partly refunded
    #: benefit cost before its refunds is rejected with AMBIGUOUS_AMOUNT, unless the cart adds or raises another
    #: benefit and has no new quote for this one. The benefit then stays as it is.
    #:
    #: To let a benefit pay for the new goods of an exchange, set net and list the benefit's new total: a coupon of
    #: 8.50 keeps 6.00 for the old goods and pays 2.50 for the new goods. That counts no second use of its code.
    net: bool
    #: If positive, the most that the up_to benefits take together, in the order listed. One whose share is 0 is
    #: left out.
    up_to_total_minor: int
    #: The order's price in currency, with tax and shipping, before the listed benefits and without what was
    #: refunded. The response says what is due, and up_to benefits take at most what the other benefits and the
    #: payments leave. A total below those is rejected with TOTAL_TOO_LOW. Benefits in another currency do not count
    #: towards it.
    #:
    #: Required unless lines is set. A total alone becomes one line with the id "order", which no quote can divide.
    total_minor: int
    #: The goods and shipping, without what was returned. Their prices must add up to total_minor, which defaults to
    #: their sum. Coffer divides the benefits over the lines, so that a return can say who gets what. In an edit,
    #: Coffer adds the fees of earlier returns to the total.
    #:
    #: In an exchange, the price of a paid line that you omit pays for the new goods, and the response has a note.
    #: If nothing is due, commit with an amount of 0.
    lines: List[PricedLine]
    #: If positive, the up_to benefits pay all of the total, or leave at least this much due.
    minimum_charge_minor: int
    #: Marks a revision that HoldCart has made. Only a call that is resent after a restore may set it.
    from_cart: bool
    #: An id for tracing. It does not affect the result.
    correlation_id: str


class NearMiss(TypedDict):
    """NearMiss is an automatic discount that a cart would get with a little more. Its campaign is running, has the
    funds, and has no limits.
    """
    #: As in AppliedBenefit.
    label: str
    benefit_key: str
    #: What the selected goods lack. It is 0 if the cart only lacks a line for shipping, or for the gift.
    missing_minor: int
    #: The step that the cart would reach. A discount's own terms are its first tier.
    tier: NotRequired[DiscountTier]
    #: An English sentence for the shopper, such as "Add 8.00 USD for free shipping."
    message: str
    #: How many selected units the cart lacks.
    missing_units: int
    #: If the discount is a gift, the tags of the goods that it gives.
    gift_tags: List[str]


class CampaignRemark(TypedDict):
    """CampaignRemark says why a campaign has given a cart nothing, or why it could not pay what it would give.
    """
    #: Empty for a draft that replaces no campaign.
    campaign: str
    #: An English sentence for staff, such as "POST did not apply, because the cart has no shipping."
    message: str


class HoldCartResponse(TypedDict):
    order_id: str
    #: The version of the cart. Store the lines under it, and keep it with the payment. Revisions may skip numbers.
    #: PriceCart returns none.
    revision: int
    #: The amount to charge. If it is 0, commit the order with an amount of 0.
    due_minor: int
    currency: str
    #: The price of all lines with tax, before the benefits.
    total_minor: int
    #: The sum of the lines' discounts.
    discount_minor: int
    #: The sum of the lines' taxes.
    tax_minor: int
    #: The discounts, gift cards and store credit that the cart uses.
    applied: List[AppliedBenefit]
    #: The codes and discounts that were left out, each with a message to show to the shopper.
    refused: List[RefusedBenefit]
    #: The discount and tax of each line.
    lines: List[CartLinePrice]
    #: When the first hold ends. Unset if the cart holds nothing.
    expire_time: NotRequired[str]
    #: The request to resend to HoldOrder if Coffer is restored from a backup. It has the text of the codes, so
    #: neither show nor log it.
    hold: NotRequired[HoldOrderRequest]
    #: Set if the order belongs to this other region. Send the call there.
    region: str
    #: Up to five automatic discounts that the cart would get with a little more, nearest first. Only PriceCart
    #: lists them.
    near_misses: List[NearMiss]
    #: With what_if, a remark for each coupon, and each automatic campaign of the currency, that did not apply or
    #: cannot pay.
    remarks: List[CampaignRemark]


class BenefitState(TypedDict):
    """BenefitState is the state of one benefit of an order.
    """
    benefit_key: str
    #: The budget or wallet that pays.
    budget: str
    state: ReservationState
    currency: str
    #: The amount of the benefit. With up_to, it may be less than was requested.
    amount_minor: int
    held_minor: int
    committed_minor: int
    reversed_minor: int
    expire_time: NotRequired[str]
    #: The attempt, which Commit, Extend, Release and Reclaim of a reservation take. Refunds do not need it.
    attempt: int


#: OrderRefundState is the state of a refund of an order.
OrderRefundState = Literal[
    "ORDER_REFUND_STATE_UNSPECIFIED",
    # The benefits have returned their shares.
    "ORDER_REFUND_STATE_APPLIED",
    # The refund is stored, and is applied once it fits. Its note says why it waits.
    "ORDER_REFUND_STATE_WAITING",
    # The refund was taken back. That is final for its id.
    "ORDER_REFUND_STATE_UNDONE",
]


class RefundShare(TypedDict):
    """RefundShare is one benefit's part of a refund.
    """
    benefit_key: str
    #: The budget or wallet that paid.
    budget: str
    currency: str
    amount_minor: int


class RefundLine(TypedDict, total=False):
    line_id: str
    quantity: int


class OrderReturn(TypedDict):
    """OrderReturn says what a return or goodwill is worth.
    """
    #: The units that came back. Empty for goodwill.
    lines: List[RefundLine]
    #: Their price, or the amount of the goodwill.
    price_minor: int
    fee_minor: int
    #: What the return has added to Order.owed_minor: its price, less the fee, the benefits' shares and any
    #: shortfall of the order. It never changes. Pay out this amount, but no more than the order still owes.
    owed_minor: int
    #: The line that the goodwill is for, if it names one.
    goodwill_line_id: str
    #: The part of price_minor for which gift cards were taken back, or were void already.
    gift_cards_taken_minor: int
    #: What the customer had given for the units, in money and from wallets. Only GetOrder sets it.
    paid_minor: int


class OrderRefund(TypedDict):
    """OrderRefund is a refund made with RefundOrder, or a reversal made with ReversePayment.
    """
    refund_id: str
    state: OrderRefundState
    #: What each benefit returned, sorted by key. An undone refund still lists them.
    shares: List[RefundShare]
    #: The requested lines that no quote lists. They returned nothing.
    unmatched_line_ids: List[str]
    #: Why the refund or its undo has moved less than was asked, which benefits it has left out for lack of a quote,
    #: which shares cannot be spent, and which free goods a return has left alone in the order. Empty otherwise.
    note: str
    #: The payment that this refund returns in full, if the order did not need it: another one has paid for the same
    #: cart, or this one has bought nothing. Empty otherwise.
    spare_payment_id: str
    #: The payment that the request named, and the amount that it stated for it.
    payment_id: str
    payment_amount_minor: NotRequired[int]
    #: True if only the payment has gone back, so that the order's total stays.
    reversal: bool
    #: The other payments that stood when this refund of everything named one. The whole order is refunded, so
    #: refund them too.
    other_payment_ids: List[str]
    #: Set for a return or goodwill.
    returned: NotRequired[OrderReturn]
    #: True if this reversal has undone a mistaken collection.
    never_received: bool


class Order(TypedDict):
    """Order is the state of an order after a command on the whole order.
    """
    order_id: str
    #: The current revision, or 0. It is the last one that was accepted, unless the payment of an earlier one voided
    #: it.
    revision: int
    #: The benefits of that revision, sorted by key. What is held only for a payment in flight is not shown.
    benefits: List[BenefitState]
    #: True if the command had already taken effect. The response still shows the order's current state, so its
    #: benefits and verdict may differ from those of the first response. A commit of a known payment is replayed
    #: even if it raises the payment's amount.
    replayed: bool
    #: Why a payment did not spend all of its revision, which amounts of a HoldOrder were taken to include refunds,
    #: or which reservation shares the order's id. Empty otherwise.
    note: str
    #: The refund, in the response to RefundOrder or ReversePayment.
    refund: NotRequired[OrderRefund]
    #: The total of the revision, less later refunds, and its currency. Reservations need none.
    total_minor: NotRequired[int]
    currency: str
    #: The amount to charge: the total, less the benefits and the payments that stand. It is never negative, and
    #: expiry does not change it. Unset without total_minor, or if the amount of a payment or a refund is unknown.
    due_minor: NotRequired[int]
    #: True if the revision's holds have expired or returned. Hold a new revision before you charge the customer.
    holds_ended: bool
    #: Whether to ship. An unpaid edit does not change it.
    verdict: OrderVerdict
    #: The revision that the verdict is about, which may be older than revision. 0 if nothing is paid.
    verdict_revision: int
    #: How much is missing if the order is underpaid, or too much if it is overpaid. Otherwise 0.
    difference_minor: int
    #: Set if a hold or release has changed no benefit, because the order is in this other region. Send the call
    #: there.
    region: str
    #: What the customer is still owed for returns and goodwill.
    owed_minor: int
    #: What you have yet to collect, if a commit has named a date for that. It leaves the verdict SHIP.
    to_collect_minor: int
    #: That date. Unset if nothing is to collect.
    collect_by_time: NotRequired[str]
    #: What a person has given up collecting of such an order, if anything. The total is lower by that amount.
    written_off_minor: NotRequired[int]


class HoldOrderResponse(TypedDict):
    order: NotRequired[Order]


class CommitOrderResponse(TypedDict):
    #: The order. Its verdict says whether to ship, and verdict_revision says which cart.
    order: NotRequired[Order]


class ReleaseOrderResponse(TypedDict):
    order: NotRequired[Order]


class RefundOrderResponse(TypedDict):
    #: The order, with this refund in its refund field. Its owed_minor is what you still owe the customer for all
    #: returns.
    order: NotRequired[Order]


#: ReversalWallets says what becomes of gift cards and store credit when a payment goes back.
ReversalWallets = Literal[
    "REVERSAL_WALLETS_UNSPECIFIED",
    # They return, because the customer gets no goods, as after a cancelled authorization.
    "REVERSAL_WALLETS_RETURN",
    # They stay spent, because the customer may keep the goods, as after a chargeback.
    "REVERSAL_WALLETS_KEEP",
]


class ReversePaymentResponse(TypedDict):
    #: The order, with this reversal in its refund field.
    order: NotRequired[Order]


#: OrderStatus summarizes an order. An unpaid edit does not change the state of a paid order.
OrderStatus = Literal[
    "ORDER_STATUS_UNSPECIFIED",
    # The order is not paid, and all its benefits are held.
    "ORDER_STATUS_OPEN",
    # The order is not paid, and a hold has expired. A new revision takes it again.
    "ORDER_STATUS_EXPIRED",
    # The order was released, or its payment has failed.
    "ORDER_STATUS_RELEASED",
    "ORDER_STATUS_PAID",
    "ORDER_STATUS_PARTLY_REFUNDED",
    # Every benefit is refunded.
    "ORDER_STATUS_REFUNDED",
]


class OrderPayment(TypedDict):
    """OrderPayment is a successful payment of an order.
    """
    #: Empty for a commit without a payment id.
    payment_id: str
    #: The revision that it was made for.
    revision: int
    #: Its amount, and what is left of it after refunds and reversals. Unset if the amount is unknown.
    amount_minor: NotRequired[int]
    standing_minor: NotRequired[int]
    currency: str
    #: True if all of it has gone back.
    returned: bool
    #: If the imported statements have only a part of the payment, the rest. It may not be captured yet, so check
    #: that at your provider before you ask the customer for it.
    uncaptured_minor: int
    #: True if ReversePayment can undo it with never_received: it has followed the commit that bought the order's
    #: priced lines, nothing of it has gone back, and neither its provider nor a statement has confirmed it.
    collection: bool


class PricedLineShares(TypedDict):
    """PricedLineShares says who has paid for a line, and so gets what if all its units come back.
    """
    line: NotRequired[PricedLine]
    #: The shares by benefit key, each in its benefit's currency.
    shares_minor: Dict[str, int]
    #: The rest of the price.
    money_minor: int
    #: The price of these units and its tax before goodwill and write-offs, for receipts.
    listed_price_minor: int
    listed_tax_minor: int


class StoreCredit(TypedDict):
    """StoreCredit is a payout into a wallet.
    """
    wallet: str
    #: The idempotency key of the grant.
    grant: str
    #: The granted amount, less what was voided.
    #:
    #: A grant above what the order owes is rejected, and its wallet must be in the order's region. It needs the
    #: role and approvals of any grant, and reports count it as refunded. A void makes the order owe the amount
    #: again, and is impossible once the order is archived.
    amount_minor: int


class GetOrderResponse(TypedDict):
    order: NotRequired[Order]
    status: OrderStatus
    #: The latest revision that is paid, or 0.
    paid_revision: int
    #: The highest revision that was accepted, rejected, released or is in progress. The next one must be higher.
    last_revision: int
    #: The payments that have paid for the order.
    payment_ids: List[str]
    #: The refunds and reversals, oldest first.
    refunds: List[OrderRefund]
    #: True while a command or a payment is changing the order. The amounts may then show part of the change.
    changing: bool
    #: True if benefits were read from the archive. Once all are archived, revisions, payments and refunds are
    #: omitted.
    archived: bool
    #: The payments that have succeeded, oldest first, including those that have gone back or bought nothing.
    payments: List[OrderPayment]
    #: The priced lines of the paid revision, or else of the current one, less returns and goodwill.
    lines: List[PricedLineShares]
    #: What returns have kept as fees, which is part of the total.
    fees_minor: int
    #: The grants that have paid what the order owed.
    store_credits: List[StoreCredit]
    #: The shortfalls of priced lines that a person has accepted or written off. An accepted excess is negative.
    waived_minor: int


class PaidOrder(TypedDict):
    """PaidOrder is the current state of an order that has been paid. Reservations that were committed together may
    be listed too, without a verdict.
    """
    order_id: str
    #: The time of its first payment.
    pay_time: NotRequired[str]
    #: Empty for a guest, and after an erasure.
    customer: str
    verdict: OrderVerdict
    currency: str
    #: The price before discounts, and what is left of it after returns.
    sales_minor: int
    total_minor: int
    #: What campaigns have paid, and what gift cards and store credit have, less what has returned to them.
    discounts_minor: int
    wallets_minor: int
    #: What the customer is still owed for returns and goodwill.
    owed_minor: int
    #: What you have yet to collect.
    to_collect_minor: int
    #: What a person has given up collecting.
    written_off_minor: int
    #: The order's attribute email, if it has one.
    email: str
    #: What the goods that the customer has kept cost after discounts, without stated tax, shipping and bought gift
    #: cards. Unset if the order has no priced lines.
    goods_minor: NotRequired[int]


class ListOrdersResponse(TypedDict):
    orders: List[PaidOrder]
    #: Empty on the last page.
    next_page_token: str


class OrderToCollect(TypedDict):
    """OrderToCollect is an order whose money you have yet to collect.
    """
    order_id: str
    to_collect_minor: int
    currency: str
    #: Since when the order has had money to collect without a break.
    start_time: NotRequired[str]
    collect_by_time: NotRequired[str]
    #: True once that date has passed, and the order has a case.
    overdue: bool
    #: The order's attributes of these names, if it has them.
    customer: str
    email: str


class ListOrdersToCollectResponse(TypedDict):
    orders: List[OrderToCollect]
    #: Empty on the last page.
    next_page_token: str


class OwingOrder(TypedDict):
    """OwingOrder is an order that owes its customer money.
    """
    order_id: str
    owed_minor: int
    currency: str
    #: Since when the order has owed money without a break.
    start_time: NotRequired[str]
    #: True once the debt has outlasted facts.payout_deadline, and so has a case.
    overdue: bool
    #: The order's attributes of these names, if it has them.
    customer: str
    email: str


class ListOwingOrdersResponse(TypedDict):
    orders: List[OwingOrder]
    #: Empty on the last page.
    next_page_token: str


class ReserveResponse(TypedDict):
    outcome: NotRequired[Outcome]


class CommitResponse(TypedDict):
    outcome: NotRequired[Outcome]


class ExtendResponse(TypedDict):
    outcome: NotRequired[Outcome]


class ReleaseResponse(TypedDict):
    outcome: NotRequired[Outcome]


class ReclaimResponse(TypedDict):
    outcome: NotRequired[Outcome]


class ReverseResponse(TypedDict):
    outcome: NotRequired[Outcome]


class ReinstateResponse(TypedDict):
    outcome: NotRequired[Outcome]


#: Resolution is the final result of a command.
Resolution = Literal[
    "RESOLUTION_UNSPECIFIED",
    # The command took effect. The outcome field contains its result.
    "RESOLUTION_APPLIED",
    # The command was rejected. The rejection field contains the error.
    "RESOLUTION_REJECTED",
    # The command did not take effect and never will.
    "RESOLUTION_VOID",
]


class BenefitError(TypedDict):
    """BenefitError is the rejection of one benefit of an order.
    """
    benefit_key: str
    detail: NotRequired[ErrorDetail]


class ErrorDetail(TypedDict):
    """ErrorDetail describes why a call or command was rejected. It is attached to every Connect error as a detail,
    and included in each failed result of a batch.
    """
    #: A machine-readable reason code, such as INSUFFICIENT_BUDGET. Branch on this field, because several reasons
    #: share the same Connect code and HTTP status.
    reason: str
    #: A human-readable description. It does not repeat field, value or limit.
    message: str
    #: The suggested next step.
    next: str
    #: For an invalid request, field, value and limit contain the offending field, its value and the allowed values.
    #: Long values are truncated.
    field: str
    value: str
    limit: str
    #: The fields that differ from the original request with the same idempotency key.
    differing_fields: List[str]
    #: The current state of the reservation or budget, if it caused the rejection.
    state: str
    attempt: int
    requested_minor: int
    available_minor: int
    #: The suggested delay before a retry, in milliseconds, or 0 if there is none.
    retry_after_ms: int
    #: True if this is a replay of a recorded rejection.
    replayed: bool
    #: The outcome that already spent the hold, if that is why the command was rejected: for example, the commit
    #: that preceded a release.
    spent: NotRequired[Outcome]
    #: For LIMIT_REACHED, the limits that the command would exceed.
    limits: List[LimitUsage]
    #: The id of the pending (APPROVAL_REQUIRED) or rejected approval request.
    approval_id: str
    #: For WRONG_REGION, the base URL of the region that owns the order. The value field contains the region's name.
    address: str
    #: The currency of the amounts in this error, if there are any and it is known.
    currency: str
    #: The true reason for CODE_REFUSED, such as EXPIRED or USED_UP. It reveals which codes exist, so only CheckCode
    #: returns it, and not to the service role.
    code_reason: str
    #: For a command on a whole order, each benefit that was rejected. The reason and the amounts of this error are
    #: those of the first.
    benefits: List[BenefitError]
    #: The other region that has the order, wallet or code. With WRONG_REGION, send the call there. With another
    #: reason, the order belongs here, and cannot use what that region has.
    region: str
    #: For ORDER_PAID, the revision that is paid.
    paid_revision: int
    #: For OVERLOADED, true if more new work keeps arriving than the node can serve. Send less of it, because a
    #: retry only takes the place of another call. Otherwise the load is a burst, and a retry should succeed.
    flood: bool


class ResolveResponse(TypedDict):
    resolution: Resolution
    outcome: NotRequired[Outcome]
    rejection: NotRequired[ErrorDetail]


class FunderShare(TypedDict):
    funder_id: str
    weight: int
    paid_minor: int
    refunded_minor: int


class AllocationLine(TypedDict):
    line_id: str
    quantity: int
    #: The number of units refunded through refunds by line.
    refunded_quantity: int
    paid_minor: int
    refunded_minor: int
    #: The funders' shares. Has a single element if the quote names no funders.
    funders: List[FunderShare]


class AllocationRefundLine(TypedDict):
    line_id: str
    quantity: int
    amount_minor: int
    #: The amount per funder, in the same order as the line's funders.
    funder_amounts_minor: List[int]


class AllocationRefund(TypedDict):
    refund_id: str
    amount_minor: int
    undone: bool
    lines: List[AllocationRefundLine]


class Allocation(TypedDict):
    """Allocation breaks down the paid and refunded amounts of a quoted benefit by order line and funder.
    """
    quote_id: str
    rounding: Rounding
    #: The amount allocated to the lines: the reserved amount until the first refund, and the committed amount
    #: afterwards.
    total_minor: int
    lines: List[AllocationLine]
    #: All refunds, including undone ones, ordered by id.
    refunds: List[AllocationRefund]


class Reservation(TypedDict):
    """Reservation is the current state of one attempt to reserve a benefit.
    """
    order_id: str
    benefit_key: str
    attempt: int
    budget: str
    bucket: int
    currency: str
    state: ReservationState
    #: The amount requested by Reserve.
    amount_minor: int
    held_minor: int
    committed_minor: int
    reversed_minor: int
    create_time: NotRequired[str]
    expire_time: NotRequired[str]
    correlation_id: str
    receipts: List[Receipt]
    #: The paid and refunded amounts by line and funder. Set if the benefit has a quote.
    allocation: NotRequired[Allocation]
    #: True if the hold is past its expire_time and is about to be expired. A commit that arrives before then is
    #: still accepted.
    overdue: bool
    attributes: Dict[str, str]
    #: The id of the coupon code that the attempt redeems.
    code_id: str


class GetReservationResponse(TypedDict):
    #: All attempts, in ascending order.
    attempts: List[Reservation]


class ListReservationsResponse(TypedDict):
    #: The results for a budget, in their current state and without receipts. A page may be shorter than page_size
    #: even if more pages follow.
    reservations: List[Reservation]
    #: The results for a wallet.
    jobs: List[Job]
    #: Empty on the last page.
    next_page_token: str
    #: True while the index is being built after an upgrade. Older orders are missing until it is complete.
    incomplete: bool
    #: True if older orders have been archived and are not listed.
    archive_omitted: bool


class FindReservationsResponse(TypedDict):
    #: All attempts of the matching reservations, without receipts.
    reservations: List[Reservation]
    jobs: List[Job]
    #: Empty on the last page.
    next_page_token: str
    #: The orders and jobs that match only through rejected commands and never reserved the benefit in question, or
    #: through a payment or refund that could not be applied. Use ExplainOrder to see the reasons.
    refused_order_ids: List[str]
    #: True if the tenant has archived orders. They can be found only by order id or by the id of a registered
    #: payment.
    archive_omitted: bool
    #: Further orders that match although none of their benefits does, such as those without a benefit.
    order_ids: List[str]


class ReserveRequest(TypedDict, total=False):
    order_id: str
    benefit_key: str
    #: The attempt number for this benefit. Defaults to 1.
    attempt: int
    #: The budget that pays. Required unless wallet or code is set.
    budget: str
    #: The amount to hold. It must be positive unless zero_cost is set.
    amount_minor: int
    #: Must match the budget's currency.
    currency: str
    #: How long the hold lasts, up to the budget's max_lifetime.
    ttl: Duration
    #: The pricing of the benefit by order line. It is stored to allow refunds by line. A retry must send the same
    #: quote.
    quote: Quote
    #: The attributes by which limits are counted, such as customer: c-17. A retry must send the same attributes.
    attributes: Dict[str, str]
    #: If true, amount_minor is a maximum: the hold takes as much of it as the budget and its limits allow, and the
    #: outcome has the amount. It never overdraws a wallet, and is rejected if nothing is left. A quote is scaled to
    #: the amount.
    up_to: bool
    #: If true, the benefit costs nothing but counts as a use in limits. amount_minor must be 0.
    zero_cost: bool
    #: The wallet that pays, such as store credit or a gift card, as an alternative to budget. Refunds return to the
    #: grants that paid. Later commands may name the wallet in their budget field.
    wallet: str
    #: The coupon code or gift card to redeem, as the customer typed it. Case, spaces and dashes are ignored. The
    #: code's use is taken with the money, and returns with it on release, expiry or full refund. The code implies
    #: the budget; if a budget is given, a code of another one is refused. Send the attribute customer or address,
    #: so that guessing is limited.
    code: str
    #: What the code must be. Any other is rejected like an unknown code. Required unless budget or wallet is set.
    code_type: CodeType
    #: An id for tracing. It does not affect the result.
    correlation_id: str


class CommitRequest(TypedDict, total=False):
    order_id: str
    benefit_key: str
    #: The attempt number for this benefit. Defaults to 1.
    attempt: int
    #: Optional. Saves the server a lookup. Must match the reservation's budget.
    budget: str
    #: The amount to commit. Without it, the entire hold is committed. 0 is refused, unless the benefit has no cost.
    amount_minor: int
    #: If true, the remainder stays held for further commits, and amount_minor is required. Otherwise the remainder
    #: returns to the budget.
    partial: bool
    #: Distinguishes multiple commits of one reservation. Commits without an id share one idempotency key: the same
    #: values are a replay and commit nothing more, and different values are a conflict.
    payment_id: str
    #: The quote for the items actually bought. It replaces the reservation's quote for refunds by line. Its lines
    #: must add up to the total committed, including this commit. A quote is rejected after the first refund. A
    #: retry must send the same quote.
    quote: Quote
    #: If true, amount_minor is spent in addition on a benefit that is already committed, for an order that grew
    #: after it was paid. It counts no second use. The budget must be open, and it and its limits must cover the
    #: amount. payment_id is required.
    increase: bool
    #: An id for tracing. It does not affect the result.
    correlation_id: str


class ExtendRequest(TypedDict, total=False):
    order_id: str
    benefit_key: str
    #: The attempt number for this benefit. Defaults to 1.
    attempt: int
    #: Optional. Saves the server a lookup. Must match the reservation's budget.
    budget: str
    #: The new time to live, measured from now. A hold is never shortened.
    ttl: Duration
    #: Distinguishes multiple extensions. Extensions without an id share one idempotency key: the same ttl is a
    #: replay and extends nothing, and a different ttl is a conflict. For the hold of a charge, they are never a
    #: replay.
    operation_id: str
    #: An id for tracing. It does not affect the result.
    correlation_id: str


class ReleaseRequest(TypedDict, total=False):
    order_id: str
    benefit_key: str
    #: The attempt number for this benefit. Defaults to 1.
    attempt: int
    #: Optional. Saves the server a lookup. Must match the reservation's budget.
    budget: str
    operation_id: str
    #: An id for tracing. It does not affect the result.
    correlation_id: str


class ReclaimRequest(TypedDict, total=False):
    order_id: str
    benefit_key: str
    #: The attempt number for this benefit. Defaults to 1.
    attempt: int
    #: Optional. Saves the server a lookup. Must match the reservation's budget.
    budget: str
    #: Distinguishes multiple reclaims. For an order that is paid in parts, use the payment id. Reclaims without an
    #: id share one idempotency key.
    operation_id: str
    #: The amount to spend, up to the released or expired amount that has not been reclaimed yet. Without it, all of
    #: that is reclaimed. 0 is refused, unless the benefit has no cost.
    amount_minor: int
    #: An id for tracing. It does not affect the result.
    correlation_id: str


class ReverseRequest(TypedDict, total=False):
    order_id: str
    benefit_key: str
    #: The attempt number for this benefit. Defaults to 1.
    attempt: int
    #: Optional. Saves the server a lookup. Must match the reservation's budget.
    budget: str
    refund_id: str
    #: The amount to refund. Must be 0 if lines is set. For a benefit with a quote, the amount is divided over the
    #: unrefunded amounts of its lines.
    amount_minor: int
    #: The units of the quote's lines to refund, as an alternative to amount_minor. Each unit refunds the amount
    #: paid for it, up to the amount that earlier refunds by amount have left on its line.
    lines: List[RefundLine]
    #: If true, refunds a zero-cost benefit, which returns its use to the limits. amount_minor must be 0.
    zero_cost: bool
    #: An id for tracing. It does not affect the result.
    correlation_id: str


class ReinstateRequest(TypedDict, total=False):
    order_id: str
    benefit_key: str
    #: The attempt number for this benefit. Defaults to 1.
    attempt: int
    #: Optional. Saves the server a lookup. Must match the reservation's budget.
    budget: str
    #: The id of the refund to undo.
    refund_id: str
    #: An id for tracing. It does not affect the result.
    correlation_id: str


class ResolveRequest(TypedDict, total=False):
    order_id: str
    benefit_key: str
    #: The attempt number for this benefit. Defaults to 1.
    attempt: int
    #: Optional. Saves the server a lookup. Must match the reservation's budget.
    budget: str
    #: The operation of the command whose response was lost. Set id to the command's payment, refund or operation
    #: id, if it had one. For a refund of an order, REFUND and REVERSE are equivalent.
    operation: Operation
    id: str


class CommitOrderRequest(TypedDict, total=False):
    #: Your own id for the order.
    order_id: str
    #: The revision that the customer has paid for. Take it from the payment, because the cart may have changed
    #: since. Required for an order.
    #:
    #: Without paid, an older revision is rejected with STALE_REVISION, unless Coffer already knows this payment as
    #: an unfinished payment of that revision.
    #:
    #: If a later revision only adds to the paid revision, the addition stays held until it is paid or expires. If
    #: the later revision lowers or removes anything, the payment discards that revision. The campaign's late_commit
    #: policy then decides whether the payment may spend the money that the revision had released. With REJECT, an
    #: order from HoldOrder is then underpaid although no hold has expired.
    #:
    #: An order remembers its last eight revisions, and those of its known payments. A payment for an older or
    #: skipped revision spends nothing and opens a case. A payment for a revision that has yet to arrive waits, and
    #: opens a case after facts.deadline.
    revision: int
    #: Your provider's id for the payment, by which Coffer recognizes a repeat. Required for an order, unless
    #: amount_minor is 0.
    #:
    #: A payment buys one revision, so a repeated commit spends nothing that was added since. If you edit a paid
    #: order and its payment also covers the edit, call CommitOrder again with the edit's revision and with paid set
    #: to false.
    payment_id: str
    #: Only for orders from HoldOrder: new quotes by benefit key. The lines of each quote must add up to the
    #: benefit's amount.
    quotes: Dict[str, Quote]
    #: True if the customer has already paid. Coffer then records the payment even if it does not match the order.
    #:
    #: The call spends what is held for the revision, even an older revision. If a hold has expired, the campaign's
    #: late_commit policy decides whether the call may still spend that amount. If anything is missing, a case
    #: opens, and Order.note says why. The request must have no quotes.
    paid: bool
    #: The amount that your provider has charged. Required for an order.
    #:
    #: A higher amount for the same payment replaces the earlier amount. Without paid, less than is due is rejected
    #: with PAYMENT_TOO_LOW.
    amount_minor: int
    #: The currency of amount_minor. Defaults to the order's currency. Any other currency gives the verdict REVIEW.
    currency: str
    #: The payment provider whose statements must list the payment, if you import statements. It requires
    #: payment_id.
    #:
    #: Closing a statement opens a case for a payment that the channel lacks. A payment keeps the first channel that
    #: you name.
    channel: str
    #: The date by which you collect the rest, as with cash on delivery or an invoice. The order then ships without
    #: a payment. Send it with revision and with amount_minor 0, and without paid and payment_id. Commit each
    #: collection later, under its own payment_id.
    #:
    #: If the revision is paid already, the call only sets the date. The furthest date counts, and may be up to a
    #: year ahead. An edit needs its own date.
    collect_by_time: Timestamp
    #: If set, a new payment is rejected with ILLEGAL_STATE unless the order's due_minor is exactly this amount, so
    #: that two people cannot both enter the same collection. A repeat is not checked. Leave it out of a provider's
    #: report.
    expected_due_minor: int
    #: An id for tracing. It does not affect the result.
    correlation_id: str


class ReleaseOrderRequest(TypedDict, total=False):
    #: Your own id for the order.
    order_id: str
    #: The last revision that you have sent or received. Defaults to the order's current revision.
    #:
    #: An order that holds a higher revision is not released. A HoldOrder up to this revision is rejected even if it
    #: arrives later.
    revision: int
    #: An id for tracing. It does not affect the result.
    correlation_id: str


class RefundOrderRequest(TypedDict, total=False):
    #: Your own id for the order.
    order_id: str
    #: Your id for the return, or your provider's id for the payout. It must be unique within the order.
    #:
    #: The same id with other lines or amounts is an IDEMPOTENCY_CONFLICT.
    refund_id: str
    #: The units that have come back. The order's total falls by their price, each benefit gets its share back, and
    #: the order owes the rest to the customer.
    lines: List[RefundLine]
    #: Amounts to return to single benefits, by benefit key, such as to a gift card alone.
    #:
    #: They cannot be combined with lines, so send them under a refund id of their own. For a benefit that cost
    #: nothing, an amount of 0 makes the order no longer count toward its limits.
    amounts_minor: Dict[str, int]
    #: Returns the whole order, including shipping. It cannot be combined with lines, amounts_minor or payment_id.
    #:
    #: The call refunds all that is still spent, returns zero-cost uses and releases an unpaid edit. The order then
    #: owes the customer's money, so report the payout separately.
    #:
    #: While the whole order is refunded, its benefits stay refunded, even if you undo an earlier refund or report
    #: one late.
    everything: bool
    #: Takes back the refund with this refund_id, as after a mistaken return, a failed payout or a won dispute.
    #:
    #: Only the order and refund ids are read. If the undo arrives first, the refund never takes effect. Money that
    #: cannot be taken back opens a case; repeat the undo to collect that money.
    undo: bool
    #: For a payout, the payment that your provider has refunded.
    #:
    #: A refund that names a payment is not rejected for arriving early. It waits for the payment's commit, and
    #: opens a case if it still does not fit after facts.deadline.
    payment_id: str
    #: A new refund that sets this field is rejected with INVALID_ARGUMENT, unless it is the repair of a case. If a
    #: payment has gone back and gift cards are to stay spent, call ReversePayment.
    keep_wallets: bool
    #: For a payout, the amount that your provider has refunded. Give the payout a refund_id of its own, so that you
    #: can undo the payout alone.
    #:
    #: An amount above 0 requires payment_id, and no amount can be combined with everything. A payout leaves the
    #: order's total as it is. It first pays back an overpayment, and then what the order owes. A payout beyond what
    #: is owed, or before its return, leaves the order UNDERPAID.
    payment_amount_minor: int
    #: The part of the returned lines' price that you keep, such as a restocking fee.
    #:
    #: The fee comes from what the customer paid in money, and then from the shares of gift cards and store credit.
    #: It stays in the order's total.
    fee_minor: int
    #: An amount that you want to give back although no goods come back. The order then owes this amount.
    #:
    #: Goodwill lowers the order's total and the lines' money shares. It cannot be combined with lines,
    #: amounts_minor or everything. Goodwill for a gift_card line leaves the card valid, and opens a case.
    goodwill_minor: int
    #: The line that the goodwill is for. A later return of that line owes that much less.
    #:
    #: The goodwill cannot exceed what the customer has paid for the line in money. By default, all lines bear the
    #: goodwill in proportion.
    goodwill_line_id: str
    #: Why you make the refund or its undo.
    #:
    #: Only ExplainOrder and the console show the reason, and the erasure of the order's customer removes it. A
    #: repeat does not change it.
    reason: str
    #: An id for tracing. It does not affect the result.
    correlation_id: str
    #: The wallets of the gift cards that the returned gift_card lines have bought. The return takes their value
    #: back, and its undo restores it.
    #:
    #: The return is refused unless these cards cover the price of those lines, and still have that value. A card
    #: that was voided unspent counts as taken back, for one return. A card counts with the price of its sale, and
    #: is refused if that is more than the order has paid for it. A return that names a payment is never refused for
    #: its cards, and opens a case for the value that it could not take.
    gift_card_wallets: List[str]
    #: States that the returned gift_card lines have bought no cards but those in gift_card_wallets, as when an
    #: order is cancelled before its card is sold.
    gift_card_not_issued: bool
    #: Accepts the return although its gift cards are spent or unknown. It takes what the named cards have left, and
    #: what has expired of them. It is still refused while a cart holds a part that it needs.
    #:
    #: It requires a reason, and the role of a person: support, proposer or operator.
    gift_card_override: bool
    #: Marks a return or goodwill that a person enters, and that the shop may report later under its own id.
    #:
    #: The first later call that is not provisional, and has the same units or goodwill, is answered as a repeat of
    #: this one. Either id then undoes it. A case asks a person to check that no second unit has come back.
    #:
    #: While another refund of the order waits for approval, a new provisional one is rejected with
    #: APPROVAL_ILLEGAL_STATE.
    provisional: bool
    #: If set, a new refund is rejected with ILLEGAL_STATE unless the order owes exactly this amount, so that two
    #: people cannot both enter the same payout. A repeat is not checked.
    #:
    #: A return or goodwill with this field is also rejected while another refund waits for approval, as a
    #: provisional one is.
    expected_owed_minor: int


class ReversePaymentRequest(TypedDict, total=False):
    #: Your own id for the order.
    order_id: str
    #: The reversal's id within the order, such as that of the dispute. It must differ from the ids of the order's
    #: refunds.
    reversal_id: str
    #: The payment that has gone back. Required unless undo is set.
    payment_id: str
    #: The amount that has gone back. Defaults to the whole payment.
    #:
    #: A partial reversal returns no benefit until the parts add up to the whole payment. Together, reversals never
    #: count for more than the payment.
    amount_minor: int
    #: Whether gift cards and store credit return with the other benefits. Required unless undo or never_received is
    #: set.
    wallets: ReversalWallets
    #: Takes the reversal back, as when you win a dispute.
    #:
    #: Only the order and reversal ids are read. The undo is final for this id, and spends the benefits again only
    #: if the paid revision lacks them.
    undo: bool
    #: As in RefundOrder.
    reason: str
    #: An id for tracing. It does not affect the result.
    correlation_id: str
    #: Undoes a collection that was recorded by mistake. Unlike after a chargeback, its amount is to collect again,
    #: and no benefit moves. Omit amount_minor and wallets, and record the right collection under a new payment id.
    #:
    #: The call is rejected unless the payment has OrderPayment.collection set.
    never_received: bool


class ChargeRequest(TypedDict, total=False):
    #: A new id for this charge. Generate it on your server, because Coffer treats a repeated id as a retry.
    job_id: str
    #: The attempt number. Defaults to 1. A job is charged only once; use a new attempt only after the previous one
    #: was rejected, voided or abandoned.
    attempt: int
    #: The wallet that pays.
    wallet: str
    #: The cost. Required. It can be 0 only with delivered.
    amount_minor: int
    #: Must match the wallet's currency.
    currency: str
    #: The attributes by which limits are counted, such as customer: c-17. The "kind" attribute, such as kind: gpu,
    #: determines which grants may pay. A retry must send the same attributes.
    attributes: Dict[str, str]
    #: The model and its tokens, for statements and exports. The usage of the first request stands.
    usage: ModelUsage
    #: Set this if the work is done, so that it must be paid. The charge then passes limits and a freeze, may use
    #: the wallet's debt cap, and is not refunded for a failure.
    #:
    #: Beyond the cap it bills nothing, and opens a case. Once there is room, repeat it or call Reclaim.
    delivered: bool
    #: An id for tracing. It does not affect the result.
    correlation_id: str


class RefundRequest(TypedDict, total=False):
    #: The id of the charge.
    job_id: str
    #: The attempt number that the Hold or Charge had.
    attempt: int
    #: Optional. Saves the server a lookup. Must match the job's wallet.
    wallet: str
    #: The amount of a partial refund. It requires refund_id.
    amount_minor: int
    #: Identifies a partial refund of the job. Each id refunds once.
    refund_id: str
    #: An id for tracing. It does not affect the result.
    correlation_id: str


class CreditServiceReclaimRequest(TypedDict, total=False):
    job_id: str
    attempt: int
    #: Optional. Saves the server a lookup. Must match the job's wallet.
    wallet: str
    #: An id for tracing. It does not affect the result.
    correlation_id: str


class HoldRequest(TypedDict, total=False):
    #: A new id for this charge. Generate it on your server, because Coffer treats a repeated id as a retry.
    job_id: str
    #: The attempt number. Defaults to 1. Raise it to try the same job_id again after a rejection.
    attempt: int
    #: The wallet that pays.
    wallet: str
    #: The estimated cost.
    amount_minor: int
    #: Must match the wallet's currency.
    currency: str
    #: How long the hold lasts, up to the wallet's max_lifetime.
    ttl: Duration
    #: Labels by which you can sum or limit usage, such as model: large. The attribute "kind" determines which
    #: grants may pay. A retry must send the same attributes.
    attributes: Dict[str, str]
    #: An id for tracing. It does not affect the result.
    correlation_id: str


class SettleRequest(TypedDict, total=False):
    #: The id of the charge.
    job_id: str
    #: The attempt number that the Hold or Charge had.
    attempt: int
    #: Optional. Saves the server a lookup. Must match the job's wallet. A total may name a wallet that was merged
    #: into it.
    wallet: str
    #: The actual cost. Required. 0 releases the hold and records that the job was delivered at no cost. A total of
    #: 0 without tokens counts as no charge.
    amount_minor: int
    #: If true, the remainder stays held for further settlements. Requires operation_id. The charge then takes no
    #: total.
    partial: bool
    #: Distinguishes multiple settlements of one job. Settlements without an id share one idempotency key: the same
    #: values are a replay, and different values are a conflict.
    operation_id: str
    #: The model and its tokens, for statements and exports. With a stage, it replaces the usage of earlier totals,
    #: but a cost without tokens keeps theirs. Without a stage, the usage of the first request stands, and a job's
    #: tokens add up over its settlements, each of which counts for its own model.
    usage: ModelUsage
    #: If set, amount_minor and usage are the charge's totals so far. Totals may be repeated, and may arrive in any
    #: order. They exclude partial and operation_id.
    stage: ChargeStage
    #: With a stage and a wallet, lets the total open the charge if nothing was held. Must match the wallet's
    #: currency.
    currency: str
    #: The attributes of a charge that the total opens; see HoldRequest.attributes. An existing charge keeps its
    #: own.
    attributes: Dict[str, str]
    #: An id for tracing. It does not affect the result.
    correlation_id: str


class ReleaseHoldRequest(TypedDict, total=False):
    #: The id of the charge.
    job_id: str
    #: The attempt number that the Hold or Charge had.
    attempt: int
    #: Optional. Saves the server a lookup. Must match the job's wallet.
    wallet: str
    operation_id: str
    #: An id for tracing. It does not affect the result.
    correlation_id: str


class Command(TypedDict, total=False):
    reserve: ReserveRequest
    commit: CommitRequest
    extend: ExtendRequest
    release: ReleaseRequest
    reclaim: ReclaimRequest
    reverse: ReverseRequest
    reinstate: ReinstateRequest
    resolve: ResolveRequest
    hold_order: HoldOrderRequest
    commit_order: CommitOrderRequest
    release_order: ReleaseOrderRequest
    refund_order: RefundOrderRequest
    reverse_payment: ReversePaymentRequest
    #: This command and the following ones belong to CreditService.
    charge: ChargeRequest
    refund: RefundRequest
    reclaim_charge: CreditServiceReclaimRequest
    hold: HoldRequest
    settle: SettleRequest
    release_hold: ReleaseHoldRequest
    #: Set by GetCase in the repair of a whole order; pass it on unchanged. The repair is rejected with
    #: CASE_ILLEGAL_STATE once the order has changed.
    repair_version: int


class FundBudgetRequest(TypedDict, total=False):
    #: The campaign's name, such as SUMMER.
    budget: str
    #: The amount to add.
    amount_minor: int
    #: The campaign's currency, such as USD.
    currency: str
    #: Makes retries safe: requests with the same key move money only once.
    idempotency_key: str


class DefundBudgetRequest(TypedDict, total=False):
    budget: str
    amount_minor: int
    currency: str
    idempotency_key: str
    #: If true, the customer gets no money back for the wallet's credits, so their price is breakage instead of
    #: taken back. A later void of a whole grant reverses its breakage.
    forfeit: bool


class FreezeBudgetRequest(TypedDict, total=False):
    budget: str
    idempotency_key: str


class UnfreezeBudgetRequest(TypedDict, total=False):
    budget: str
    idempotency_key: str


class CloseBudgetRequest(TypedDict, total=False):
    budget: str
    idempotency_key: str


class ReshardBudgetRequest(TypedDict, total=False):
    budget: str
    #: The new number of buckets, 1 to 256. Must differ from the current number.
    buckets: int
    idempotency_key: str


class UpdateBudgetRequest(TypedDict, total=False):
    budget: str
    idempotency_key: str
    #: If nonzero, the update is rejected unless this is the current version.
    version: int
    #: Unset policy fields are left unchanged. over_commit is replaced as a whole. To send refunds to the budget's
    #: unallocated bucket, set reversal_sink to the budget's own name.
    policy: BudgetPolicy
    display_name: str
    #: Set start_time or end_time to 1970-01-01T00:00:00Z to remove that bound.
    start_time: Timestamp
    end_time: Timestamp
    #: If set, replaces both alerts.
    alerts: BudgetAlerts
    #: If set, replaces the whole list of limits that apply to the budget.
    limits: BudgetLimits
    #: If set, replaces the whole discount in this region. An empty one removes it. A code with its own payload
    #: keeps that payload. Approval rules for LIMIT also apply.
    discount: Discount


class GrantRequest(TypedDict, total=False):
    #: The wallet's name.
    wallet: str
    #: The credits to add.
    amount_minor: int
    #: Must match the wallet's currency.
    currency: str
    #: Makes retries safe: requests with the same key grant credits only once.
    idempotency_key: str
    #: How long the credits remain spendable, up to ten years. If unset or 0, they never expire.
    expires_in: Duration
    #: Grants with lower values are spent first.
    priority: int
    #: Restricts the grant to jobs whose "kind" attribute is one of these values (up to 4). If empty, the grant pays
    #: for any job.
    kinds: List[str]
    #: When the credits join the balance. Defaults to now. If it is set, expires_in counts from it.
    start_time: Timestamp
    #: When the credits expire. It must be in the future, and excludes expires_in.
    expire_time: Timestamp
    #: Marks credits that the customer has not paid for, such as goodwill. Reports count all others as bought.
    free: bool
    #: Publishes the note grant.expiring this long before the credits expire, if any are unspent. It requires an
    #: expiry.
    notice: Duration
    #: The order whose returns you pay out as store credit with this grant.
    #:
    #: More than the order owes is rejected with REFUND_EXCEEDS_PAID. What VoidGrant takes back is owed again. The
    #: field cannot be combined with free or start_time.
    order_id: str
    #: What the customer has paid for these credits, without tax. You earn the price as the credits are spent.
    #:
    #: The price does not change which credits pay first. Without a price, credits in a currency count at face
    #: value. A price cannot be combined with free or order_id.
    price_minor: int
    #: The ISO 4217 code of the price, which is the same for all grants of a wallet. Defaults to currency.
    price_currency: str
    #: The grants of this wallet that a renewal ends, such as that of the last period. It excludes a future
    #: start_time.
    #:
    #: A grant that is unknown, has ended, is void, belongs to a plan or never expires is skipped, with a warning.
    replaces: List[str]
    #: The most unspent credits of the replaced grants that carry over. They take the terms of this grant, keep
    #: their price, and are spent first.
    carry_up_to_minor: int
    #: If true, the grant bills the wallet's debt. At its start, it grants the debt less the held credits, up to
    #: amount_minor, and sells that share of its price. It requires a price, and has no terms but start_time.
    overage: bool
    #: The campaign that pays for the credits, as for cashback or a referral. To take them back, refund the
    #: response's order.
    #:
    #: It requires the role service, and excludes free, a price, start_time, order_id, replaces, overage and custom
    #: units. After a rejection such as INSUFFICIENT_BUDGET, the same idempotency key can be tried again.
    campaign: str
    #: The attributes by which the campaign's limits are counted, such as customer: c-17. They require campaign.
    attributes: Dict[str, str]


class VoidGrantRequest(TypedDict, total=False):
    wallet: str
    #: Makes retries safe: requests with the same key take effect only once.
    idempotency_key: str
    #: The idempotency key of the request that created the grant, or WalletPlan.grant.
    grant: str
    #: If true, only the unspent credits are removed. The grant must have an expiry, a start, a priority or kinds.
    keep_spent: bool
    #: If set, takes back only this much of the unspent credits, and the grant stays valid. It must be positive.
    amount_minor: int
    #: Lets amount_minor reach all that a whole void would take, in any wallet: unspent credits first, then expired
    #: credits, then forfeited credits, and then spent credits, which become debt. It excludes keep_spent, but
    #: reaches what a void with keep_spent has left.
    into_debt: bool
    #: Makes amount_minor a maximum, so the call takes what is left of the grant, which may be nothing. It requires
    #: into_debt or forgive.
    up_to: bool
    #: If true, the void reaches what into_debt does and takes back that price, but the customer owes nothing for
    #: the credits that are spent or held. Set it for a refund. It excludes keep_spent and into_debt.
    forgive: bool
    #: How much of the grant shall be gone in all, from 1 to its amount. The call takes this total less what earlier
    #: voids have taken, which may be nothing. It excludes amount_minor, and acts as into_debt unless forgive is
    #: set.
    total_minor: int
    #: Your reference, such as the id of a refund. Exports show it. It does not affect the result.
    correlation_id: str


class UpdateGrantRequest(TypedDict, total=False):
    wallet: str
    #: Makes retries safe: requests with the same key take effect only once.
    idempotency_key: str
    #: The idempotency key of the request that created the grant.
    grant: str
    #: The new expiry, in the future. Set either this field or never_expires.
    expire_time: Timestamp
    never_expires: bool


class SetPlanRequest(TypedDict, total=False):
    """SetPlanRequest creates a plan, or changes it from its next period on. The terms that it leaves out stay as
    they are.
    """
    wallet: str
    #: Makes retries safe: requests with the same key take effect only once.
    idempotency_key: str
    #: The plan's name, unique within the wallet.
    plan: str
    #: The credits granted each period.
    amount_minor: int
    currency: str
    #: Required for a new plan.
    period: PlanPeriod
    #: The start of one period. All periods start at its local time of day, and on its day, or the last day of a
    #: shorter month. A new plan with an anchor in the future starts then. Defaults to the plan's current anchor, or
    #: to now. If the period becomes longer and the anchor stays, the first longer period becomes the anchor. If a
    #: change leaves less than a tenth of a period before the next boundary, that time joins the next period.
    anchor_time: Timestamp
    #: The IANA time zone of the periods, such as Asia/Seoul. A new plan defaults to UTC.
    time_zone: str
    #: The most unspent credits that pass from one period to the next. The rest expire.
    rollover_cap_minor: int
    #: See GrantRequest.priority.
    priority: int
    #: See GrantRequest.kinds.
    kinds: List[str]
    #: No period starts at or after this time. A new plan runs until EndPlan. An end that has passed does not stay,
    #: so setting an ended plan resumes it.
    end_time: Timestamp
    #: If true, an existing plan's current credits roll over or expire now, and the new amount is granted now.
    immediate: bool
    #: See GrantRequest.free. If true, the plan loses its price.
    free: bool
    #: The price of each period; see GrantRequest.price_minor.
    price_minor: int
    price_currency: str
    #: If true, the plan loses its kinds, and pays for any charge.
    all_kinds: bool
    #: If true, the plan loses its end.
    never_ends: bool


class EndPlanRequest(TypedDict, total=False):
    wallet: str
    #: Makes retries safe: requests with the same key take effect only once.
    idempotency_key: str
    plan: str


class UpdateWalletRequest(TypedDict, total=False):
    """UpdateWalletRequest leaves unset fields unchanged. WalletPolicy describes the fields.
    """
    wallet: str
    #: Makes retries safe: requests with the same key take effect only once.
    idempotency_key: str
    overdraft_minor: int
    debt_cap_minor: int
    #: Replaced as a whole.
    over_commit: OverCommit
    late_settle: LateCommit
    max_lifetime: Duration
    refund_grace: Duration
    #: Replaces the whole list of limits.
    limits: BudgetLimits
    alert_below_minor: int
    settle_into_debt: bool
    #: If true, the wallet has the default debt cap again. It excludes debt_cap_minor.
    clear_debt_cap: bool
    #: Replaces the further thresholds. An empty list removes them.
    more_alerts: WalletAlerts
    #: If set, the update is rejected with BUDGET_CHANGED unless the wallet has this version, which GetBudget
    #: returns. A repeat is not checked.
    expected_version: int


class MergeWalletsRequest(TypedDict, total=False):
    #: The wallet to close. It must be open, and have no debt, running plan or scheduled grant.
    wallet: str
    #: Makes retries safe: requests with the same key take effect only once.
    idempotency_key: str
    #: An open wallet of the same currency. Its policy and limits apply from now on.
    into: str


class ExtendGiftCardRequest(TypedDict, total=False):
    #: The card's wallet.
    wallet: str
    #: Makes retries safe: requests with the same key take effect only once.
    idempotency_key: str
    #: The new end, in the future. Set either this field or never_expires.
    expire_time: Timestamp
    never_expires: bool


class TransferCreditsRequest(TypedDict, total=False):
    #: The wallet that gives. It must be open and have no debt.
    wallet: str
    #: Makes retries safe: requests with the same key take effect only once.
    idempotency_key: str
    #: An open wallet of the same currency.
    into: str
    amount_minor: int
    currency: str
    #: If set, the credits come only from this grant. Otherwise they are taken in spending order, whatever their
    #: kinds.
    grant: str


class UndoVoidRequest(TypedDict, total=False):
    wallet: str
    #: Makes retries safe: requests with the same key take effect only once.
    idempotency_key: str
    #: The grant that was voided; see VoidGrantRequest.grant.
    grant: str
    #: If set, gives back this much of what partial voids have taken. It must be positive. Without it, the grant
    #: must be void as a whole, and its partial voids stand. A void with total_minor is partial, even for the whole
    #: amount.
    amount_minor: int
    #: Makes amount_minor a maximum, so the call gives back what partial voids still have, which may be nothing.
    up_to: bool
    #: Set into_debt or forgive as in the void. If one void of the grant has caused a debt and another has forgiven
    #: credits, the call is rejected without either.
    into_debt: bool
    #: See into_debt.
    forgive: bool
    #: Your reference, such as the id of a refund. Exports show it. It does not affect the result.
    correlation_id: str


class CommandError(TypedDict):
    #: The Connect code that the command would have failed with as a single call, such as "failed_precondition".
    code: str
    detail: NotRequired[ErrorDetail]


class CommandResult(TypedDict):
    outcome: NotRequired[Outcome]
    resolution: NotRequired[ResolveResponse]
    error: NotRequired[CommandError]
    #: The result of a command on a whole order, other than a repair.
    order: NotRequired[Order]
    #: The order after a command with repair_version. Its result is the outcome for the benefit of its case, or else
    #: for the first benefit that it has moved. Without such a benefit, the outcome has only order_id and replayed.
    repaired_order: NotRequired[Order]


class LimitChange(TypedDict):
    """LimitChange is a limit's remaining allowance before and after a command, in the period to which the order or
    job belongs.
    """
    before: NotRequired[LimitUsage]
    after: NotRequired[LimitUsage]


class WalletChange(TypedDict):
    """WalletChange is a wallet before and after a command.
    """
    #: Unset if the command creates the wallet.
    before: NotRequired[Wallet]
    after: NotRequired[Wallet]


class PreviewResponse(TypedDict):
    #: The result that the command would have. Unset for a budget command that would succeed.
    result: NotRequired[CommandResult]
    #: The affected budget or wallet before and after the command. Unset if there is none.
    before: NotRequired[Budget]
    after: NotRequired[Budget]
    #: The limits whose usage the command would change.
    limits: List[LimitChange]
    #: The events that the command would produce, excluding internal events. They have no ids.
    events: List[Event]
    #: How many approvals the command would wait for if the caller sent it.
    approvals_required: int
    #: Every wallet that the command would change, sorted by name.
    wallets: List[WalletChange]


class HoldCartRequest(TypedDict, total=False):
    """HoldCartRequest is a cart, for PriceCart and HoldCart.
    """
    #: Your own id for the order. Keep it while the cart changes. HoldCart requires it.
    order_id: str
    #: The currency of all amounts, such as BRL.
    currency: str
    #: The goods and shipping.
    lines: List[CartLine]
    #: Coupon codes and gift cards, as the shopper typed them. A repeated code counts once. Every coupon that
    #: combines applies, and so does the other one that lowers the total most. Gift cards pay in the order listed.
    codes: List[str]
    #: The customer, who must have logged in. Leave it empty for a guest.
    customer: str
    #: The shopper's IP address. Wrong codes are counted by customer and by address. A port is ignored, and IPv6
    #: counts by /64. Carts that have neither field share one count, beyond which their unique codes and gift cards
    #: are refused.
    address: str
    #: If true, the customer's store credit pays what the gift cards leave. That is the wallet which GetWallet finds
    #: under the customer's id, unless it is a gift card whose code does not name this customer. It has no effect
    #: for a guest.
    use_wallet: bool
    #: The shop's own discounts, which need no code. They apply before all others.
    discounts: List[CartDiscount]
    #: The least that your payment provider can charge. Gift cards and store credit pay everything, or leave this
    #: much.
    minimum_charge_minor: int
    #: How long the holds last from now. A call never shortens a hold.
    #:
    #: Without it, they last 14 to 15 minutes: a hold is renewed only if that gains a minute, so that most reloads
    #: of a cart write nothing.
    ttl: Duration
    #: Further values by which to find or limit orders, such as a guest's email. HoldOrder has the details.
    attributes: Dict[str, str]
    #: Whether the cart gets the discounts of automatic campaigns. Defaults to true. State false to record a payment
    #: of the full price.
    automatic: bool
    #: What you know about the cart or its customer, such as first-order. A campaign can require these tags. They
    #: are not stored.
    tags: List[str]
    #: An id for tracing. It does not affect the result, and is stored only if the call changes or renews a hold.
    correlation_id: str
    #: Makes PriceCart price each line as a cart of its own, as for a list of products. HoldCart rejects it.
    #:
    #: Amounts off the order, gifts, free shipping and near misses are left out. It cannot be combined with
    #: order_id, codes, use_wallet or discounts.
    each_line: bool
    #: Makes PriceCart try the cart at another time or with a draft, and explain each automatic campaign. HoldCart
    #: rejects it.
    #:
    #: It is for operators, approvers and marketing, and the last two roles must send it. It ignores funds, limits
    #: and freezes, and cannot be combined with order_id, customer, use_wallet or each_line. A coupon counts as
    #: unused, and as the shopper's own. The code of a gift card is INVALID.
    what_if: WhatIf


class CartResult(TypedDict):
    """CartResult is what PriceCart or HoldCart would have returned as a single call.
    """
    cart: NotRequired[HoldCartResponse]
    error: NotRequired[CommandError]


class ExecuteResponse(TypedDict):
    #: One result for each command, in order.
    results: List[CommandResult]
    #: One result for each cart, in order.
    cart_results: List[CartResult]


class AttributeColumn(TypedDict, total=False):
    #: One value per row. A row with an empty value does not have the attribute.
    values: List[str]


#: RowStatus is the result of one row of ExecuteBulk.
RowStatus = Literal[
    "ROW_STATUS_UNSPECIFIED",
    # The command took effect.
    "ROW_STATUS_APPLIED",
    # The command had already taken effect, and nothing was written.
    "ROW_STATUS_REPLAYED",
    # The reserve was skipped under the SKIP_BENEFIT policy because the store was unavailable. Nothing was reserved.
    "ROW_STATUS_SKIPPED",
    # The command failed. Its entry in errors has the reason, which may call for a retry.
    "ROW_STATUS_REJECTED",
]


class RowError(TypedDict):
    #: The index of the row, from 0.
    row: int
    error: NotRequired[CommandError]


class ExecuteBulkResponse(TypedDict):
    #: One status per row.
    statuses: List[RowStatus]
    #: The amount that each row moved, or 0 if it was skipped or rejected.
    amounts_minor: List[int]
    #: The errors of the rejected rows, in row order.
    errors: List[RowError]


#: ApprovalOperation is a kind of command that can require approval.
ApprovalOperation = Literal[
    "APPROVAL_OPERATION_UNSPECIFIED",
    # Refund a benefit of an order.
    "APPROVAL_OPERATION_REFUND",
    # Spend a benefit of an order after its hold was released or expired.
    "APPROVAL_OPERATION_RECLAIM",
    "APPROVAL_OPERATION_JOB_REFUND",
    # Add funds to a budget or wallet.
    "APPROVAL_OPERATION_FUND",
    "APPROVAL_OPERATION_DEFUND",
    "APPROVAL_OPERATION_UPDATE",
    "APPROVAL_OPERATION_RESHARD",
    "APPROVAL_OPERATION_UNFREEZE",
    "APPROVAL_OPERATION_CLOSE",
    # Acknowledge an inconsistency in a budget's ledger.
    "APPROVAL_OPERATION_ACKNOWLEDGE",
    # Undo a refund of an order, which spends the amount again.
    "APPROVAL_OPERATION_UNDO_REFUND",
    # Create, update or delete a limit.
    "APPROVAL_OPERATION_LIMIT",
    # Change or delete the configuration of a payment channel.
    "APPROVAL_OPERATION_CHANNEL",
    # Record the outcome of a payment manually.
    "APPROVAL_OPERATION_SETTLE_PAYMENT",
    # Rules cannot apply to COMMIT, RELEASE or JOB_RECLAIM. They require approval only when the caller is restricted
    # to proposing commands.
    "APPROVAL_OPERATION_COMMIT",
    "APPROVAL_OPERATION_RELEASE",
    # Reclaim the charge for a job whose work was delivered.
    "APPROVAL_OPERATION_JOB_RECLAIM",
    # Void a grant. The rules for DEFUND also apply, to the amount removed.
    "APPROVAL_OPERATION_VOID_GRANT",
    # Change a grant's expiry. The rules for FUND also apply, to its credits, including those that can return.
    "APPROVAL_OPERATION_UPDATE_GRANT",
    # Create or change a plan. The rules for FUND also apply, to what it adds over ten years.
    "APPROVAL_OPERATION_SET_PLAN",
    # Create a wallet that may go into debt. Only the rules for FUND apply.
    "APPROVAL_OPERATION_CREATE_WALLET",
    # Move credits to another wallet. The rules for DEFUND and for FUND also apply.
    "APPROVAL_OPERATION_TRANSFER_CREDITS",
    # Undo the void of a grant. The rules for FUND also apply, to what it gives back.
    "APPROVAL_OPERATION_UNDO_VOID",
]


class ApprovalRule(TypedDict, total=False):
    operation: ApprovalOperation
    #: The largest amount that does not require approval. All refunds of one benefit are added together.
    above_minor: int
    #: The currency that the rule applies to. Empty matches all currencies.
    currency: str
    #: The number of approvers required. Defaults to 1.
    people: int
    #: How long a request and its approvals remain valid. Defaults to 3 days.
    valid: Duration
    #: The roles that may approve: "approver", "operator". Defaults to both.
    roles: List[str]
    #: For FUND in one currency: the most that one person may create without approval within 24 hours, over all
    #: budgets and wallets. 0 means no cap.
    daily_cap_minor: int
    #: For FUND in one currency: a command that creates more is rejected, and cannot be approved. 0 means no
    #: ceiling.
    ceiling_minor: int


class ApprovalPolicy(TypedDict, total=False):
    rules: List[ApprovalRule]
    #: Increases with every change.
    version: int


class GetApprovalPolicyResponse(TypedDict):
    policy: NotRequired[ApprovalPolicy]


class SetApprovalPolicyResponse(TypedDict):
    policy: NotRequired[ApprovalPolicy]


ApprovalState = Literal[
    "APPROVAL_STATE_UNSPECIFIED",
    # The request is waiting for approvals.
    "APPROVAL_STATE_OPEN",
    # The request has enough approvals, but the command has not taken effect yet. Approve it again or resend the
    # command.
    "APPROVAL_STATE_APPROVED",
    # The command has taken effect.
    "APPROVAL_STATE_DONE",
    "APPROVAL_STATE_REJECTED",
    # The request expired. Resending the command requests approval again.
    "APPROVAL_STATE_EXPIRED",
]


class ApprovalValue(TypedDict):
    field: str
    value: str


ApprovalAct = Literal[
    "APPROVAL_ACT_UNSPECIFIED",
    "APPROVAL_ACT_ASKED",
    # The request or its target changed, which voids earlier approvals.
    "APPROVAL_ACT_CHANGED",
    "APPROVAL_ACT_APPROVED",
    "APPROVAL_ACT_REJECTED",
    "APPROVAL_ACT_DONE",
]


class ApprovalEvent(TypedDict):
    time: NotRequired[str]
    act: ApprovalAct
    #: The user who acted. Empty if there is no known user, for example when a payment channel reports a refund or
    #: when approvals execute the command.
    person: str
    #: The amount of the request at the time of the event.
    amount_minor: int
    reason: str


class Approval(TypedDict):
    """Approval is a request for other users to approve a command.
    """
    approval_id: str
    #: Increases with every change. Pass the reviewed version to Approve.
    version: int
    state: ApprovalState
    #: The requested operation. Unspecified for a policy change, which sets policy instead.
    operation: ApprovalOperation
    order_id: str
    benefit_key: str
    attempt: int
    budget: str
    #: The command's refund id, operation id or idempotency key. For limits, channels and payments, the limit name,
    #: channel name or payment id.
    id: str
    #: The amount that the command moves.
    amount_minor: int
    currency: str
    #: The command's remaining parameters. For a limit or channel, the new settings, or empty if it is being
    #: deleted.
    values: List[ApprovalValue]
    policy: NotRequired[ApprovalPolicy]
    #: The users who created or changed the request. They cannot approve it.
    proposers: List[str]
    #: The total number of approvers required. The approvers field lists the users who have approved the request in
    #: its current form.
    people: int
    approvers: List[str]
    expire_time: NotRequired[str]
    story: List[ApprovalEvent]
    #: The amount that is compared with the rule's threshold. For refunds and reclaims, it includes earlier ones of
    #: the same benefit.
    total_minor: int
    #: For a request about a campaign or a code, the offer as an English sentence, as it is now. Empty if there is
    #: none.
    offer: str
    #: The offer once the request is approved. Empty unless the request changes it.
    new_offer: str


class ListApprovalsResponse(TypedDict):
    approvals: List[Approval]
    #: Empty on the last page.
    next_page_token: str


class GetApprovalResponse(TypedDict):
    approval: NotRequired[Approval]
    #: True if the request's rule does not let the caller approve it, for example because the caller has proposed
    #: it.
    approve_denied: bool
    #: True if the rule does not let the caller reject it.
    reject_denied: bool
    #: True if the caller has proposed the request, and must withdraw it with Reject in order to ask for the same
    #: again.
    blocks_caller: bool
    #: For goodwill that the console has asked for, the customer whose wallet would get it.
    customer: str


class ApproveResponse(TypedDict):
    approval: NotRequired[Approval]
    #: The result, once the command has taken effect. Commands on an order or job set outcome; commands on a budget
    #: set budget.
    outcome: NotRequired[Outcome]
    budget: NotRequired[Budget]
    #: True if the command had already taken effect with the listed approvals.
    replayed: bool
    #: Set if the change applies to other regions too.
    regions: NotRequired[RegionConfirmations]
    #: The result of a RefundOrder.
    order: NotRequired[Order]


class RejectResponse(TypedDict):
    approval: NotRequired[Approval]


FactKind = Literal[
    "FACT_KIND_UNSPECIFIED",
    # Spends the revision that the payment bought. It requires revision, amount_minor and reference_id. Released and
    # expired holds follow the budget's late_commit policy.
    "FACT_KIND_PAYMENT_SUCCEEDED",
    # The payment has failed for good. Releases the holds of its revision, unless another payment may still buy it.
    # A later revision stays held.
    "FACT_KIND_PAYMENT_FAILED",
    # Releases the order as ReleaseOrder does, once no registered payment may still need its holds. If the order is
    # paid, the fact stays pending until the order is refunded.
    "FACT_KIND_ORDER_CANCELLED",
    # Records that amount_minor of payment_id has gone back, as a payout does. reference_id is the refund's id.
    # Report returned goods with RefundOrder.
    "FACT_KIND_REFUND_SUCCEEDED",
    # Undoes the refund or reversal identified by reference_id, and waits for it if it has not arrived yet.
    "FACT_KIND_REFUND_CANCELLED",
    # Marks a job as delivered, and reclaims its refunded charge or released hold. While credits are held, the fact
    # waits for the settlement.
    "FACT_KIND_JOB_SUCCEEDED",
    # Refunds a job's charge or releases its hold. It has no effect once the job is delivered.
    "FACT_KIND_JOB_FAILED",
    # Declares that no further payment will follow, and releases the unpaid edit of a paid order. If the order is
    # unpaid, the fact waits for a payment or for the holds to end.
    "FACT_KIND_ORDER_COMPLETED",
    # The payment was refused, and the customer may try again under the same id. The holds last until they expire.
    # It has no effect once the payment has succeeded.
    "FACT_KIND_PAYMENT_DECLINED",
    # A payment has gone back, as in ReversePayment. reference_id is the reversal's id, and payment_id and wallets
    # are required. REFUND_CANCELLED undoes it.
    "FACT_KIND_PAYMENT_REVERSED",
    # An order is underpaid, overpaid or unclear. Only the server reports this. ResolveFact accepts the difference.
    "FACT_KIND_ORDER_UNBALANCED",
    # An order owes its customer money. Only Coffer reports it. Resolving it records that the debt was settled
    # otherwise.
    "FACT_KIND_ORDER_OWES",
    # An order has money to collect by a date. Only Coffer reports it. Resolving it writes that money off.
    "FACT_KIND_ORDER_TO_COLLECT",
]


class FactLine(TypedDict, total=False):
    """A benefit that a fact or a registered refund has listed before release 0.11.0.
    """
    benefit_key: str
    attempt: int
    amount_minor: int


class NewFact(TypedDict, total=False):
    #: The reporting system. Together, source and event_id identify the fact.
    source: str
    event_id: str
    kind: FactKind
    #: The order id or job id.
    order_id: str
    #: The payment id or refund id.
    reference_id: str
    #: For a job, the attempt number, which defaults to 1.
    attempt: int
    #: Must be empty, except in the duplicate of a stored fact that has lines.
    lines: List[FactLine]
    #: The currency of amount_minor, or of the charge.
    currency: str
    #: For the success, failure or decline of a payment, the revision of the order that it is for. A success
    #: requires it. Otherwise 0 means the one that was current when the server first heard of the payment. The fact
    #: waits for a revision that has not arrived yet.
    revision: int
    #: The amount of a payment that has succeeded, or what a refund or a reversal gives back of payment_id. A
    #: success with an amount requires reference_id.
    amount_minor: int
    #: The payment that a refund or a reversal gives back.
    payment_id: str
    #: For a reversal, whether gift cards and store credit return.
    wallets: ReversalWallets
    #: An id for tracing. It does not affect the result.
    correlation_id: str


FactState = Literal[
    "FACT_STATE_UNSPECIFIED",
    # The fact is stored but not yet applied to the ledger.
    "FACT_STATE_PENDING",
    "FACT_STATE_APPLIED",
    # The fact cannot be applied and needs manual review. It is still applied automatically if its precondition is
    # met later.
    "FACT_STATE_EXCEPTION",
    # An operator resolved the exception.
    "FACT_STATE_RESOLVED",
]


class FactEffect(TypedDict):
    operation: Operation
    #: If replayed is set, the command had already taken effect at the outcome's time, and the fact moved no money.
    outcome: NotRequired[Outcome]


class Fact(TypedDict):
    fact: NotRequired[NewFact]
    state: FactState
    #: Why the fact is pending, why it cannot be applied, or why it was applied without a command.
    reason: str
    #: The reason code of the ledger's rejection, if any.
    code: str
    receive_time: NotRequired[str]
    #: When the fact was applied, became an exception, or was resolved.
    settle_time: NotRequired[str]
    #: When the fact becomes an exception if it is still pending.
    deadline_time: NotRequired[str]
    #: When the fact is next retried.
    due_time: NotRequired[str]
    #: The number of unsuccessful tries to apply the fact.
    tries: int
    #: The commands that the fact resulted in.
    effects: List[FactEffect]
    #: The reason passed to ResolveFact.
    resolution: str


class SubmitFactsResult(TypedDict):
    fact: NotRequired[Fact]
    error: NotRequired[ErrorDetail]
    #: True if the fact is a duplicate. The result shows its current state.
    replayed: bool
    #: Set if the fact cannot be applied, because its order is in this other region. Submit it there too.
    region: str


class SubmitFactsResponse(TypedDict):
    results: List[SubmitFactsResult]


class GetFactResponse(TypedDict):
    fact: NotRequired[Fact]


class ListFactsResponse(TypedDict):
    facts: List[Fact]
    #: Empty on the last page.
    next_page_token: str


class RetryFactResponse(TypedDict):
    fact: NotRequired[Fact]


class ResolveFactResponse(TypedDict):
    fact: NotRequired[Fact]
    replayed: bool


PaymentState = Literal[
    "PAYMENT_STATE_UNSPECIFIED",
    # The payment waits for the customer: it has not been sent to the channel, or was declined. It keeps nothing
    # held.
    "PAYMENT_STATE_CREATED",
    "PAYMENT_STATE_PROCESSING",
    # The payment may have succeeded. Only the channel, its statement or an operator can determine the outcome.
    "PAYMENT_STATE_UNKNOWN",
    "PAYMENT_STATE_SUCCEEDED",
    "PAYMENT_STATE_FAILED",
    # The payment was abandoned while its outcome was unknown.
    "PAYMENT_STATE_CLOSED",
    # The payment succeeded, and a refund is in progress.
    "PAYMENT_STATE_REFUNDING",
    # The payment succeeded, and the outcome of a refund is unknown.
    "PAYMENT_STATE_REFUND_UNKNOWN",
    "PAYMENT_STATE_REFUNDED",
    # The channel charged back the whole payment or its unrefunded remainder.
    "PAYMENT_STATE_REVOKED",
]


class PaymentRefund(TypedDict):
    refund_id: str
    state: PaymentState
    amount_minor: int
    #: True if the channel initiated the refund as a chargeback.
    chargeback: bool
    lines: List[FactLine]
    channel_reference: str
    start_time: NotRequired[str]
    settle_time: NotRequired[str]


#: PaymentResult is the reported outcome of a payment or refund.
PaymentResult = Literal[
    "PAYMENT_RESULT_UNSPECIFIED",
    # The channel received the request and is processing it.
    "PAYMENT_RESULT_ACCEPTED",
    "PAYMENT_RESULT_SUCCEEDED",
    # The failure is final. If the same payment can be tried again, report DECLINED instead.
    "PAYMENT_RESULT_FAILED",
    # The channel's response was lost.
    "PAYMENT_RESULT_UNKNOWN",
    # The channel has no record of the request. This result is final once the channel's not_found_window has passed.
    "PAYMENT_RESULT_NOT_FOUND",
    # The channel returned an error or is under maintenance, which implies nothing about the outcome.
    "PAYMENT_RESULT_NOTHING",
    # The merchant abandoned the request.
    "PAYMENT_RESULT_CLOSED",
    # The channel refused this try, and the customer may try again under the same id. The payment returns to
    # CREATED, and its holds last until they expire. Report ACCEPTED when it is sent again. Not for refunds.
    "PAYMENT_RESULT_DECLINED",
]


#: PaymentStanding describes how a report relates to the known state.
PaymentStanding = Literal[
    "PAYMENT_STANDING_UNSPECIFIED",
    # The report changed the state.
    "PAYMENT_STANDING_APPLIED",
    # The report confirms the known state.
    "PAYMENT_STANDING_AGREES",
    # The report has no information about the outcome.
    "PAYMENT_STANDING_IDLE",
    # The report is outdated. It is stored but not applied.
    "PAYMENT_STANDING_LATE",
    # The report contradicts the known state. It is stored but not applied, and a case is opened.
    "PAYMENT_STANDING_CONTRARY",
    # The payment or refund is not registered yet. The report is stored and applied on registration. A case stays
    # open until then.
    "PAYMENT_STANDING_DEFERRED",
]


#: PaymentSource is the origin of a report.
PaymentSource = Literal[
    "PAYMENT_SOURCE_UNSPECIFIED",
    # The caller, including callbacks that it forwarded.
    "PAYMENT_SOURCE_CALLER",
    # The channel's response to a status query.
    "PAYMENT_SOURCE_QUERY",
    "PAYMENT_SOURCE_STATEMENT",
    # No report arrived in time.
    "PAYMENT_SOURCE_SILENCE",
    "PAYMENT_SOURCE_PERSON",
]


class PaymentReport(TypedDict):
    #: The refund that the report is about. Empty for the payment itself.
    refund_id: str
    result: PaymentResult
    standing: PaymentStanding
    source: PaymentSource
    channel_reference: str
    code: str
    message: str
    amount_minor: int
    #: When the report was first received. It was received count times, most recently at last_time.
    time: NotRequired[str]
    last_time: NotRequired[str]
    count: int


class Payment(TypedDict):
    payment_id: str
    order_id: str
    state: PaymentState
    amount_minor: int
    #: The amount that is neither refunded nor being refunded.
    rest_minor: int
    currency: str
    channel: str
    attempt: int
    part: str
    parts: int
    supersedes: str
    #: The channel's reference for the payment.
    channel_reference: str
    start_time: NotRequired[str]
    settle_time: NotRequired[str]
    #: When the channel is next queried, while the payment or a refund is pending.
    due_time: NotRequired[str]
    refunds: List[PaymentRefund]
    #: The reports received, oldest first.
    reports: List[PaymentReport]
    correlation_id: str
    #: The revision of the order that the payment was last registered for, or 0.
    revision: int


class StartPaymentResponse(TypedDict):
    payment: NotRequired[Payment]
    replayed: bool


class ReportPaymentResponse(TypedDict):
    #: If the payment is not registered yet, only payment_id is set.
    payment: NotRequired[Payment]
    standing: PaymentStanding


class RefundPaymentResponse(TypedDict):
    #: If the payment is not registered yet, only payment_id is set.
    payment: NotRequired[Payment]
    replayed: bool
    #: True if the payment has not succeeded yet. The refund is stored and applied when it does. A case stays open
    #: until then.
    deferred: bool


class SettlePaymentResponse(TypedDict):
    payment: NotRequired[Payment]


#: ShownState is the payment status to show to the customer.
ShownState = Literal[
    "SHOWN_STATE_UNSPECIFIED",
    "SHOWN_STATE_PENDING",
    "SHOWN_STATE_PAID",
    "SHOWN_STATE_NOT_PAID",
]


class PaymentAdvice(TypedDict):
    """PaymentAdvice estimates how likely an unknown payment is to have succeeded, based on similar payments. It is
    informational and affects no decisions.
    """
    rate: float
    #: low and high bound the 95% confidence interval of the rate.
    low: float
    high: float
    #: The sample size. Estimates from fewer than 20 payments are unreliable.
    count: int
    #: The properties that the sampled payments share with this payment.
    like: str


class GetPaymentResponse(TypedDict):
    payment: NotRequired[Payment]
    #: The status to show to the customer now.
    shown: ShownState
    #: True if it is safe to resend the payment with the same id, because it is still pending and the channel is
    #: idempotent.
    may_be_repeated: bool
    #: The success rate of similar payments. Set while the outcome is unknown.
    advice: NotRequired[PaymentAdvice]


class ListPaymentsResponse(TypedDict):
    payments: List[Payment]
    #: Empty on the last page.
    next_page_token: str


class Channel(TypedDict, total=False):
    """Channel is the configuration of a payment channel, such as a payment provider or a bank.
    """
    channel: str
    #: True if the channel charges only once when a payment is resent with the same id.
    idempotent: bool
    #: True if the channel provides statements. An unknown payment that is missing from the statements covering its
    #: booking window is treated as failed.
    statements: bool
    #: The schedule of status queries for an unresolved payment, measured from its start or from the loss of its
    #: response. After the last step, the channel is queried daily. Defaults to 30s, 1m, 5m, 30m, 4h.
    #:
    #: Coffer backs off after five inconclusive responses in a row.
    ladder: List[Duration]
    #: The time after a payment's start from which a NOT_FOUND result is final. If unset, NOT_FOUND is never final.
    not_found_window: Duration
    #: The time after its start at which an unresolved payment is shown to the customer as NOT_PAID. If unset, it
    #: stays PENDING.
    not_paid_after: Duration
    #: If true, a success reported for a failed payment is applied. Otherwise it opens a case.
    take_late_success: bool
    #: If true, the channel is under maintenance: it is not queried, and its payments do not change.
    paused: bool
    #: The endpoint for status queries. Queries are signed like webhooks, using key_id and secret. The secret is
    #: never returned. If it is omitted and url and key_id are unchanged, the stored secret is kept. Responses show
    #: the path and query values as "***", and a url that is sent back in that form stays unchanged.
    url: str
    insecure: bool
    key_id: str
    secret: str
    #: A queue that receives status queries as tasks, as an alternative to url.
    queue: str
    #: The rate limit for status queries. Defaults to 10.
    questions_per_second: int
    #: The booking window: the maximum time from a payment's start until it appears in the channel's statements.
    #: Defaults to 7 days.
    in_statements_within: Duration


class SetChannelResponse(TypedDict):
    config: NotRequired[Channel]


class GetChannelResponse(TypedDict):
    config: NotRequired[Channel]
    #: The number of past payments used to backtest PaymentAdvice, each predicted from the payments before it. brier
    #: is the mean squared error (Brier score) of the advice, and plain_brier is that of the overall success rate.
    #: Lower is better.
    foretold: int
    brier: float
    plain_brier: float


class ListChannelsResponse(TypedDict):
    channels: List[Channel]
    #: Empty on the last page.
    next_page_token: str


class DeleteChannelResponse(TypedDict):
    pass


class StatementBooking(TypedDict, total=False):
    """StatementBooking is one transaction in a channel's statement.
    """
    #: The merchant's reference for the payment.
    payment_id: str
    #: The merchant's reference for a refund, if the statement includes it.
    refund_id: str
    #: True if the money was returned to the customer.
    returned: bool
    amount_minor: int
    currency: str
    channel_reference: str
    #: The booking date, such as 2026-03-01.
    date: str
    #: Numbers otherwise identical bookings within a statement, starting at 1, so that they are not mistaken for
    #: duplicates.
    occurrence: int
    #: The amount before the channel converted it. It is booked instead if the payment is in this currency.
    original_amount_minor: int
    original_currency: str
    #: The payment's order, if the statement includes it. It finds a payment that is not registered, even if several
    #: orders have its id or its commit was lost.
    order_id: str
    #: True for a credit that takes back a debit, such as a failed refund or a dispute that was won.
    reversal: bool
    #: Like occurrence, but it also counts the statement's otherwise identical bookings of the three days before and
    #: after. Bookings of different statements that have the same reference and amount, and are this close, count
    #: once. If it is 0, the bookings of this request are counted.
    nearby_occurrence: int


class BookingResult(TypedDict):
    #: How the booking relates to the known state of the payment.
    standing: PaymentStanding
    #: The payment's state after the booking. Unset if it is not registered.
    state: PaymentState
    #: True if the booking had already been imported.
    replayed: bool
    #: Set if the booking was rejected.
    error: NotRequired[ErrorDetail]


class BookStatementResponse(TypedDict):
    results: List[BookingResult]


class Statement(TypedDict, total=False):
    channel: str
    #: The fingerprint of the statement file.
    statement_id: str
    name: str
    #: The statement covers from_date through to_date, inclusive.
    from_date: str
    to_date: str
    bookings: int
    #: The number of bookings that match no registered payment. unknown_minor is their total, if they are all in one
    #: currency.
    unknown: int
    unknown_minor: int
    currency: str
    take_time: Timestamp
    #: How the unmatched bookings were handled.
    resolution: str


class CloseStatementResponse(TypedDict):
    #: The number of payments in this page that are missing from the statements covering their booking window.
    missing: int
    next_page_token: str


class ListStatementsResponse(TypedDict):
    statements: List[Statement]
    #: Empty on the last page.
    next_page_token: str


class ResolveStatementResponse(TypedDict):
    statement: NotRequired[Statement]


CaseState = Literal[
    "CASE_STATE_UNSPECIFIED",
    "CASE_STATE_OPEN",
    "CASE_STATE_CLOSED",
]


CaseSeverity = Literal[
    "CASE_SEVERITY_UNSPECIFIED",
    # The case is informational.
    "CASE_SEVERITY_NOTICE",
    # An amount may be wrong, but review can safely wait a day.
    "CASE_SEVERITY_WARNING",
    # An amount is wrong, or the ledger is inconsistent.
    "CASE_SEVERITY_CRITICAL",
]


class Case(TypedDict):
    """Case is a discrepancy or stalled operation that needs manual review.
    """
    #: The id, in the form KIND/SUBJECT. A discrepancy has the same id each time it is detected.
    case_id: str
    #: The kind of problem, such as HELD_TWICE.
    kind: str
    severity: CaseSeverity
    #: The affected object: a payment, PAYMENT/REFUND, ORDER/BENEFIT, a bucket, a queue or a sink.
    subject: str
    #: The affected order and budget. Either may be empty.
    order_id: str
    budget: str
    #: The amount in question.
    amount_minor: int
    currency: str
    #: A human-readable description of the problem.
    evidence: str
    open_time: NotRequired[str]
    #: Set together with resolution when the case is closed.
    close_time: NotRequired[str]
    resolution: str
    #: True if an operator closed the case. The same discrepancy does not reopen it.
    dismissed: bool
    #: The command that resolves the cause and thereby closes the case. Empty if the case can be closed with
    #: CloseCase.
    settle_command: str
    #: A fingerprint of the case's current content. Pass it to CloseCase to detect changes made since you read the
    #: case.
    digest: str


class CaseCount(TypedDict):
    """CaseCount is the number of cases of one kind.
    """
    kind: str
    #: Counts up to 1000. If there are further cases, more is true.
    count: int
    more: bool


class ListCasesResponse(TypedDict):
    cases: List[Case]
    next_page_token: str
    #: The kinds that have open cases, most severe first.
    open_counts: List[CaseCount]


class CaseEnding(TypedDict):
    """CaseEnding counts the recent cases of one kind that had the same resolution.
    """
    resolution: str
    #: The number of cases with this resolution among the last 100.
    count: int


class GetCaseResponse(TypedDict):
    case: NotRequired[Case]
    #: The resolutions of recent cases of the same kind, most frequent first.
    similar: List[CaseEnding]
    #: A command that repairs the case, described in repair_text. Unset if there is none. It is an ordinary command:
    #: pass it to Preview to see its effect, or to Execute to run it. It may require approval. The case closes once
    #: its cause is gone. You may change the revision of a commit_order. In a reverse_payment, set wallets once you
    #: have made sure that the money has gone back.
    #:
    #: If the missed call arrives later, it takes the repair's place. A repair that reversed more than the real call
    #: is undone first.
    #:
    #: An order file changes no verdict. Its money is compared after refunds, and its discount may agree before or
    #: after refunds. A dispute that only the order knows is no difference. If the file has other amounts than the
    #: order, the case has no repair. If the file has no payment for a cancelled order, wallets return by default.
    #:
    #: A file's state refunded with a refunded amount of 0 means that the payout is still to come. If Coffer has
    #: missed that return, there is no repair: call RefundOrder with everything. An empty amount means that all the
    #: money is back.
    #:
    #: The repair of an order is always a call on the whole order. Of the cases of reservations, only LATE_COMMIT
    #: has one.
    repair: NotRequired[Command]
    repair_text: str
    #: The affected order's reservations and timeline, as returned by ExplainOrder, followed by its payments.
    reservations: List[Reservation]
    timeline: List[TimelineEvent]
    payments: List[Payment]
    #: The fact of an open case, for RetryFact and ResolveFact. Empty if the case is about no fact.
    fact_source: str
    fact_event_id: str
    #: How many approvals ResolveFact would wait for, because it writes money off or accepts a shortfall.
    resolve_approvals_required: int
    #: The request to run the repair or to resolve the fact, if one was made. It may have been rejected, or have
    #: expired.
    approval_id: str
    #: True if that request has other terms than the suggested repair, such as another revision.
    approval_differs: bool


class StoredRow(TypedDict):
    """StoredRow is a raw row of the store. Hashes cover its key and value.
    """
    key: Bytes
    value: Bytes


class ExportCaseResponse(TypedDict):
    #: Set only in the first message of the stream.
    case: NotRequired[GetCaseResponse]
    #: For each bucket involved in the case, the bucket's row followed by its blocks in order, from the earliest
    #: relevant block to the latest block.
    rows: List[StoredRow]


class CloseCaseResponse(TypedDict):
    case: NotRequired[Case]
    replayed: bool


class RestoreEventsResponse(TypedDict):
    case: NotRequired[Case]
    #: The number of events recreated, or 0 if none were missing.
    events: int


#: CodeKind says who may know a code.
CodeKind = Literal[
    # A gift card for a wallet, unique if the code is generated or has a customer, and otherwise shared.
    "CODE_KIND_UNSPECIFIED",
    # A public code, such as SAVE20.
    "CODE_KIND_SHARED",
    # A secret code for one bearer.
    "CODE_KIND_UNIQUE",
    # A secret code that pays from a wallet.
    "CODE_KIND_GIFT_CARD",
]


class CodeTerms(TypedDict, total=False):
    """CodeTerms are the conditions of a code.
    """
    #: The maximum number of uses, or -1 for unlimited. Defaults to 1 for a unique code, and otherwise to unlimited.
    #: A shared code may start with 0 in a region that is to receive its uses from other regions.
    uses: int
    #: The maximum number of uses by each customer. 0 means no maximum.
    uses_per_customer: int
    #: The code is valid from start_time until end_time. An unset time means no bound.
    start_time: Timestamp
    end_time: Timestamp
    #: Ends the code this long after a customer gets it, unless end_time is earlier. If the code or its campaign has
    #: not started by then, the time runs from that start.
    valid_for: Duration
    #: Publishes the note code.expiring this long before the end, unless the code is in stock or has no uses left.
    notice: Duration
    #: A customer who has claimed this many of the budget's codes cannot claim this one. Defaults to 1.
    claims_per_customer: int
    #: Publishes a note whenever a code of a batch is claimed, is issued or expires.
    events: bool
    #: How the code's discount differs from that of its campaign, as JSON text such as {"percent": 20}.
    #:
    #: The keys percent, amount_minor and free_shipping replace what the campaign gives. All its other terms stay,
    #: unless the keys minimum_minor and cap_minor replace them. A minimum of 0 and a cap of null remove them. While
    #: an approval rule for UPDATE or LIMIT exists, only UpdateCode can set such a payload.
    #:
    #: Coffer also stores any other text. HoldCart refuses such a coupon, but your shop can price it and call
    #: HoldOrder.
    payload: str
    #: Makes uses_per_customer compare customers without regard to case, surrounding space or Unicode form, as in a
    #: limit.
    fold: bool
    #: Keeps the codes of a batch out of the stock, so that no claim hands them out. It is the default, unless the
    #: request is claimable.
    no_claims: bool
    #: Set in a response if the code has no payload of its own, and payload shows its campaign's discount. A request
    #: that sets it stores no payload.
    payload_inherited: bool


#: CodeState is the state of the code itself. Availability also covers its campaign or wallet.
CodeState = Literal[
    "CODE_STATE_UNSPECIFIED",
    # The code can be claimed, or redeemed by anyone who knows it.
    "CODE_STATE_IN_STOCK",
    # The code can be redeemed from its start time on.
    "CODE_STATE_ACTIVE",
    # The code has no uses left. A release, an expired reservation or a full refund returns a use.
    "CODE_STATE_USED",
    "CODE_STATE_EXPIRED",
    "CODE_STATE_REVOKED",
    # The code or its batch is paused.
    "CODE_STATE_PAUSED",
]


class Eligibility(TypedDict, total=False):
    """Eligibility is the caller's record of why a customer may claim a code. Coffer stores it and does not
    interpret it.
    """
    rule_version: str
    #: The inputs of the decision, such as a JSON object.
    inputs: str


class Coupon(TypedDict):
    """Coupon is a code with its terms and state.
    """
    #: Identifies the code in reservations, entries and events without revealing it.
    #:
    #: The id ends in up to four of the code's last characters. If you send a code in the wrong field, Coffer masks
    #: it in logs and errors only if it looks like a generated code.
    code_id: str
    #: The code as created or, if masked is true, its last characters.
    code: str
    masked: bool
    #: The budget or wallet that pays.
    budget: str
    kind: CodeKind
    state: CodeState
    terms: NotRequired[CodeTerms]
    #: The number of uses that are held or committed.
    used: int
    #: The only customer who may redeem the code, if any, and when they got it. If valid_for has had to wait for the
    #: start of the code or its campaign, assign_time is that start.
    customer: str
    assign_time: NotRequired[str]
    #: The idempotency key and the eligibility of the claim, if the code was claimed.
    claim_key: str
    eligibility: NotRequired[Eligibility]
    #: When the code ends, from end_time, valid_for and the current end of its campaign.
    expire_time: NotRequired[str]
    batch_id: str
    create_time: NotRequired[str]
    #: Why the code was revoked.
    reason: str
    #: Whether the code itself is paused, and whether its batch is.
    paused: bool
    batch_paused: bool
    #: The customers whose maximum differs from uses_per_customer.
    exceptions: List[LimitException]
    #: The ID of a later code with the same text, if there is one.
    successor_id: str
    #: Whether the code was created for all regions, and whether this is the copy of another region's code.
    all_regions: bool
    copied: bool
    #: What HoldCart takes off for the code, from its payload or its campaign. Unset if HoldCart finds no discount.
    discount: NotRequired[Discount]
    #: What a new cart gets for the code. Unlike state, it includes the campaign or wallet. Claims leave it unset.
    availability: Availability


class CreateCodeResponse(TypedDict):
    coupon: NotRequired[Coupon]
    #: True if the request had already taken effect.
    replayed: bool
    #: For all_regions, the regions that have the code with the same terms, and those that do not yet.
    regions: NotRequired[RegionConfirmations]
    #: Set if the code was created, but cannot be redeemed in this region as it is.
    problem: str


class ExpiringCredits(TypedDict):
    amount_minor: int
    expire_time: NotRequired[str]


class CheckCodeResponse(TypedDict):
    valid: bool
    #: The rejection that a reserve would get, such as CODE_REFUSED, TOO_MANY_GUESSES or BUDGET_FROZEN. If it is
    #: set, no other field is.
    rejection: NotRequired[ErrorDetail]
    code_id: str
    kind: CodeKind
    #: The budget or wallet that pays, and its currency.
    budget: str
    currency: str
    #: The code's data for the pricing engine. For a code without a payload, it is the discount of the campaign, if
    #: a payload can express that.
    payload: str
    #: The uses left in this region. Unset if they are unlimited.
    uses_left: NotRequired[int]
    #: When the code ends. If only some credits of a gift card expire, it is when the last of those do.
    expire_time: NotRequired[str]
    #: The available balance of a gift card.
    balance_minor: int
    #: The decimal places of the currency's minor unit, such as 2 for BRL and 0 for JPY.
    decimals: int
    #: The parts of a gift card's balance that expire, the earliest first.
    expiring: List[ExpiringCredits]
    #: Set if payload comes from the campaign.
    payload_inherited: bool
    #: What HoldCart takes off for the code. Unset if HoldCart finds no discount.
    discount: NotRequired[Discount]
    #: What other orders hold of a gift card, beside balance_minor. It returns to the card unless those orders are
    #: paid.
    held_minor: int


class CheckCodeRequest(TypedDict, total=False):
    #: The code as the customer typed it.
    code: str
    #: The attributes that the order would have. Failed guesses are counted by customer and by address, unless the
    #: server is configured otherwise.
    attributes: Dict[str, str]
    #: The order that would redeem the code, or a session. If no attribute identifies the customer, guesses are
    #: counted by it, and also for all such calls together. A request with neither is rejected, except from
    #: operators and proposers.
    order_id: str
    #: If set, a code of another budget is refused.
    budget: str
    #: If set, a code of the other type is refused like an unknown one.
    code_type: CodeType


class CodeCheckResult(TypedDict):
    #: The response of CheckCode, also for a refused code.
    check: NotRequired[CheckCodeResponse]
    error: NotRequired[CommandError]


class CheckCodesResponse(TypedDict):
    #: One result for each check, in order.
    results: List[CodeCheckResult]


class CodeHistoryEvent(TypedDict):
    """CodeHistoryEvent says that a code or its batch was paused, resumed, changed or ended, or that the code was
    replaced.
    """
    time: NotRequired[str]
    #: What was done, as a sentence.
    text: str
    #: Who did it, if that is known.
    actor: str


class GetCodeResponse(TypedDict):
    coupon: NotRequired[Coupon]
    #: What the request's customer has left of uses_per_customer. Unset if the code does not count by customer.
    usage: NotRequired[LimitUsage]
    #: The latest 100 changes of this code and of its batch, oldest first, if the request asks for them.
    history: List[CodeHistoryEvent]


class ListCodesResponse(TypedDict):
    coupons: List[Coupon]
    #: Empty on the last page.
    next_page_token: str


class ListCustomerCodesResponse(TypedDict):
    coupons: List[Coupon]
    #: Empty on the last page.
    next_page_token: str


class ClaimCodeResponse(TypedDict):
    coupon: NotRequired[Coupon]
    replayed: bool


class ClaimCodeRequest(TypedDict, total=False):
    budget: str
    customer: str
    #: Scoped to budget and customer. A repeated key returns the same code.
    idempotency_key: str
    eligibility: Eligibility


class ClaimResult(TypedDict):
    claim: NotRequired[ClaimCodeResponse]
    error: NotRequired[CommandError]


class ClaimCodesResponse(TypedDict):
    #: One result for each claim, in order.
    results: List[ClaimResult]


class GetCodeStockResponse(TypedDict):
    #: The unclaimed codes. One that its bearer has used is counted until a claim skips it.
    in_stock: int
    #: The codes that are shared or have left the stock, whether used or not, and have not expired or been revoked.
    active: int
    expired: int
    revoked: int
    #: The codes that were ever claimed, in any state.
    claimed: int


class RevokeCodeResponse(TypedDict):
    coupon: NotRequired[Coupon]
    replayed: bool
    #: For a shared code of a shared budget, which other regions refuse it. Repeat the call to ask them again.
    regions: NotRequired[RegionConfirmations]


class UpdateCodeResponse(TypedDict):
    coupon: NotRequired[Coupon]
    #: For a shared code of a shared budget, which other regions have the change. Repeat the call to ask them again.
    regions: NotRequired[RegionConfirmations]


class FindGiftCardsResponse(TypedDict):
    coupons: List[Coupon]
    #: Empty on the last page.
    next_page_token: str
    #: The wallets of these cards, as in ListWallets.
    wallets: List[Wallet]


class GetCodeRedemptionsResponse(TypedDict):
    #: The uses that are held, committed or imported. Those of unique codes are as of a second or two ago.
    redemptions: int
    #: Up to eight shared codes, most used first.
    top: List[Coupon]
    #: Set until the uses of unique codes from before an upgrade have been counted.
    incomplete: bool


CodeBatchKind = Literal[
    "CODE_BATCH_KIND_UNSPECIFIED",
    "CODE_BATCH_KIND_GENERATE",
    "CODE_BATCH_KIND_IMPORT",
    "CODE_BATCH_KIND_ISSUE",
]


CodeBatchState = Literal[
    "CODE_BATCH_STATE_UNSPECIFIED",
    # Rows are missing. The batch is cancelled after 24 hours without a new row.
    "CODE_BATCH_STATE_UPLOADING",
    "CODE_BATCH_STATE_RUNNING",
    "CODE_BATCH_STATE_COMPLETED",
    "CODE_BATCH_STATE_CANCELLING",
    "CODE_BATCH_STATE_CANCELLED",
    # Codes created later have filled the pattern. The codes generated so far stay usable.
    "CODE_BATCH_STATE_FAILED",
]


class CodeBatch(TypedDict):
    """CodeBatch creates many unique codes in the background, and resumes after a crash.
    """
    batch_id: str
    budget: str
    kind: CodeBatchKind
    state: CodeBatchState
    #: The number of codes in the completed batch.
    count: int
    #: The rows received, the codes made usable, and those revoked by a cancellation.
    uploaded: int
    done: int
    revoked: int
    pattern: str
    terms: NotRequired[CodeTerms]
    create_time: NotRequired[str]
    end_time: NotRequired[str]
    #: Why the batch was cancelled or failed.
    reason: str
    paused: bool
    #: The codes that have a held or committed use, as of a second or two ago. Set by GetCodeBatch and
    #: ListCodeBatches.
    redeemed: int
    #: What a new cart gets for an unused code of a completed batch. Set by GetCodeBatch and ListCodeBatches.
    availability: Availability


class GenerateCodesResponse(TypedDict):
    batch: NotRequired[CodeBatch]
    replayed: bool


class CodeRow(TypedDict, total=False):
    """CodeRow is a row of an uploaded list.
    """
    #: The code to import. Must be empty in IssueCodes.
    code: str
    #: The code's holder. A claimable import puts a code without one into the stock.
    customer: str
    #: The row's line in its file, for errors. Defaults to its position in the list, counted from 1.
    line: int


class ImportCodesResponse(TypedDict):
    batch: NotRequired[CodeBatch]
    replayed: bool


class IssueCodesResponse(TypedDict):
    batch: NotRequired[CodeBatch]
    replayed: bool


class GetCodeBatchResponse(TypedDict):
    batch: NotRequired[CodeBatch]


class ListCodeBatchesResponse(TypedDict):
    batches: List[CodeBatch]
    #: Empty on the last page.
    next_page_token: str


class UpdateCodeBatchResponse(TypedDict):
    batch: NotRequired[CodeBatch]


class CancelCodeBatchResponse(TypedDict):
    batch: NotRequired[CodeBatch]
    replayed: bool


class ListEntriesResponse(TypedDict):
    entries: List[Entry]
    next_page_token: str


class BucketReplay(TypedDict):
    bucket: int
    unallocated: bool
    #: The sequence number of the last entry included.
    seq: int
    entries: int
    replayed: NotRequired[Balances]
    #: The stored balances at the cutoff.
    stored: NotRequired[Balances]
    #: A description of the inconsistency, or empty if there is none.
    problem: str
    #: The number of blocks replayed. head_hash is the hash of the last one, and covers all entries up to the
    #: cutoff.
    blocks: int
    head_hash: Bytes
    #: CHAIN_BREAK or BALANCE_DRIFT, if problem is set. off_minor is the amount by which the balances are wrong.
    kind: str
    off_minor: int


class ReplayResponse(TypedDict):
    budget: str
    currency: str
    cutoff_time: NotRequired[str]
    buckets: List[BucketReplay]
    total: NotRequired[Balances]
    ok: bool
    #: True if the request had no cutoff. The result shows the ledger as it was when read, and more entries with the
    #: same timestamp may follow.
    snapshot: bool


class OrderHistoryEvent(TypedDict):
    """OrderHistoryEvent is something that was done to an order as a whole.
    """
    #: Unset if an older release has recorded the refund without it.
    time: NotRequired[str]
    #: What was done, as a sentence.
    text: str
    #: The refund, payout or reversal, and whether this is its undo. Empty for other events.
    refund_id: str
    undo: bool
    #: Who did it and why, if that is known.
    actor: str
    reason: str


class ExplainOrderResponse(TypedDict):
    order_id: str
    reservations: List[Reservation]
    timeline: List[TimelineEvent]
    #: The ids of the order's open cases.
    open_case_ids: List[str]
    #: The order's first payment, and its refunds, payouts, reversals and undos, oldest first, even if they have
    #: moved no benefit. Empty if a benefit is selected, and once the order is archived.
    history: List[OrderHistoryEvent]
    #: The order's attributes, such as its customer.
    attributes: Dict[str, str]


class Refusal(TypedDict):
    """Refusal is a rejected reserve, hold, charge or cart benefit, or a group of them.
    """
    #: The reason code, such as LIMIT_REACHED.
    reason: str
    #: The limit's name for LIMIT_REACHED. For CODE_REFUSED, the true reason, such as EXPIRED or BELOW_MINIMUM; do
    #: not show it to shoppers.
    cause: str
    count: int
    last_time: NotRequired[str]
    #: Empty if the order named no budget and its code was not found.
    budget: str
    order_id: str
    benefit_key: str
    #: An explanation for support staff.
    text: str
    #: The code that was refused, if it exists.
    code_id: str


class ListRefusalsResponse(TypedDict):
    #: The customer's latest 50 refusals in all budgets, newest first.
    refusals: List[Refusal]
    #: One element for each reason and cause of the budget's refusals, without order_id, benefit_key and text.
    counts: List[Refusal]


class BucketChain(TypedDict):
    bucket: int
    unallocated: bool
    blocks: int
    entries: int
    head_hash: Bytes
    #: A description of the inconsistency, or empty if there is none.
    problem: str
    #: The archive file that could not be read, if any. If set, the archived entries were not verified.
    missing: str


class VerifyChainResponse(TypedDict):
    budget: str
    buckets: List[BucketChain]
    #: True if every entry was read and verified. False if verification failed or an archive file is missing.
    ok: bool


#: OrderState is the final state of an order according to an order file.
OrderState = Literal[
    # The state is unknown or the order is still open. Its benefits are not compared.
    "ORDER_STATE_UNSPECIFIED",
    "ORDER_STATE_PAID",
    "ORDER_STATE_CANCELLED",
]


class OrderBenefit(TypedDict, total=False):
    benefit_key: str
    amount_minor: int


class OrderLine(TypedDict, total=False):
    """OrderLine is an order as recorded in an order file.
    """
    order_id: str
    state: OrderState
    currency: str
    #: The amounts that the customer paid and was refunded. Unset if the file does not include them.
    paid_minor: int
    refunded_minor: int
    #: The order's benefits. An element without a benefit_key is the total of all benefits.
    benefits: List[OrderBenefit]
    #: True if paid_minor and refunded_minor include what gift cards and store credit have paid.
    includes_wallets: bool
    #: True if the order's state says that all of it was refunded.
    fully_refunded: bool
    #: True if all goods are back, but not all money is paid out. With fully_refunded, nothing is paid out yet.
    #: Without it, only refunded_minor is.
    payout_pending: bool


class Difference(TypedDict):
    """Difference is a discrepancy between the ledger and other records of an order.
    """
    #: The id of the case for this discrepancy.
    case_id: str
    #: The kind of discrepancy, such as PAID_NOT_COMMITTED.
    kind: str
    order_id: str
    budget: str
    #: The amount in question.
    amount_minor: int
    currency: str
    #: A human-readable description of the discrepancy.
    evidence: str


class ReconcileResponse(TypedDict):
    cutoff_time: NotRequired[str]
    #: The number of orders compared. The moving field counts those that changed within the grace period; reconcile
    #: them again later.
    orders: int
    moving: int
    differences: List[Difference]
    next_page_token: str
    #: The orders that have unreadable rows.
    unreadable: List[str]
    #: With may_include_wallets, the numbers of lines that agree only if they include wallets, and only if they do
    #: not. If a file has both kinds, the former may be overcharges, so compare the file again without
    #: may_include_wallets.
    only_with_wallets: int
    only_without_wallets: int
    #: The IDs that were skipped, because they name reservations and no order. The orders field does not count them.
    reservations: List[str]


class OrderQuestion(TypedDict, total=False):
    """OrderQuestion asks about an order or a charge.
    """
    order_id: str
    #: The facts about it that the asking region could not apply.
    facts: List[NewFact]


class FundingQuestion(TypedDict, total=False):
    """FundingQuestion asks whether a region has used an idempotency key for a campaign or a wallet.
    """
    budget: str
    idempotency_key: str


class OrderAnswer(TypedDict):
    """OrderAnswer is what a region has of an order. A misdirected call can leave a revision or an ended hold
    behind, so the fields are in the order in which they decide whose order it is.
    """
    #: True if the order has accepted a benefit, and has not released it as a single benefit.
    has_benefits: bool
    #: The last revision that the order has accepted, or 0.
    revision: int
    has_released_holds: bool
    #: For each fact of the question, whether the region has heard of the same event.
    has_facts: List[bool]


#: CodeAnswer is what a region knows of a code.
CodeAnswer = Literal[
    # The question was not answered, because too many were about unknown codes.
    "CODE_ANSWER_UNSPECIFIED",
    "CODE_ANSWER_UNKNOWN",
    "CODE_ANSWER_USABLE",
    # The code is revoked or has expired.
    "CODE_ANSWER_ENDED",
]


class LocateResponse(TypedDict):
    """LocateResponse has one entry for each of the request.
    """
    orders: List[OrderAnswer]
    wallets: List[bool]
    codes: List[CodeAnswer]
    fundings: List[bool]


class ExportCustomerResponse(TypedDict):
    """ExportCustomerResponse is one record about a customer.
    """
    #: Such as attribute, order, code, wallet, usage, exception or refusal.
    kind: str
    id: str
    #: What the record says about the customer, unless one of the following fields is set.
    text: str
    order: NotRequired[ExplainOrderResponse]
    #: The code's text is masked.
    coupon: NotRequired[Coupon]
    wallet: NotRequired[Wallet]
    #: Beside order: its total, lines, payments and refunds, as GetOrder returns them.
    order_summary: NotRequired[GetOrderResponse]


ErasureState = Literal[
    "ERASURE_STATE_UNSPECIFIED",
    "ERASURE_STATE_RUNNING",
    # It continues by itself once the reasons in waiting_for are gone.
    "ERASURE_STATE_WAITING",
    # It has ended. If it has found nobody to erase, nobody_found is set.
    "ERASURE_STATE_COMPLETED",
]


class Erasure(TypedDict):
    """Erasure is the task that erases one customer. It does not name the customer.
    """
    erasure_id: str
    state: ErasureState
    #: What delays the erasure, such as open holds and money in wallets.
    waiting_for: List[str]
    #: The number of records that were rewritten or deleted.
    changed_records: int
    #: Where personal data may remain, including each other region and each old copy of an embedded store.
    not_reached: List[str]
    create_time: NotRequired[str]
    end_time: NotRequired[str]
    #: True if the erasure has ended without finding a record of the customer, and so has erased nothing. Check the
    #: spelling and the attribute, and start another erasure with a new ID.
    nobody_found: bool


class EraseCustomerResponse(TypedDict):
    erasure: NotRequired[Erasure]


class GetErasureResponse(TypedDict):
    erasure: NotRequired[Erasure]
    #: Up to 50 erasures that have not ended, oldest first, and whether there are others.
    unfinished: List[Erasure]
    more_unfinished: bool
    #: Describes each region that an erasure in this region does not reach.
    other_regions: List[str]


class CodeRecord(TypedDict, total=False):
    """CodeRecord is a code with its state in another system. Its text identifies it.
    """
    code: str
    #: The budget or wallet that pays. It is ignored in a BalanceRecord.
    budget: str
    #: Defaults to unique, and in a BalanceRecord to gift card.
    kind: CodeKind
    #: Defaults to ACTIVE. Claims hand out a code that is IN_STOCK; see ImportRecordsRequest.claimable.
    state: CodeState
    #: The end may have passed.
    terms: CodeTerms
    #: The uses so far, including those that UsageRecords list.
    used: int
    #: The only customer who may redeem the code, and the idempotency key of the claim if they claimed it.
    customer: str
    claim_key: str
    #: If set, a new unique code joins this batch, and can be listed and cancelled with it.
    batch_id: str


class BalanceRecord(TypedDict, total=False):
    """BalanceRecord is the opening balance of a gift card or of store credit. Wallet and grant identify it. It
    creates the wallet if necessary, and a grant to which the approval rules on funding apply.
    """
    #: Defaults to a name derived from the code's ID.
    wallet: str
    #: Distinguishes several balances of one wallet.
    grant: str
    #: What is left to spend. Required, even if it is 0.
    balance_minor: int
    currency: str
    #: The terms of the grant. Priority defaults to 0 for a balance that expires, and otherwise to 1000.
    start_time: Timestamp
    expire_time: Timestamp
    priority: int
    kinds: List[str]
    #: Freezes the wallet. An update without it lifts that freeze, unless the balance has a grant name.
    frozen: bool
    #: The code of a gift card. A card that is revoked or has expired gets no funds.
    code: CodeRecord
    #: See GrantRequest.free.
    free: bool
    #: The other system has switched the balance off, or marked it as expired. It gets no funds until an update says
    #: otherwise.
    disabled: bool
    expired: bool
    #: The deferred revenue of the balance; see GrantRequest.price_minor. An update without it keeps the price of
    #: each credit.
    price_minor: int
    price_currency: str
    #: States that a record without a code is the balance of its wallet's gift card. Otherwise it counts as store
    #: credit, which a gift card refuses.
    gift_card: bool


class UsageRecord(TypedDict, total=False):
    """UsageRecord is a past use of a code, of limits, or of both. It moves no money, and counts even beyond a
    maximum.
    """
    #: Identifies the use within its code or limit, such as an order ID. An update can correct its subject and time.
    usage_id: str
    code: str
    limits: List[str]
    #: Identify the subject. A code counts by the attribute customer.
    attributes: Dict[str, str]
    #: Selects the period of a limit. Required if a limit has periods.
    use_time: Timestamp
    #: Defaults to 1.
    uses: int
    #: Required if a limit counts money.
    amount_minor: int
    currency: str


class ImportRecord(TypedDict, total=False):
    code: CodeRecord
    balance: BalanceRecord
    usage: UsageRecord


ImportOutcome = Literal[
    # The record was rejected.
    "IMPORT_OUTCOME_UNSPECIFIED",
    "IMPORT_OUTCOME_UNCHANGED",
    "IMPORT_OUTCOME_CREATED",
    "IMPORT_OUTCOME_UPDATED",
    # The balance waits for approval. Send the record again once it is approved.
    "IMPORT_OUTCOME_PENDING",
]


class ImportResult(TypedDict):
    outcome: ImportOutcome
    #: Why the record was rejected or is pending.
    error: NotRequired[ErrorDetail]
    #: The wallet of a balance.
    wallet: str
    #: True for a balance that cannot be spent, because it has expired or its code is revoked.
    ended: bool
    #: What the wallet owes after an update to less than it has held or spent here.
    debt_minor: int
    #: The state of the record's code, by the uses that the record states.
    code_state: CodeState
    #: Identifies the record in ImportTarget.record_ids. There, a slash and the name of the limit follow for usage
    #: of a limit.
    record_id: str
    #: Set for a new code or wallet; see ImportTarget.lookalikes.
    likeness: str
    #: The fields, named as in ImportRecordsRequest.keep, that have other values than the record alone would give
    #: them.
    kept: List[str]
    #: By how much the record changes the balance of its wallet.
    change_minor: int
    #: Describes an effect that the sender may not expect.
    warning: str
    #: True for usage whose code was skipped.
    unknown_code: bool
    #: True if the record replaces its customer with the same ID without its leading zeros.
    customer_lost_zeros: bool


class ImportRecordsResponse(TypedDict):
    #: One result for each record, in order.
    results: List[ImportResult]


ImportKind = Literal[
    # The same as WALLETS.
    "IMPORT_KIND_UNSPECIFIED",
    "IMPORT_KIND_WALLETS",
    "IMPORT_KIND_CODES",
    "IMPORT_KIND_USAGE",
]


class ImportTarget(TypedDict):
    """ImportTarget is a wallet, a coupon code, or an imported use.
    """
    #: The name of the wallet, or the ID of the code or use.
    id: str
    #: Describes it to a person, without revealing a code.
    label: str
    #: The imported records that still have an effect on it.
    record_ids: List[str]
    #: What a wallet holds, including open holds.
    balance_minor: int
    currency: str
    #: A new record has one of these as its likeness if its ID differs only in case or leading zeros.
    lookalikes: List[str]
    #: The same for an ID that a spreadsheet has cut to 15 digits.
    rounded: List[str]
    #: True for the wallet of a gift card.
    gift_card: bool


class ListImportTargetsResponse(TypedDict):
    targets: List[ImportTarget]
    next_page_token: str


#: ApiKeyState says whether a key is accepted.
ApiKeyState = Literal[
    "API_KEY_STATE_UNSPECIFIED",
    "API_KEY_STATE_ACTIVE",
    "API_KEY_STATE_EXPIRED",
    "API_KEY_STATE_REVOKED",
]


class ApiKey(TypedDict):
    name: str
    #: The public part of the key's tokens, coffer_ID_SECRET, which logs and errors show.
    key_id: str
    state: ApiKeyState
    roles: List[str]
    budgets: List[str]
    funders: List[str]
    rate: int
    #: Who obtained the newest token.
    person: str
    create_time: NotRequired[str]
    expire_time: NotRequired[str]
    revoke_time: NotRequired[str]
    #: When the key was last used, to within a minute. Unset if it was never used.
    last_use_time: NotRequired[str]


class CreateKeyResponse(TypedDict):
    key: NotRequired[ApiKey]
    token: str


class ListKeysResponse(TypedDict):
    keys: List[ApiKey]


class RotateKeyResponse(TypedDict):
    key: NotRequired[ApiKey]
    token: str


class RevokeKeyResponse(TypedDict):
    key: NotRequired[ApiKey]


class AuditProgress(TypedDict):
    phase: str
    done: int


class AuditCheck(TypedDict):
    """AuditCheck is the result of checking one invariant.
    """
    #: A short, stable name, such as "balances_match_replay".
    name: str
    #: A human-readable statement of the invariant.
    statement: str
    checked: int
    problems: int
    #: Up to ten problems, each identifying the affected row.
    examples: List[str]


class CurrencyTotal(TypedDict):
    currency: str
    balances: NotRequired[Balances]


class AuditReport(TypedDict):
    ok: bool
    checks: List[AuditCheck]
    budgets: int
    buckets: int
    blocks: int
    entries: int
    reservations: int
    events: int
    cases: int
    totals: List[CurrencyTotal]
    #: Ledger inconsistencies that an operator acknowledged by closing their cases.
    known: List[str]
    #: Archive files that were not found. The data in the store was still checked.
    missing: List[str]


class AuditResponse(TypedDict):
    progress: NotRequired[AuditProgress]
    report: NotRequired[AuditReport]


class RebuildExpiryResponse(TypedDict):
    reservations_scanned: int
    rows_written: int
    done: bool


class GetStatusResponse(TypedDict):
    version: str
    node_id: str
    #: "embedded" or "fdb".
    store: str
    draining: bool
    queued_commands: int
    #: The time in seconds for which the oldest overdue hold has been waiting to be expired.
    oldest_overdue_seconds: float
    #: Seconds since the expiry scanner last finished a pass.
    last_expiry_pass_seconds: float


class ClusterNode(TypedDict):
    """ClusterNode is the status of a node, as seen by the serving node.
    """
    node_id: str
    address: str
    #: True if the node sent a heartbeat recently.
    live: bool
    draining: bool
    #: The term in which the node claims to be the leader, or 0 if it does not.
    leads_term: int
    #: The number of buckets that the node worked on in about the last minute.
    buckets: int
    #: Seconds since the node's heartbeat last changed.
    last_seen_seconds: float
    #: The highest store format version that the node can read.
    format: int
    #: True if the node has given up its work, because its commits fail while those of its peers succeed.
    withdrawn: bool


class GetClusterResponse(TypedDict):
    #: The node that served the request.
    node_id: str
    #: The leader's term as recorded in the store, or 0 if there is no leader. The leader field is its node id.
    term: int
    leader: str
    #: Empty if the serving node has no cluster.advertise setting.
    nodes: List[ClusterNode]
    #: The time in seconds for which the oldest overdue hold has been waiting to be expired.
    oldest_overdue_seconds: float
    #: True if the store is a copy in standby. It contacts no external system until GoLive is called.
    quiet: bool
    #: The format version of the store.
    format: int
    #: The steps an operator must take before the format can be upgraded, such as the nodes to upgrade. Empty if the
    #: format is current or about to be upgraded.
    format_steps: str
    #: The ids in the serving node's cluster.peers. These nodes elect the leader, and the others serve without a
    #: vote.
    voters: List[str]
    #: True if the serving node refuses new spending, because the store is in standby and restore.wait is set.
    refuses_spending: bool
    #: Faults that the other fields do not show, such as a certificate that the serving node rejects.
    warnings: List[str]


class DrainNodeResponse(TypedDict):
    #: The node's status at the time of the request.
    node: NotRequired[ClusterNode]


class GoLiveResponse(TypedDict):
    #: True if the store was in standby, false if it was already live.
    was_quiet: bool


class Snapshot(TypedDict):
    """Snapshot is a complete copy of a store.
    """
    #: The snapshot's path on the node's file system.
    path: str
    bytes: int


class TakeSnapshotResponse(TypedDict):
    #: The number of bytes of the copy that have been checksummed, out of total_bytes.
    done_bytes: int
    total_bytes: int
    #: Set only in the last message of the stream.
    snapshot: NotRequired[Snapshot]


class ArchivePlan(TypedDict):
    """ArchivePlan describes the next archive file of a budget.
    """
    tenant: str
    budget: str
    retention: NotRequired[str]
    entries: int
    #: Entries written before this time will be archived.
    until_time: NotRequired[str]
    #: Why newer entries that are past the retention period cannot be archived yet. Empty if nothing blocks them.
    waits_for: str


class PlanArchiveResponse(TypedDict):
    #: False if archive.files is not set, in which case nothing is archived.
    enabled: bool
    #: The next archive file of each budget that has entries to archive.
    plans: List[ArchivePlan]
    #: The age of the oldest command that was retried since this node started. A retry is rejected once its order
    #: has been archived.
    oldest_repeat: NotRequired[str]


class Region(TypedDict):
    """Region is a remote region, which runs its own cluster.
    """
    region: str
    #: The base URL of the region's nodes. It is used for calls between regions and returned to clients whose orders
    #: belong to that region.
    address: str
    #: True if no more funds are sent to the region.
    drained: bool
    #: When one of the region's nodes last responded. Unset if none ever has.
    seen_time: NotRequired[str]
    #: Why the region is currently unreachable. Empty if it is reachable.
    error: str


class SetRegionResponse(TypedDict):
    region: NotRequired[Region]


class ListRegionsResponse(TypedDict):
    regions: List[Region]


class DrainRegionResponse(TypedDict):
    region: NotRequired[Region]


class GetClockResponse(TypedDict):
    ledger_time: NotRequired[str]
    #: The sum of all advances.
    ahead: NotRequired[str]


class AdvanceClockResponse(TypedDict):
    ledger_time: NotRequired[str]
    #: The sum of all advances.
    ahead: NotRequired[str]
    #: True if an earlier request with this key had already moved the clock.
    replayed: bool


class JobPolicy(TypedDict, total=False):
    """JobPolicy is the retry policy of a task. An invalid policy causes only that task to be rejected.
    """
    #: The maximum number of failed attempts, up to 1000. Defaults to 10.
    max_attempts: int
    #: The delay after attempt n, counted from 0, is between 50% and 100% of min(backoff_base * 2^n, backoff_max).
    #: Both values range from 1ms to 24h. If unset or 0, they default to 1s and 5m.
    backoff_base: Duration
    backoff_max: Duration
    #: How long a finished task is retained and duplicates of it are detected, from 1 minute to 90 days. If unset or
    #: 0, defaults to 7 days.
    keep: Duration


class NewJob(TypedDict, total=False):
    job_id: str
    #: The task's data, up to 64 KiB.
    payload: Bytes
    policy: JobPolicy
    #: How long after being enqueued the task becomes due.
    delay: Duration
    #: The job_id of the CreditService Charge or Hold that pays for this task. When the task completes, the charge
    #: is reclaimed and becomes final. When the task becomes a dead letter, the charge is refunded or the hold is
    #: released.
    charge_job_id: str
    #: The attempt number of that charge. Defaults to 1.
    charge_attempt: int
    #: An id for tracing. It does not affect the result.
    correlation_id: str


QueueJobState = Literal[
    "QUEUE_JOB_STATE_UNSPECIFIED",
    # The task can be leased once it is due.
    "QUEUE_JOB_STATE_READY",
    # A worker holds a lease on the task.
    "QUEUE_JOB_STATE_LEASED",
    "QUEUE_JOB_STATE_DONE",
    # The task is a dead letter and needs manual review.
    "QUEUE_JOB_STATE_DEAD",
    # An operator discarded the task.
    "QUEUE_JOB_STATE_DISCARDED",
]


class QueueJob(TypedDict):
    queue: str
    job_id: str
    state: QueueJobState
    payload: Bytes
    policy: NotRequired[JobPolicy]
    delay: NotRequired[str]
    #: The number of failed attempts since the task was enqueued or replayed.
    attempt: int
    #: When the task is due (READY), when its lease expires (LEASED), or when it is deleted (DONE, DISCARDED).
    due_time: NotRequired[str]
    create_time: NotRequired[str]
    #: When the task became DONE, DEAD or DISCARDED.
    end_time: NotRequired[str]
    #: The token that proves ownership of the lease. Returned only by Lease and Work.
    lease_token: str
    worker: str
    last_error: str
    #: Why the task was discarded.
    discard_reason: str
    correlation_id: str
    #: leases, deaths and replays count how often the task has been leased, dead-lettered and replayed over its
    #: lifetime.
    leases: int
    deaths: int
    replays: int
    #: The job_id of the CreditService Charge or Hold that pays for this task.
    charge_job_id: str
    charge_attempt: int


class EnqueueResult(TypedDict):
    job: NotRequired[QueueJob]
    error: NotRequired[ErrorDetail]
    #: True if the task is a duplicate. The result shows its current state.
    replayed: bool


class EnqueueResponse(TypedDict):
    results: List[EnqueueResult]


class LeaseResponse(TypedDict):
    jobs: List[QueueJob]


class HeldLease(TypedDict, total=False):
    job_id: str
    lease_token: str


class WorkResponse(TypedDict):
    """WorkResponse carries a leased task. A message without one is a keepalive.
    """
    job: NotRequired[QueueJob]


class ExtendLeaseResponse(TypedDict):
    job: NotRequired[QueueJob]


class CompleteResponse(TypedDict):
    job: NotRequired[QueueJob]
    replayed: bool


class FailResponse(TypedDict):
    job: NotRequired[QueueJob]
    replayed: bool


class ReturnLeaseResponse(TypedDict):
    job: NotRequired[QueueJob]
    replayed: bool


class GetQueueJobResponse(TypedDict):
    job: NotRequired[QueueJob]


class ListJobsResponse(TypedDict):
    #: A page may be shorter than page_size even if more pages follow.
    jobs: List[QueueJob]
    #: Empty on the last page.
    next_page_token: str


class QueueStats(TypedDict):
    """QueueStats contains the number of tasks in a queue, by state.
    """
    queue: str
    ready: int
    leased: int
    dead: int
    #: The number of completed tasks that are still retained.
    done: int
    discarded: int
    #: The earliest due time of any ready task.
    oldest_due_time: NotRequired[str]


class ListQueuesResponse(TypedDict):
    queues: List[QueueStats]
    next_page_token: str


class ListDeadLettersResponse(TypedDict):
    jobs: List[QueueJob]
    next_page_token: str


class ReplayDeadLetterResponse(TypedDict):
    job: NotRequired[QueueJob]
    replayed: bool


class DiscardDeadLetterResponse(TypedDict):
    job: NotRequired[QueueJob]
    replayed: bool


class ReportScope(TypedDict, total=False):
    """ReportScope selects a period and the budgets to include. By default it includes all budgets and wallets.
    """
    #: The first month (2026-04), day (2026-04-15) or RFC 3339 time of the period. A report defaults to the month in
    #: which the period ends, and other exports to the beginning of the ledger.
    period_start: str
    #: The last month, day or time of the period, inclusive. Defaults to now. A month or day that is not over ends
    #: now.
    period_end: str
    #: The IANA time zone of months and days, and of the times in CSV files. Defaults to UTC.
    time_zone: str
    #: If set, includes only this budget or wallet.
    budget: str
    #: If set, includes only the budgets named FUNDER/KEY with this funder.
    funder: str
    #: If set, includes only promotion budgets, or only wallets and gift cards.
    kind: BudgetKind


class ReportRow(TypedDict):
    """ReportRow is the roll-forward of one or more budgets over one month: opening + funded - spent + refunded -
    expired = closing.
    """
    #: The month, such as 2026-04. The first and last month of a report may be partial.
    month: str
    from_time: NotRequired[str]
    #: The last millisecond of the row. LedgerService.Replay with this cutoff returns the closing balance as the sum
    #: of available_minor and reserved_minor.
    cutoff_time: NotRequired[str]
    #: The budget's full name. Empty in a row of totals.
    budget: str
    #: Empty for the tenant's own budgets, and in liabilities.
    funder: str
    #: PROMOTION, WALLET or GIFT_CARD. A wallet is a gift card from its first code on, and earlier months keep their
    #: figures. Its balance then moves between the two kinds in funded_minor.
    kind: str
    currency: str
    #: The number of decimal places of the currency.
    decimals: int
    #: The number of budgets or wallets in the row.
    count: int
    #: The unspent balance at the start, including reserved funds and imported_minor.
    opening_minor: int
    #: Funds added, less funds withdrawn or transferred.
    funded_minor: int
    spent_minor: int
    #: Refunds, less refunds that were undone.
    refunded_minor: int
    #: Credits that expired unspent.
    expired_minor: int
    #: The unspent balance at the cutoff, including reserved funds.
    closing_minor: int
    #: The part of closing_minor that is reserved.
    reserved_minor: int
    #: What is unspent or held, without deducting debt. For wallets and gift cards, this is the liability to
    #: customers.
    outstanding_minor: int
    #: The amount that overdrawn wallets owe. It equals outstanding_minor - closing_minor.
    debt_minor: int
    #: The part of opening_minor that was imported from another system during the month.
    imported_minor: int
    #: BOUGHT, FREE or OVERDRAFT in a row of origins. Credits that repay a debt move its spending to their own
    #: origin.
    origin: str
    #: Set in a row of regions.
    region: str
    #: In a row of all_regions, the part of closing_minor that was between two regions at the cutoff.
    in_transit_minor: int


class RevenueRow(TypedDict):
    """RevenueRow is the roll-forward of deferred revenue over one month: opening + sold + imported + issued +
    transferred - taken_back - revenue - redeemed - breakage = closing.

    A grant's deferred revenue is its price times its unspent part, rounded up, so 3 credits for 1.00 earn 0.33,
    0.33 and 0.34. Beyond 1,000 unspent grants without terms, a wallet's further grants share one average price.
    Credits that repay a debt count as spent at once, even if the debt is that of an open hold; its release reverses
    that.

    A grant with a price counts as sold when it is recorded, even if it starts later. A plan's periods, and
    scheduled grants without a price, count as sold when they start. Credits are written off just after their end,
    so those that last through 31 January are February's breakage. A void of spent or expired credits reverses their
    revenue or breakage. Every correction counts in its own month, where a figure can therefore be negative. Each
    region reports its own wallets.
    """
    month: str
    #: WALLET or GIFT_CARD.
    kind: str
    #: The currency of the prices, and its number of decimal places.
    currency: str
    decimals: int
    #: The price of the credits that were unspent or held at the start.
    opening_minor: int
    sold_minor: int
    imported_minor: int
    #: Store credit for returns.
    issued_minor: int
    #: What has come from wallets outside this row, less what has gone to them.
    transferred_minor: int
    #: Voids and defunds, less their undos.
    taken_back_minor: int
    #: The price of the credits that have paid for charges, less refunds.
    revenue_minor: int
    #: The same for orders, whose sale the shop has booked itself.
    redeemed_minor: int
    #: The price of the credits that have expired or were forfeited.
    breakage_minor: int
    closing_minor: int
    #: By how much the face value of the redeemed credits exceeds redeemed_minor.
    discount_minor: int
    #: The part of imported_minor that is the net change of bought balances under a release that recorded no
    #: revenue.
    unrecorded_minor: int
    #: The part of closing_minor whose credits ended with the month. They are no longer owed, and are the next
    #: month's breakage. Unset until expiry has passed the month's end, which takes about 15 minutes. It stays unset
    #: if the period does not end on a quarter of an hour, or ended under a release that did not record this.
    ended_minor: NotRequired[int]


class UnearnedRow(TypedDict):
    """UnearnedRow is the usage of one month that has brought no revenue, net of refunds.
    """
    month: str
    #: The unit of the credits, and its number of decimal places.
    currency: str
    decimals: int
    free_minor: int
    #: Bought credits in a custom unit that have no price.
    unpriced_minor: int
    #: Spending into debt, less what credits have repaid.
    unpaid_minor: int


class GetReportResponse(TypedDict):
    """GetReportResponse has at most 10,000 rows. Months in which all figures of a budget are zero are omitted.
    """
    cutoff_time: NotRequired[str]
    time_zone: str
    #: One row per promotion budget and month. A wallet is listed only if the scope names it.
    budgets: List[ReportRow]
    #: Totals per funder, kind, currency and month.
    funders: List[ReportRow]
    #: Totals of wallets and of gift cards per currency and month.
    liabilities: List[ReportRow]
    #: What each funder bears, per kind, currency and month; only spent_minor and refunded_minor are set. A quote's
    #: funders share its benefit, and the budget's funder bears any other. The scope's funder selects among these
    #: funders.
    shares: List[ReportRow]
    #: The liabilities by origin; only spent_minor, refunded_minor and outstanding_minor are set.
    origins: List[ReportRow]
    #: One row per shared budget, month and region.
    regions: List[ReportRow]
    #: One row per shared budget and month, for all regions and the funds in transit together.
    all_regions: List[ReportRow]
    #: The regions that did not report, because they are unreachable. The rows lack their shares, and funds that are
    #: not known to have reached them count as in transit.
    missing_regions: List[str]
    #: The deferred revenue of wallets and of gift cards, per month and currency.
    revenue: List[RevenueRow]
    #: The usage that has brought no revenue, per month and unit.
    unearned: List[UnearnedRow]


class SalesRow(TypedDict):
    """SalesRow is what a campaign has sold. An order counts once, on the day on which it first spends the campaign,
    if it has a total. An order with two campaigns counts for both.
    """
    #: Empty in a row of totals.
    day: str
    budget: str
    currency: str
    orders: int
    #: The totals of those orders. The figure is gross: discounts and returns are not deducted. The export of sales
    #: has both.
    sales_minor: int
    #: What the campaign has spent on any order, less what refunds have returned to it.
    cost_minor: int
    #: The part of orders and sales_minor that another campaign has counted first. Subtract it when you add up
    #: campaigns.
    shared_orders: int
    shared_sales_minor: int


class CreditsRow(TypedDict):
    """CreditsRow is one day of all wallets, or of all gift cards. Credits in a custom unit that are sold for money
    have their amounts in the row of that unit, and their prices in the row of the currency.
    """
    day: str
    #: WALLET or GIFT_CARD.
    kind: str
    currency: str
    #: Bought and free credits that were added, less those withdrawn.
    funded_minor: int
    #: Credits that were spent, less refunds.
    used_minor: int
    #: Credits that are unspent or held at the end of the day.
    outstanding_minor: int
    #: The price of the credits that were sold.
    sold_minor: int
    #: The price of the credits that were used: the sum of revenue_minor and redeemed_minor in a RevenueRow.
    earned_minor: int
    #: The price of the outstanding credits.
    deferred_minor: int


class GetSalesResponse(TypedDict):
    """GetSalesResponse has one row per campaign and currency in each list. Rows whose figures are all zero are
    omitted.
    """
    #: The rows of each day, oldest first.
    days: List[SalesRow]
    #: Their totals.
    totals: List[SalesRow]
    #: The totals from the start of each campaign through the last day.
    lifetime: List[SalesRow]
    #: The days that the response covers, such as 2026-04-15.
    first_day: str
    last_day: str
    #: True if there are no rows because the order index is off or is being built, or because there would be too
    #: many.
    unavailable: bool
    #: The figures of all wallets and gift cards, per day, kind and currency, oldest first.
    credits: List[CreditsRow]


#: CodeSalesKind says which orders a row of sales has.
CodeSalesKind = Literal[
    "CODE_SALES_KIND_UNSPECIFIED",
    # Those with one shared code.
    "CODE_SALES_KIND_SHARED_CODE",
    # Those with the unique codes of one batch.
    "CODE_SALES_KIND_BATCH",
    # Those with a code that no other row has, such as one that was issued to a customer.
    "CODE_SALES_KIND_OTHER_CODES",
    # Those without a code, such as an automatic discount's.
    "CODE_SALES_KIND_NO_CODE",
]


class CodeSalesRow(TypedDict):
    """CodeSalesRow is what some codes of a campaign have sold in one currency. Its figures are those of SalesRow.
    """
    kind: CodeSalesKind
    #: Set for a shared code. If its text was reused, the row has all codes with that text, and the id of the
    #: latest.
    code: str
    code_id: str
    #: Set for a batch.
    batch_id: str
    currency: str
    orders: int
    sales_minor: int
    cost_minor: int
    shared_orders: int
    shared_sales_minor: int


class GetCodeSalesResponse(TypedDict):
    #: The shared codes and batches with the 1,000 largest sales, largest first, then the other codes, and then the
    #: orders without a code. They add up to the totals of GetSales. Rows whose figures are all zero are omitted.
    rows: List[CodeSalesRow]
    #: The days that the response covers, such as 2026-04-15.
    first_day: str
    last_day: str


#: ExportDataset selects the rows of an export.
ExportDataset = Literal[
    # Defaults to entries.
    "EXPORT_DATASET_UNSPECIFIED",
    # The ledger entries of the period.
    "EXPORT_DATASET_ENTRIES",
    # The attempts of orders and charges that were created in the period, as they were at the cutoff.
    "EXPORT_DATASET_ORDERS",
    # Each wallet's opening balance, the entries that changed it, and its closing balance.
    "EXPORT_DATASET_STATEMENTS",
    # The roll-forward of each budget and wallet, by month.
    "EXPORT_DATASET_REPORT",
    # The coupon codes that were created in the period, with their current state and uses. Bearer codes are masked
    # as in CouponService.ListCodes.
    "EXPORT_DATASET_CODES",
    # The administrative calls of the period that write no entries, with their actors and outcomes.
    "EXPORT_DATASET_ACTIVITY",
    # The wallets that were created in the period, with their current balances: a row for each grant, and one for
    # the rest.
    "EXPORT_DATASET_WALLETS",
    # The current usage of limits by subject and period, and of codes by customer.
    "EXPORT_DATASET_USAGE",
    # Each funder's share of each payment and refund of the period; see GetReportResponse.shares.
    "EXPORT_DATASET_SHARES",
    # Each grant's part of each payment from a wallet and of each refund to one.
    "EXPORT_DATASET_SPENDING",
    # Balanced debits and credits per day, budget and movement.
    "EXPORT_DATASET_JOURNAL",
    # Each wallet's balance and deferred revenue at the cutoff. Empty wallets are omitted.
    "EXPORT_DATASET_BALANCES",
    # The rows of GetReportResponse.revenue.
    "EXPORT_DATASET_REVENUE",
    # The same figures as a journal in money, with one balanced entry per month or day, and currency. The scope must
    # have a period_end.
    "EXPORT_DATASET_POSTINGS",
    # The account at the cutoff of each order with a total that first spent a benefit in the period. An earlier
    # order that has changed in the period has a row with the differences.
    "EXPORT_DATASET_SALES",
    # The rows behind the revenue: one for each transaction that sold, imported, issued or took back a wallet's
    # credits.
    "EXPORT_DATASET_REVENUE_DETAILS",
]


#: ExportFormat selects the file format. In CSV, text that would start a formula gets a leading apostrophe.
ExportFormat = Literal[
    # Defaults to CSV.
    "EXPORT_FORMAT_UNSPECIFIED",
    # CSV with amounts in minor units.
    "EXPORT_FORMAT_CSV",
    "EXPORT_FORMAT_PARQUET",
    # CSV for spreadsheets, with amounts in major units, local times, and an apostrophe before text that a
    # spreadsheet would change, such as 007.
    "EXPORT_FORMAT_SPREADSHEET",
    # The CSV template of Xero's manual journals, for postings in one currency.
    "EXPORT_FORMAT_XERO",
]


class ExportResponse(TypedDict):
    #: The next bytes of the file.
    data: Bytes
    #: A suggested name for the file, its media type, and its cutoff. They are the same in every response.
    file_name: str
    content_type: str
    cutoff_time: NotRequired[str]
    #: True in the last response, which also has the number of rows.
    done: bool
    rows: int


SagaState = Literal[
    "SAGA_STATE_UNSPECIFIED",
    "SAGA_STATE_RUNNING",
    # The saga's steps are being undone.
    "SAGA_STATE_COMPENSATING",
    # A confirm or cancel message failed permanently. The saga needs manual review.
    "SAGA_STATE_STUCK",
    "SAGA_STATE_STOPPED",
    "SAGA_STATE_COMPLETED",
    "SAGA_STATE_COMPENSATED",
]


SagaStepState = Literal[
    "SAGA_STEP_STATE_UNSPECIFIED",
    "SAGA_STEP_STATE_WAITING",
    "SAGA_STEP_STATE_TRYING",
    "SAGA_STEP_STATE_DONE",
    # The participant rejected the step, so it had no effect.
    "SAGA_STEP_STATE_REFUSED",
    # The participant did not respond. The step may have taken effect.
    "SAGA_STEP_STATE_UNCERTAIN",
    "SAGA_STEP_STATE_CONFIRMING",
    "SAGA_STEP_STATE_CONFIRMED",
    "SAGA_STEP_STATE_CANCELLING",
    "SAGA_STEP_STATE_CANCELLED",
    # The step was never sent.
    "SAGA_STEP_STATE_SKIPPED",
    # The step's confirm or cancel message failed permanently.
    "SAGA_STEP_STATE_STUCK",
]


class SagaStep(TypedDict):
    step: str
    state: SagaStepState
    #: The number of times the message for the current state was sent.
    tries: int
    error: str
    #: The participant's response to the try message, as JSON.
    result: str


class SagaEvent(TypedDict):
    time: NotRequired[str]
    #: The step that the event belongs to. Empty for the saga as a whole.
    step: str
    text: str


class Saga(TypedDict):
    saga_id: str
    #: The name of the saga's definition.
    name: str
    state: SagaState
    steps: List[SagaStep]
    input: Dict[str, str]
    create_time: NotRequired[str]
    end_time: NotRequired[str]
    #: The time of the next retry or response timeout.
    due_time: NotRequired[str]
    #: Why the saga is being, or was, compensated.
    reason: str
    #: The saga's human-readable history. ListSagas omits it.
    story: List[SagaEvent]
    #: The saga's definition as JSON, with defaults filled in. The paths and query values of its URLs are "***".
    #: ListSagas omits it.
    definition: str


class StartSagaResponse(TypedDict):
    saga: NotRequired[Saga]
    replayed: bool


class GetSagaResponse(TypedDict):
    saga: NotRequired[Saga]


class ListSagasResponse(TypedDict):
    sagas: List[Saga]
    #: Empty on the last page.
    next_page_token: str


class CompensateSagaResponse(TypedDict):
    saga: NotRequired[Saga]


class RetrySagaResponse(TypedDict):
    saga: NotRequired[Saga]


class StopSagaResponse(TypedDict):
    saga: NotRequired[Saga]


class ResumeSagaResponse(TypedDict):
    saga: NotRequired[Saga]


class SettleSagaStepResponse(TypedDict):
    saga: NotRequired[Saga]
