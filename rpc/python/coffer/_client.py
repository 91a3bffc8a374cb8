"""The client and its services."""

from __future__ import annotations

import time
from typing import Any, Callable, Dict, Mapping, cast

from ._codec import decode_amounts
from ._options import Options, Region
from ._transport import Transport
from .v1 import services
from .v1.orders import Orders

Json = Dict[str, Any]


class Client:
    """A client for a Coffer server, with one attribute per service. It is safe for use by multiple threads.

    A process that forks can keep using it: each child opens its own connections.

    Calls are retried unchanged, so a command takes effect once for its key. A retry returns the order as it is now.
    A call that fails raises CofferError.
    """

    def __init__(self, base_url: str, *, token: str = "", plain_token: bool = False, tenant: str = "", max_attempts: int = 8,
                 attempt_timeout: float = 5.0, deadline: float | None = None, sleep: Callable[[float], None] = time.sleep,
                 regions: Mapping[str, Region] | None = None, resent: bool = False) -> None:
        """The token is sent over http:// only to loopback addresses, unless plain_token is set because another layer
        encrypts the connection. tenant is optional if the token is for one tenant.

        attempt_timeout is how many seconds an attempt waits for a silent server. deadline is how many seconds a call may
        take in all, with its retries. It does not apply to streams. Without it, the calls of orders take at most 5 seconds.

        regions lists the other regions by name. A call whose answer names one of them is sent there, with that region's token.

        resent marks every call as resent after a restore, so that a waiting store accepts it. The token needs the role resender.
        """
        options = Options(base_url, token, plain_token, tenant, max_attempts, attempt_timeout, deadline, regions, resent)
        self._transport: Transport = Transport(options, sleep)
        self._orders_transport: Transport = Transport(options.for_orders(), sleep)

        self.orders: Orders = Orders(self._orders_transport)
        self.approvals: services.ApprovalService = services.ApprovalService(self._transport)
        self.budgets: services.BudgetService = services.BudgetService(self._transport)
        self.cases: services.CaseService = services.CaseService(self._transport)
        self.credits: services.CreditService = services.CreditService(self._transport)
        self.events: services.EventService = services.EventService(self._transport)
        self.facts: services.FactService = services.FactService(self._transport)
        self.ledger: services.LedgerService = services.LedgerService(self._transport)
        self.coupons: services.CouponService = services.CouponService(self._transport)
        self.limits: services.LimitService = services.LimitService(self._transport)
        self.operator: services.OperatorService = services.OperatorService(self._transport)
        self.payments: services.PaymentService = services.PaymentService(self._transport)
        self.queue: services.QueueService = services.QueueService(self._transport)
        self.imports: services.ImportService = services.ImportService(self._transport)
        self.keys: services.KeyService = services.KeyService(self._transport)
        self.customers: services.CustomerService = services.CustomerService(self._transport)
        self.reports: services.ReportService = services.ReportService(self._transport)
        self.reservations: services.ReservationService = services.ReservationService(self._transport)
        self.sagas: services.SagaService = services.SagaService(self._transport)
        self.sinks: services.SinkService = services.SinkService(self._transport)

    def close(self) -> None:
        """Closes the calling thread's connections. The thread's next call opens a new one."""
        self._transport.close()
        self._orders_transport.close()

    def call(self, method: str, /, **fields: Any) -> Json:
        """Makes a unary call by name, such as call("BudgetService/ListBudgets", page_size=10).

        In the response, amounts are ints. Other 64-bit integers are strings, and bytes are base64 strings.
        """
        return cast(Json, decode_amounts(self._transport.unary(method, fields)))
