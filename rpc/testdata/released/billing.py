"""Turns a payment provider's webhooks into usage credits, and tops wallets up. Copy this file into your service.

It keeps no state. A webhook only says which payment to look at, and each look repeats the payment's whole history under
the same idempotency keys. So webhooks may repeat, arrive in any order or run concurrently, and a crash loses nothing.
"""

from __future__ import annotations

import contextlib
import json
import logging
import uuid
from dataclasses import dataclass
from datetime import datetime, timedelta
from typing import TYPE_CHECKING, Any, Iterator, NamedTuple, Protocol

from coffer import Client, CofferError

if TYPE_CHECKING:
    from coffer.v1.messages import PreviewResponse, WalletChange

CURRENCY = "CREDIT"
MAX_KEY_BYTES = 128  # of a grant's name

# A renewal is paid some time after its period has begun. The credits of the last period must bridge that time, or their
# expiry would refuse work and buy a top-up.
RENEWAL_GRACE = timedelta(days=4)

# A renewal ends the credits that it replaces after this time, because a new expiry must be in the future when it arrives.
RENEWAL_OVERLAP = timedelta(seconds=3)

# The longest life of the free credits that pay for the spent part of a refund. They expire first, so they are spent first.
FORGIVEN_FOR = timedelta(minutes=2)

DAILY_TOP_UPS = 3  # for each wallet, so that a runaway client cannot drain a card

log = logging.getLogger(__name__)


@dataclass(frozen=True)
class Reversal:
    """Money that has gone back to the payer, by a refund or a dispute. A dispute that you win adds a negative one."""

    id: str  # a dispute and its win may share one
    amount: int
    refund: bool = False  # you chose to pay it back, so spent credits are forgiven; a dispute takes them back


@dataclass(frozen=True)
class Payment:
    """A payment as your provider has it now. Store wallet, credits, valid_for and replaces in its metadata when you create it."""

    id: str
    wallet: str
    credits: int
    price: int  # in the minor units of the reversals
    paid: bool  # whether the money has arrived; it stays true after a reversal
    valid_for: timedelta | None = None  # the period of a subscription's invoice, plus RENEWAL_GRACE
    reversals: tuple[Reversal, ...] = ()  # oldest first
    currency: str | None = None  # of the price, such as USD; without it, the credits earn no revenue
    tax: int = 0  # the part of the price that is no revenue
    replaces: tuple[str, ...] = ()  # for a renewal, the IDs of the last period's invoice and its upgrades


class Provider(Protocol):
    """Your adapter to the payment provider. Each method asks the provider, and never answers from a cache."""

    def payment(self, payment_id: str) -> Payment:
        """Returns a payment with all of its reversals."""

    def last_top_up(self, wallet: str) -> Payment | None:
        """Returns the latest payment that buy_top_up has created for the wallet, in any state."""

    def top_ups_today(self, wallet: str) -> int:
        """Counts the payments that buy_top_up has created for the wallet in the last 24 hours."""

    def has_reversal(self, wallet: str) -> bool:
        """Reports whether the wallet has had a refund, or a dispute that you have not won, since its customer last agreed to top-ups."""

    def buy_top_up(self, wallet: str, idempotency_key: str) -> Payment:
        """Charges the customer's saved card for a pack. A repeated key must return the first payment."""


class _Share(NamedTuple):
    """What a void would take from one wallet."""

    wallet: str
    unspent: int
    unforgiven: int  # the spent credits for which the wallet has no free ones yet


