"""Verification of webhook signatures."""

from __future__ import annotations

import base64
import hashlib
import hmac
import time
from typing import Mapping

_TOLERANCE_SECONDS: int = 300


def verify_webhook(headers: Mapping[str, str], body: bytes, keys: Mapping[str, str], now: float | None = None) -> str:
    """Verifies the signature of a webhook request and returns the event's id. Raises ValueError if it is invalid.

    keys maps key ids to secrets ("whsec_..."); during a rotation, pass both keys. body is the raw request body.
    Events are delivered at least once, so deduplicate them by id.
    After a restore, an event can come again under a new id, with data.resent; recognize it by your own ids.
    """
    header = {name.lower(): value for name, value in headers.items()}
    event, at, key, signatures = (header.get("webhook-" + name, "") for name in ("id", "timestamp", "key-id", "signature"))
    given: list[bytes] = [s.encode() for s in signatures.split() if s.startswith("v1,")]
    # During a rotation there are several signatures, and the header names the key of the first.
    secrets: list[str] = [s for name, s in keys.items() if (name == key or len(given) > 1) and s.startswith("whsec_")]
    if not event or not secrets:
        raise ValueError(f"webhook-key-id is {key!r}, which is not an active key")
    signed: bytes = f"{event}.{at}.".encode() + body
    wanted: list[bytes] = [b"v1," + base64.b64encode(hmac.digest(base64.b64decode(s[len("whsec_"):]), signed, hashlib.sha256)) for s in secrets]
    if not any(hmac.compare_digest(g, w) for g in given for w in wanted):
        raise ValueError(f"webhook-signature does not verify with key {key!r}")
    if not at.isdecimal() or abs((time.time() if now is None else now) - int(at)) > _TOLERANCE_SECONDS:
        raise ValueError(f"webhook-timestamp is {at!r}, more than {_TOLERANCE_SECONDS} seconds from now")
    return event
