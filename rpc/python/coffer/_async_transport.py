"""HTTP for asyncio, with aiohttp."""

from __future__ import annotations

import asyncio
from typing import Any, AsyncContextManager, AsyncGenerator, Awaitable, Callable, Mapping

try:
    import aiohttp
except ModuleNotFoundError as missing:
    raise ModuleNotFoundError("AsyncClient requires aiohttp: install it, or this package with the extra [asyncio]", name=missing.name) from missing

from . import _keepalive, _process, _regions
from ._call import ENVELOPE, Answer, Call, StreamCall, UnaryCall
from ._error import CofferError
from ._options import Options
from ._queue import NewWorkQueue, Overflow
from ._slots import Slots
from ._throttle import NEW_WORK

_MAX_CONNECTIONS: int = 100  # for each class of new work, and again for all other calls; further calls wait, within their attempt's timeout
_MAX_IDLE: float = 4.0  # seconds for which an unused connection is kept
_NETWORK_FAULTS = (OSError, EOFError, asyncio.TimeoutError, aiohttp.ClientError)


class _Pool:
    """One process's connections to a server, and the calls that wait for them."""

    def __init__(self) -> None:
        self.session: aiohttp.ClientSession | None = None  # opened by the first call, because it needs a running loop

        # A busy server keeps holds waiting. If they could take all connections, a commit would wait behind thousands.
        # So would a hold behind views, which the server keeps waiting even longer.
        self.new_work: dict[str, NewWorkQueue] = {work: NewWorkQueue(_MAX_CONNECTIONS) for work in set(NEW_WORK.values())}
        self.other_calls: Slots = Slots(_MAX_CONNECTIONS)


class AsyncTransport:
    """Sends calls to one server, over one pool of connections per process, and one connection per stream."""

    def __init__(self, options: Options, sleep: Callable[[float], Awaitable[None]]) -> None:
        self._options, self._sleep = options, sleep
        self._regions: dict[str, AsyncTransport] = {name: AsyncTransport(other, sleep) for name, other in options.regions.items()}
        self._pools: _process.PerProcess[_Pool] = _process.PerProcess(_Pool)

    async def unary(self, method: str, fields: Mapping[str, Any]) -> dict[str, Any]:
        """Sends a call, follows its redirects to known regions, and returns the response."""
        home = self._regions.get(_regions.of_request(method, fields))
        if home is not None:
            return await home._send(UnaryCall(home._options, method, fields))

        call = UnaryCall(self._options, method, fields)
        try:
            response = await self._send(call)
        except CofferError as error:
            there = self._regions.get(_regions.of_error(error))
            if there is None:
                raise
            return await there._send(UnaryCall(there._options, method, fields, call))

        for redirect in _regions.of_response(method, fields, response):
            there = self._regions.get(redirect.region)
            if there is not None:
                answer = await there._send(UnaryCall(there._options, method, redirect.fields, call))
                response = redirect.merge(response, answer)
        return response

    async def _send(self, call: UnaryCall) -> dict[str, Any]:
        """Sends a call to this server, and retries it while that is safe and may help."""
        while True:
            answer = call.throttle() or await self._attempt(call)
            if answer.ok:
                call.succeeded()
                return answer.body
            await self._sleep(call.retry_delay(answer))

    async def stream(self, method: str, fields: Mapping[str, Any]) -> AsyncGenerator[dict[str, Any], None]:
        """Yields the messages of a server stream."""
        call = StreamCall(self._options, method, fields)
        timeout = aiohttp.ClientTimeout(connect=self._options.attempt_timeout)  # a stream may be idle
        try:
            async with aiohttp.ClientSession(connector=_Connector(self._options), timeout=timeout) as session, self._post(session, call) as response:
                if not call.has_begun(response.status, response.headers.get("Content-Type")):
                    raise call.error(call.parse(response.status, response.reason, await response.read()))

                transport = response.connection.transport if response.connection else None
                if transport is not None:  # otherwise the whole stream has arrived
                    _keepalive.enable(transport.get_extra_info("socket"))

                while True:
                    flags, size = ENVELOPE.unpack(await response.content.readexactly(ENVELOPE.size))
                    message = call.message(flags, await response.content.readexactly(size))
                    if message is None:
                        return
                    yield message
                    call.check_process()
        except _NETWORK_FAULTS + (ValueError,) as cause:
            raise call.error(call.unanswered(cause)) from cause

    async def close(self) -> None:
        """Closes the connections of this process's pool."""
        pool = self._pools.get()
        session, pool.session = pool.session, None
        if session is not None:
            await session.close()
        for there in self._regions.values():
            await there.close()

    async def _attempt(self, call: UnaryCall) -> Answer:
        try:
            timeout = call.timeout()
        except TimeoutError as cause:
            return call.unanswered(cause)

        # Before Python 3.12, asyncio.wait_for can lose a cancellation, and aiohttp rounds its own timeouts up.
        exchange = asyncio.create_task(self._exchange(call, timeout))
        try:
            done, _ = await asyncio.wait([exchange], timeout=timeout)
        finally:
            exchange.cancel()  # closes the connection of an unfinished exchange

        if not done:
            return call.unanswered(TimeoutError("timed out"))
        return exchange.result()

    async def _exchange(self, call: UnaryCall, timeout: float) -> Answer:
        pool = self._pools.get()
        turn = pool.new_work[call.new_work].turn(timeout, call.in_flood()) if call.new_work else pool.other_calls.hold_async(timeout)

        try:
            async with turn, self._post(self._open_pool(), call) as response:
                return call.parse(response.status, response.reason, await response.read())
        except Overflow:
            return call.overflow()
        except aiohttp.InvalidURL:  # a ValueError, which no retry can fix
            raise
        except _NETWORK_FAULTS as cause:
            return call.unanswered(cause)

    def _open_pool(self) -> aiohttp.ClientSession:
        pool = self._pools.get()
        if pool.session is None:
            pool.session = _new_session(self._options)
        return pool.session

    def _post(self, session: aiohttp.ClientSession, call: Call) -> AsyncContextManager[aiohttp.ClientResponse]:
        url = f"{self._options.url.scheme}://{self._options.url.netloc}{call.path}"
        # A redirect could expose the token.
        return session.post(url, data=call.body, headers=call.headers, allow_redirects=False, trace_request_ctx={"call": call})


