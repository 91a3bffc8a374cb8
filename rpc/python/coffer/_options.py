"""A client's options. They are checked once, so that a mistake in them is never taken for a network fault."""

from __future__ import annotations

import copy
import math
import re
from typing import Mapping, NamedTuple
from urllib.parse import SplitResult, urlsplit

from ._process import PerProcess
from ._slots import Slots
from ._throttle import Throttles

_ORDERS_DEADLINE: float = 5.0  # seconds; short because a shopper is waiting

# A TLS handshake costs a server more than a checkout. Unbounded, 2,000 calls that time out together would start 2,000 more.
_MAX_HANDSHAKES: int = 16


class Region(NamedTuple):
    """Another region's address, and the token that it has issued."""

    base_url: str
    token: str = ""


class Options:
    """The server's address, the headers of every request, the bounds of a call, and what all calls to the server share."""

    def __init__(self, base_url: str, token: str, plain_token: bool, tenant: str, max_attempts: int, attempt_timeout: float, deadline: float | None,
                 regions: Mapping[str, Region] | None = None, resent: bool = False) -> None:
        self.url: SplitResult = _parse_url(base_url)

        local = re.fullmatch(r"localhost|127\.[\d.]+|::1", self.url.hostname or "")
        if token and self.url.scheme == "http" and not local and not plain_token:
            raise ValueError(f"the token would be sent to {self.url.hostname} in plain text: use https://, or set plain_token if another layer encrypts")
        if deadline is not None and not 0 < deadline < math.inf:
            raise ValueError(f"deadline is {deadline!r} (allowed: a positive number of seconds, or None)")

        self.headers: dict[str, str] = {}
        if token:
            self.headers["Authorization"] = "Bearer " + _header_value("token", token.strip())
        if tenant:
            self.headers["Coffer-Tenant"] = _header_value("tenant", tenant)
        if resent:
            self.headers["Coffer-Resent"] = "true"

        self.resent: bool = resent

        max_handshakes = _MAX_HANDSHAKES if self.url.scheme == "https" else math.inf
        self._handshakes: PerProcess[Slots] = PerProcess(lambda: Slots(max_handshakes))
        self._throttles: PerProcess[Throttles] = PerProcess(Throttles)

        self.max_attempts: int = max_attempts
        self.attempt_timeout: float = attempt_timeout
        self.deadline: float | None = deadline
        self.regions: dict[str, Options] = {
            name: Options(region.base_url, region.token, plain_token, tenant, max_attempts, attempt_timeout, deadline, resent=resent)
            for name, region in (regions or {}).items()}

    @property
    def handshakes(self) -> Slots:
        """The bound on the connections that this process opens at once."""
        return self._handshakes.get()

    @property
    def throttles(self) -> Throttles:
        """The throttles of this process."""
        return self._throttles.get()

    def for_orders(self) -> Options:
        """Returns the options of a checkout's calls, which always have a deadline. They share the throttles and the bound on handshakes."""
        options = copy.copy(self)
        options.deadline = self.deadline or _ORDERS_DEADLINE
        options.regions = {name: other.for_orders() for name, other in self.regions.items()}
        return options


def _parse_url(base_url: str) -> SplitResult:
    url = urlsplit(base_url)

    # Reading the port raises ValueError if it is malformed.
    has_server = url.hostname and url.port != 0 and not re.search(r"[\0- \x7f]", url.hostname) and url.username is None
    path_is_escaped = re.fullmatch(r"[!-~]*", url.path)
    if url.scheme not in ("http", "https") or not has_server or not path_is_escaped:
        raise ValueError(f'base_url is {base_url!r} (allowed: a URL such as "http://127.0.0.1:7420")')
    return url


def _header_value(option: str, value: str) -> str:
    if re.search(r"[^\t -~\x80-\xff]", str(value)):
        raise ValueError(f"{option} contains a line break or another character that cannot be sent in a header")
    return value
