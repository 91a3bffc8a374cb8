"""The client for asyncio, and its services."""

from __future__ import annotations

import asyncio
from typing import Any, Awaitable, Callable, Mapping, cast

from ._client import Json
from ._codec import decode_amounts
from ._options import Options, Region
from .v1 import async_services as services
from .v1.orders import AsyncOrders


class AsyncClient:
    """A Client for asyncio, with the same options, methods, retries and errors. It requires aiohttp.

    The tasks of one event loop can share it. Cancelling a call closes its connection and ends its retries. The outcome
    of a cancelled command is unknown: send it again, or release what it may have held.
    """

    def __init__(self, base_url: str, *, token: str = "", plain_token: bool = False, tenant: str = "", max_attempts: int = 8,
                 attempt_timeout: float = 5.0, deadline: float | None = None, sleep: Callable[[float], Awaitable[None]] = asyncio.sleep,
                 regions: Mapping[str, Region] | None = None, resent: bool = False) -> None:
        """See Client. Here, attempt_timeout bounds the whole of an attempt."""
        from ._async_transport import AsyncTransport  # imported here, so that the package works without aiohttp

        options = Options(base_url, token, plain_token, tenant, max_attempts, attempt_timeout, deadline, regions, resent)
        self._transport: AsyncTransport = AsyncTransport(options, sleep)
        self._orders_transport: AsyncTransport = AsyncTransport(options.for_orders(), sleep)

        self.orders: AsyncOrders = AsyncOrders(self._orders_transport)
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

    async def __aenter__(self) -> AsyncClient:
        return self

    async def __aexit__(self, *_: object) -> None:
        await self.close()

    async def close(self) -> None:
        """Closes the connections, except those of streams. The next call opens a new one."""
        await self._transport.close()
        await self._orders_transport.close()

    async def call(self, method: str, /, **fields: Any) -> Json:
        """Makes a unary call by name; see Client.call."""
        return cast(Json, decode_amounts(await self._transport.unary(method, fields)))
