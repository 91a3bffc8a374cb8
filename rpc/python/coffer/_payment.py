"""A payment as its provider has it, and the adapters through which Billing asks for it."""

from __future__ import annotations

from dataclasses import dataclass
from datetime import datetime, timedelta
from typing import Protocol, Sequence

#: A renewal is paid some time after its period has begun. The credits of the last period must bridge that time, or their
#: expiry would refuse work, and nothing would be left to carry over. Stripe retries a card for two weeks.
RENEWAL_GRACE: timedelta = timedelta(days=15)


@dataclass(frozen=True)
class Reversal:
    """Money that has gone back to the payer, by a refund or a dispute. A won dispute or a failed refund adds a negative one."""

    #: The provider's ID. A dispute and its win may share one.
    id: str
    amount: int
    #: True if you chose to pay the money back, so that spent credits are forgiven. A dispute takes them back.
    refund: bool

    def __post_init__(self) -> None:
        _check(type(self.amount) is int, "amount", self.amount, "an int, in minor units")
        _check(isinstance(self.refund, bool), "refund", self.refund, "True for a refund, or False for a dispute")


@dataclass(frozen=True)
class Payment:
    """A payment as your provider has it now. Store what it buys in its metadata when you create it, and never change that."""

    id: str
    wallet: str
    credits: int
    #: In the minor units of the reversals.
    price: int
    #: The price's currency, such as USD.
    currency: str
    #: Whether the money has arrived. It stays true after a reversal.
    paid: bool
    #: The period of a subscription's invoice, plus RENEWAL_GRACE. It counts from start_time.
    valid_for: timedelta | None = None
    #: In any order. Never change the amount of one.
    reversals: Sequence[Reversal] = ()
    #: The part of the price that is no revenue.
    tax: int = 0
    #: For a renewal, the IDs of the last period's invoice and its upgrades.
    replaces: Sequence[str] = ()
    #: The most unspent credits of those payments that carry over.
    carry_up_to: int = 0
    #: Grants the credits before the money arrives, as for a contract. If you give the invoice up, add a dispute.
    invoiced: bool = False
    #: The start of the period that is paid for, with a time zone. Defaults to the time of the grant.
    start_time: datetime | None = None
    #: Divides the credits into this many monthly grants. It requires start_time and valid_for.
    months: int = 0

    def __post_init__(self) -> None:
        _check(isinstance(self.id, str) and self.id != "", "id", self.id, "the provider's ID")
        _check(isinstance(self.currency, str) and self.currency != "", "currency", self.currency, 'a code such as "USD"')
        _check(isinstance(self.paid, bool), "paid", self.paid, "True or False")
        _check(isinstance(self.invoiced, bool), "invoiced", self.invoiced, "True or False")
        _check(type(self.months) is int and self.months >= 0, "months", self.months, "an int from 0")
        _check(not isinstance(self.replaces, str), "replaces", self.replaces, "a list of IDs")

        has_zone = isinstance(self.start_time, datetime) and self.start_time.utcoffset() is not None
        _check(self.start_time is None or has_zone, "start_time", self.start_time, "a datetime with a time zone")

        for name in "credits", "price", "tax", "carry_up_to":
            amount = getattr(self, name)
            _check(type(amount) is int and amount >= 0, name, amount, "an int from 0, in minor units")


def _check(is_valid: bool, name: str, value: object, allowed: str) -> None:
    if not is_valid:
        raise ValueError(f"{name} is {value!r} (allowed: {allowed})")


class Provider(Protocol):
    """Your adapter to the payment provider. Each method asks the provider, and never answers from a cache."""

    def payment(self, payment_id: str, /) -> Payment:
        """Returns a payment with all of its reversals."""


class TopUpProvider(Provider, Protocol):
    """An adapter that also supports Billing.top_up."""

    def last_top_up(self, wallet: str, /) -> Payment | None:
        """Returns the latest payment that buy_top_up has created for the wallet, in any state."""

    def top_ups_today(self, wallet: str, /) -> int:
        """Counts the payments that buy_top_up has created for the wallet in the last 24 hours."""

    def has_reversal(self, wallet: str, /) -> bool:
        """Reports whether the wallet has had a refund, or a dispute that you have not won, since its customer last agreed to top-ups."""

    def buy_top_up(self, wallet: str, idempotency_key: str, /) -> Payment:
        """Charges the customer's saved card for a pack. A repeated key must return the first payment."""


class AsyncProvider(Protocol):
    """A Provider for AsyncBilling."""

    async def payment(self, payment_id: str, /) -> Payment: ...


class AsyncTopUpProvider(AsyncProvider, Protocol):
    """A TopUpProvider for AsyncBilling."""

    async def last_top_up(self, wallet: str, /) -> Payment | None: ...

    async def top_ups_today(self, wallet: str, /) -> int: ...

    async def has_reversal(self, wallet: str, /) -> bool: ...

    async def buy_top_up(self, wallet: str, idempotency_key: str, /) -> Payment: ...
