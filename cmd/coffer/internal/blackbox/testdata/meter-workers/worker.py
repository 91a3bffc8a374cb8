"""A gateway that runs the commands of meter_workers_test.go. Its arguments are its kind, Coffer's URL and any journal."""

import asyncio
import contextlib
import sys
from typing import Any
from unittest import mock

from coffer import AsyncClient, AsyncMeter, Client, CofferError, Meter

kind, url, journal = sys.argv[1:]
is_blocking = kind == "blocking"
blocks: dict[str, contextlib.AsyncExitStack] = {}


async def flush(meter: Any) -> str:
    if is_blocking:
        meter.flush()
    else:
        await meter.flush()
    return "failed" if meter.unsettled() else "ok"


async def run(meter: Any, command: str, subject: str = "", amount: str = "") -> str:
    if command == "start":
        block, call = contextlib.AsyncExitStack(), meter.charge(subject, int(amount))
        charge: str = block.enter_context(call) if is_blocking else await block.enter_async_context(call)
        blocks[charge] = block
        return charge

    if command == "add":
        meter.add(subject, int(amount))
    elif command == "keep":
        meter.keep_hold(subject)
    elif command == "end":
        await blocks.pop(subject).aclose()
    elif command == "final":
        meter.set_final_cost(subject, int(amount))
    elif command == "flush":
        return await flush(meter)
    return "ok"


async def main() -> None:
    new_client, new_meter = (Client, Meter) if is_blocking else (AsyncClient, AsyncMeter)
    meter = new_meter(new_client(url, max_attempts=3, attempt_timeout=60), unit="CREDIT", journal=journal or None)

    while line := await asyncio.get_running_loop().run_in_executor(None, sys.stdin.readline):
        try:
            print(await run(meter, *line.split()), flush=True)
        except CofferError:
            print("failed", flush=True)


with mock.patch("coffer._totals._REPORT_SECONDS", 0.1):
    asyncio.run(main())