class Billing:
    """Keeps wallets in step with their payments. If a method raises, fail the webhook, so that it is sent again."""

    def __init__(self, coffer: Client, provider: Provider, daily_top_ups: int = DAILY_TOP_UPS) -> None:
        self._credits = coffer.credits
        self._coffer = coffer
        self._provider = provider
        self._daily_top_ups = daily_top_ups

    def sync(self, payment_id: str) -> None:
        """Call this for every webhook about a payment, its refunds or its disputes.

        It raises APPROVAL_REQUIRED while a grant or void waits, and the payment's later steps wait too. It also raises
        for a new payment to a wallet that was closed without a merge: refund that payment, and cancel the subscription.

        Never change the valid_for of a payment that was granted. Look at the payment before you undo a void by hand,
        because the undo returns the credits even if the money is gone.
        """
        self._apply(self._provider.payment(payment_id))

    def top_up(self, wallet: str) -> None:
        """Buys a pack if the wallet is below its alert. Call this for every alert, and when work lacks credits.

        To resume after a declined top-up, have the customer pay a top-up themselves, and return that payment from
        last_top_up. A frozen wallet gets no top-up, and neither does a wallet that a void has left below its alert.
        """
        last = self._provider.last_top_up(wallet)
        if last is not None:
            self._apply(last)  # its webhook may be late, and the balance must include it

            # A purchase that is pending may still arrive, and one that was declined is not to be repeated.
            if not last.paid:
                return

        if self._provider.has_reversal(wallet) or not self._has_run_low(wallet) or self._is_at_ceiling(wallet):
            return

        # Whoever has seen the same last top-up sends the same key, so concurrent calls buy once.
        key = _key("top-up", wallet, last.id if last else "")
        self._apply(self._provider.buy_top_up(wallet, key))

    def _is_at_ceiling(self, wallet: str) -> bool:
        if not hasattr(self._provider, "top_ups_today"):
            log.warning("top-ups have no daily ceiling, because the provider's adapter lacks top_ups_today")
            return False
        return self._provider.top_ups_today(wallet) >= self._daily_top_ups

    def _has_run_low(self, wallet: str) -> bool:
        """Reports whether the wallet is below its alert, and no void has a part in that."""
        state = self._credits.get_wallet(wallet=wallet)["wallet"]
        alert = state["policy"]["alert_below_minor"]

        # Held credits count, because most of a hold usually returns.
        unspent = state["balance_minor"] + state["held_minor"]
        if state["state"] != "BUDGET_STATE_OPEN" or alert == 0 or unspent >= alert:
            return False

        # The provider knows neither of voids by hand, nor of those that reach transferred credits.
        token = None
        while token != "":
            page = self._credits.statement(wallet=wallet, by_job=True, newest_first=True, page_token=token)
            for row in page["rows"]:
                if row["balance_minor"] >= alert:
                    return True
                if row["kind"] == "STATEMENT_ROW_KIND_VOID":
                    return False
            token = page["next_page_token"]
        return True

    def _apply(self, payment: Payment) -> None:
        if not payment.paid:
            return

        grant = _grant_name(payment)
        wallet = self._grant(payment, payment.wallet, grant)

        for replaced in payment.replaces:
            self._end(self._provider.payment(replaced))

        # A void takes less than it asks for if somebody has taken credits by hand. Its replay reports the same amount.
        taken = 0
        for count, reversal in enumerate(payment.reversals, 1):
            due = _credits_reversed(payment, count) - taken
            uses_of_id = sum(earlier.id == reversal.id for earlier in payment.reversals[:count])
            key = f"reversal/{_key(payment.id, reversal.id, uses_of_id)}"

            if reversal.refund and reversal.amount > 0:
                taken += self._refund(payment, count, wallet, key)
            elif due > 0:
                taken += self._void(wallet, grant, due, key)
            elif due < 0:
                with _done_if("IDEMPOTENCY_CONFLICT"):
                    self._credits.undo_void(wallet=wallet, grant=grant, amount_minor=-due, up_to=True, idempotency_key=key)
                taken += due

    def _end(self, payment: Payment) -> None:
        """Lets the credits of a period expire, because the next period is paid."""
        if not payment.paid:
            return

        # The period's own webhook may be late, and must not start it afterwards.
        grant = _grant_name(payment)
        home = self._grant(payment, payment.wallet, grant)

        # Transferred credits have an expiry of their own. They are in the wallets that a void would reach.
        reached = _open_wallets(self._preview_void(home, grant, payment.credits, _new_key(), into_debt=True, up_to=True))

        for wallet in sorted({self._current(home), *reached}):
            end = self._now(wallet) + RENEWAL_OVERLAP
            update: Any = {"wallet": wallet, "grant": grant, "expire_time": end, "idempotency_key": f"renewal/{_key(payment.id, wallet)}"}

            # An approval would come after the new expiry.
            if self._coffer.reservations.preview(update_grant=update)["approvals_required"]:
                log.warning("%s lasts through its grace period in wallet %s, because ending it needs approval", grant, wallet)
                continue

            # A repetition has another time, or finds that the grant has expired.
            with _done_if("IDEMPOTENCY_CONFLICT", "GRANT_NOT_FOUND"):
                self._credits.update_grant(**update)

    def _refund(self, payment: Payment, count: int, wallet: str, key: str) -> int:
        """Takes back the credits of a payment's reversal number count, which is a refund, and returns how many they are."""
        grant = _grant_name(payment)
        refunded = _credits_reversed(payment, count) - _credits_reversed(payment, count - 1)
        paid_for = payment.credits - _credits_reversed(payment, count)

        # Support has voided 200 of 1,000 by hand, and refunds their price. The 800 that are left are paid for, so none is due.
        left = self._voidable(wallet, grant, payment.credits, into_debt=True)
        due = min(refunded, left - paid_for)

        if due > 0:
            self._void_forgiving(wallet, grant, due, key)
        self._end_forgiving(wallet, grant, payment.credits, key)
        return refunded

    def _void_forgiving(self, wallet: str, grant: str, due: int, key: str) -> None:
        """Grants as many free credits as the void will find spent in each wallet, so that it takes nothing from other packs.

        A month of 1,000 is refunded after 600 were used. The void takes the other 400, and 600 free credits.
        """
        # A void that is already done changes no wallet.
        preview = self._preview_void(wallet, grant, due, key, into_debt=True, up_to=True)
        shares = [self._share(change, grant, key) for change in _open_wallets(preview).values()]
        free_grants = [self._free_grant(share, key) for share in shares if share.unforgiven > 0]

        # An approval would come after the free credits' end.
        previews = [preview, *(self._coffer.reservations.preview(grant=free) for free in free_grants)]
        if any(step["approvals_required"] for step in previews):
            self._void_unspent(shares, grant, due, key)
            return

        for free in free_grants:
            with _done_if("IDEMPOTENCY_CONFLICT"):
                self._credits.grant(**free)
        self._void(wallet, grant, due, key)

    def _share(self, change: WalletChange, grant: str, key: str) -> _Share:
        before, after = change["before"], change["after"]
        taken = before["balance_minor"] - after["balance_minor"]
        unspent = self._voidable(after["wallet"], grant, taken, into_debt=False) if taken > 0 else 0

        is_forgiven = any(other["grant"].startswith(f"forgiven/{key}/") for other in before["grants"])
        return _Share(after["wallet"], unspent, 0 if is_forgiven else taken - unspent)

    def _free_grant(self, share: _Share, key: str) -> Any:
        # Concurrent webhooks share the key. After a crash before the void, the credits expire, and a retry needs a new key.
        minute = int(self._now(share.wallet).timestamp()) // 60
        return {
            "wallet": share.wallet, "amount_minor": share.unforgiven, "currency": CURRENCY, "free": True, "expires_in": FORGIVEN_FOR,
            "idempotency_key": f"forgiven/{key}/{_key(share.wallet, minute)}",
        }

    def _end_forgiving(self, wallet: str, grant: str, credits: int, key: str) -> None:
        """Ends a refund's free grants after its void. If they have paid for a hold of 620 that costs 40, the other 580 lapse."""
        # Wallets do not list used grants. An undo would refill them, so its preview finds them, also after a crash.
        undo: Any = {"wallet": wallet, "grant": grant, "amount_minor": credits, "up_to": True, "idempotency_key": _new_key()}

        for reached, change in _open_wallets(self._coffer.reservations.preview(undo_void=undo)).items():
            names = [other["grant"] for other in change["after"]["grants"] if other["grant"].startswith("forgiven/")]

            # Concurrent refunds may use each other's free credits, which must then last until they expire.
            if not all(name.startswith(f"forgiven/{key}/") for name in names):
                continue

            for name in names:
                self._credits.void_grant(wallet=reached, grant=name, keep_spent=True, idempotency_key=f"{name}/end")

    def _void_unspent(self, shares: list[_Share], grant: str, due: int, key: str) -> None:
        """Takes back only unspent credits. However late such a void is approved, it cannot reach other packs."""
        kept = due - sum(share.unspent for share in shares)
        if kept > 0:
            log.warning("%s is refunded, but %d credits stay booked as revenue, because forgiving them needs approval", grant, kept)

        # The last void has the refund's own key, which tells a repetition that the refund is done.
        holders = [share for share in shares if share.unspent > 0]
        for share in holders:
            own_key = key if share is holders[-1] else f"{key}/{_key(share.wallet)}"
            with _done_if("IDEMPOTENCY_CONFLICT"):
                self._credits.void_grant(wallet=share.wallet, grant=grant, amount_minor=share.unspent, idempotency_key=own_key)

    def _void(self, wallet: str, grant: str, due: int, key: str) -> int:
        """Takes back up to due credits of a grant, spent or not, and returns how many."""
        with _done_if("IDEMPOTENCY_CONFLICT"):  # an earlier look has found another amount due
            void = self._credits.void_grant(wallet=wallet, grant=grant, amount_minor=due, up_to=True, into_debt=True, idempotency_key=key)
            return void["removed_minor"] + void["expired_minor"]
        return due

    def _voidable(self, wallet: str, grant: str, most: int, into_debt: bool) -> int:
        """Returns how many credits a void could take, up to most. Without into_debt, those are the wallet's unspent ones."""
        preview = self._preview_void(wallet, grant, most, _new_key(), into_debt)
        error = preview.get("result", {}).get("error")
        if not error:
            return most

        if error["detail"]["reason"] not in ("INSUFFICIENT_BUDGET", "GRANT_ILLEGAL_STATE", "GRANT_NOT_FOUND"):  # too few are left, or none
            raise CofferError({"code": error["code"], **error["detail"]}, attempts=1, unknown=False)
        return error["detail"]["available_minor"]

    def _preview_void(self, wallet: str, grant: str, amount: int, key: str, into_debt: bool, up_to: bool = False) -> PreviewResponse:
        return self._coffer.reservations.preview(
            void_grant={"wallet": wallet, "grant": grant, "amount_minor": amount, "into_debt": into_debt, "up_to": up_to, "idempotency_key": key},
        )

    def _current(self, wallet: str) -> str:
        """Returns the wallet that has this wallet's credits after all merges."""
        successor = self._credits.get_wallet(wallet=wallet)["wallet"]["merged_into"]
        return self._current(successor) if successor else wallet

    def _now(self, wallet: str) -> datetime:
        """Returns Coffer's time, which may differ from this machine's."""
        cutoff = self._credits.statement(wallet=wallet, newest_first=True, page_size=1)["cutoff_time"]
        return datetime.fromisoformat(cutoff.replace("Z", "+00:00"))

    def _grant(self, payment: Payment, wallet: str, grant: str) -> str:
        """Grants a payment's credits to a wallet, or to the one that it was merged into before, and returns which."""
        price, price_currency = None, None
        if payment.currency:
            price, price_currency = payment.price - payment.tax, payment.currency.upper()

        try:
            # A duration, unlike a date, is still valid when the webhook is late.
            self._credits.grant(
                wallet=wallet, amount_minor=payment.credits, currency=CURRENCY, expires_in=payment.valid_for, idempotency_key=grant,
                price_minor=price, price_currency=price_currency,
            )
            return wallet
        except CofferError as error:
            # A merged wallet is closed, and the key conflicts once its successor has the grant.
            if error.reason not in ("BUDGET_ILLEGAL_STATE", "IDEMPOTENCY_CONFLICT"):
                raise
            successor = self._credits.get_wallet(wallet=wallet)["wallet"]["merged_into"]
            if not successor:
                raise
        return self._grant(payment, successor, grant)