class _Connector(aiohttp.TCPConnector):
    """A pool that bounds its handshakes. It does not bound its connections, because the transport does."""

    def __init__(self, options: Options) -> None:
        self._opened_in: _process.Process = _process.current()

        # A machine that dies closes no connection. Idle ones expire within an attempt, so that its retry gets none of them.
        super().__init__(limit=0, keepalive_timeout=min(options.attempt_timeout, _MAX_IDLE))
        self._handshakes: Slots = options.handshakes

    # aiohttp closes connections when it finalizes a connector or a response, unless this flag is set. In a child, that
    # would end the parent's TLS sessions, and remove the parent's sockets from the epoll instance that both share.
    @property
    def _closed(self) -> bool:
        return self._was_closed or _process.current() != self._opened_in

    @_closed.setter
    def _closed(self, closed: bool) -> None:
        self._was_closed = closed

    # aiohttp calls this only if no connection is free. Its public trace hooks leak an entry of the pool when cancelled.
    async def _create_connection(self, req: aiohttp.ClientRequest, *args: Any, **kwargs: Any) -> Any:
        _, _, method = req.url.path.rpartition("/coffer.v1.")
        async with self._handshakes.hold_async(is_new_work=method in NEW_WORK):
            return await super()._create_connection(req, *args, **kwargs)


def _new_session(options: Options) -> aiohttp.ClientSession:
    trace = aiohttp.TraceConfig()
    trace.on_request_headers_sent.append(_mark_sent)

    return aiohttp.ClientSession(
        connector=_Connector(options), cookie_jar=aiohttp.DummyCookieJar(),
        timeout=aiohttp.ClientTimeout(total=None), trace_configs=[trace])


async def _mark_sent(session: object, context: Any, params: object) -> None:
    context.trace_request_ctx["call"].sent = True
