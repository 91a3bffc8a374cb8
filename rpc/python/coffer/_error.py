"""The error of a failed call."""

from __future__ import annotations

from typing import Any, Mapping

# The status codes of calls that were not applied and that a retry cannot fix.
REJECTIONS: frozenset[str] = frozenset({
    "invalid_argument", "not_found", "already_exists", "failed_precondition", "out_of_range", "resource_exhausted",
    "unimplemented", "unauthenticated", "permission_denied", "data_loss",
})


class CofferError(Exception):
    """The error of a call that failed after all its attempts."""

    def __init__(self, answer: Mapping[str, Any], attempts: int, unknown: bool) -> None:
        message = answer.get("message") or answer["code"]
        super().__init__(message + (f" (sent {attempts} times)" if attempts > 1 else "") + ("; the outcome is unknown" if unknown else ""))
        #: The machine-readable error code, such as "INSUFFICIENT_BUDGET". Empty if no Coffer server responded.
        self.reason: str = answer.get("reason", "")
        #: The invalid field, its value and the allowed values.
        self.field: str = answer.get("field", "")
        self.value: str = answer.get("value", "")
        self.limit: str = answer.get("limit", "")
        #: The state of the reservation or budget, if it caused the error.
        self.state: str = answer.get("state", "")
        #: What to do next.
        self.next: str = answer.get("next", "")
        #: The milliseconds to wait before a retry, or 0 if the server asks for no delay.
        self.retry_after_ms: int = answer.get("retry_after_ms", 0)
        #: Whether more new work keeps arriving than the server can serve (OVERLOADED).
        self.flood: bool = answer.get("flood", False)
        #: The currency of the amounts in this error, if known.
        self.currency: str = answer.get("currency", "")
        #: The fields in which the command differs from the first command with the same key (IDEMPOTENCY_CONFLICT).
        self.differing_fields: list[str] = answer.get("differing_fields", [])
        #: The approval request that is pending (APPROVAL_REQUIRED) or was rejected.
        self.approval_id: str = answer.get("approval_id", "")
        #: The base URL of the region where the order belongs (WRONG_REGION).
        self.address: str = answer.get("address", "")
        #: The name of the other region that has the call's order, wallet or code.
        self.region: str = answer.get("region", "")
        #: The revision that is paid (ORDER_PAID).
        self.paid_revision: int = int(self.value) if self.reason == "ORDER_PAID" else 0
        #: The limits that the command would exceed (LIMIT_REACHED). "left" and "max" are ints.
        self.limits: list[dict[str, Any]] = [{**u, "left": int(u["left"]), "max": int(u["max"])} for u in answer.get("limits", [])]
        #: For a call on a whole order, the reason of each benefit that was rejected, by benefit key.
        self.benefits: dict[str, str] = {
            benefit["benefit_key"]: benefit["detail"]["reason"]
            for detail in answer.get("details", []) for benefit in detail.get("debug", {}).get("benefits", [])}
        #: The number of times that the call was sent.
        self.attempts: int = attempts
        #: True if the command may have taken effect. Retry it, or call resolve to determine its outcome.
        self.unknown: bool = unknown
        #: True if Coffer has neither accepted nor rejected the call, as during an outage or an overload.
        self.unanswered: bool = unknown or answer.get("code") not in REJECTIONS