@contextlib.contextmanager
def _done_if(*reasons: str) -> Iterator[None]:
    """Ignores the rejections which mean that a command has nothing left to do."""
    try:
        yield
    except CofferError as error:
        if error.reason not in reasons:
            raise


def _open_wallets(preview: PreviewResponse) -> dict[str, WalletChange]:
    """Returns the changes of a preview by wallet, without closed wallets, which accept no commands."""
    return {change["after"]["wallet"]: change for change in preview["wallets"] if change["after"]["state"] != "BUDGET_STATE_CLOSED"}


def _new_key() -> str:
    return str(uuid.uuid4())


def _grant_name(payment: Payment) -> str:
    name = f"payment/{payment.id}"
    return name if len(name.encode()) <= MAX_KEY_BYTES else f"payment/{_key(payment.id)}"


def _key(*parts: str | int) -> str:
    """Returns 36 characters that stand for the parts, however long those are."""
    return str(uuid.uuid5(uuid.NAMESPACE_OID, json.dumps(parts)))


def _credits_reversed(payment: Payment, count: int) -> int:
    """Returns the credits that are not paid for after the first count reversals, rounded up."""
    returned = sum(reversal.amount for reversal in payment.reversals[:count])
    if returned <= 0:
        return 0

    # A refund and a dispute can together exceed the price.
    if returned >= payment.price:
        return payment.credits
    return (payment.credits * returned + payment.price - 1) // payment.price
