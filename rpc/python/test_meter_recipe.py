"""Runs the function answer of docs/recipes/model-calls.md on the streams of real providers. See test_meter.py for the server.

The prompt has 1,000 tokens. The customer pays 2 for input, 0.2 and 2.5 for the cache, and 8 for output.
"""

from __future__ import annotations

import asyncio
import re
from pathlib import Path
from typing import Any, AsyncIterator

from coffer import anthropic_usage, openai_usage
from test_meter import MeterCase

PAGE = Path(__file__).parent.parent.parent / "docs" / "recipes" / "model-calls.md"
START = "", anthropic_usage({"input_tokens": 200, "cache_creation_input_tokens": 800, "output_tokens": 1})


class Streams(MeterCase):
    async def asyncSetUp(self) -> None:
        await super().asyncSetUp()
        self.wallet = "acme"
        await self.coffer.credits.create_wallet(wallet=self.wallet, currency="CREDIT")
        await self.grant(100_000)

        self.page: dict[str, Any] = {}
        exec("".join(re.findall(r"^```python\n(.*?)^```$", PAGE.read_text(), re.M | re.S)[1:3]), self.page)

    async def answer(self, *pieces: Any) -> None:
        """Plays a stream. At "leave", the caller cancels the request, and at "fail", the provider does."""
        async def arrive(piece: Any) -> Any:
            if piece == "fail":
                raise ConnectionError
            if piece == "leave":
                request.cancel()
                await asyncio.Event().wait()
            return piece

        async def stream() -> AsyncIterator[Any]:
            for piece in pieces:
                yield await arrive(piece)

        async def open_stream(max_tokens: int) -> AsyncIterator[Any]:
            await arrive(pieces[0])
            return stream()

        request = asyncio.ensure_future(self.page["answer"](self.meter, "small", "four" * 1000, open_stream, asyncio.Queue().put))
        await request

    async def test_cached_tokens_of_openai_count_once(self) -> None:
        usage = {"prompt_tokens": 1000, "completion_tokens": 10, "prompt_tokens_details": {"cached_tokens": 800}}
        await self.answer(("Hello", openai_usage(None)), ("", openai_usage(usage)))
        await self.assert_spent(400 + 160 + 80)

    async def test_cache_writes_of_anthropic_count(self) -> None:
        await self.answer(START, ("Hello", {}), ("", anthropic_usage({"input_tokens": None, "output_tokens": 10})))
        await self.assert_spent(400 + 2000 + 80)

    async def test_an_early_usage_is_not_final(self) -> None:
        with self.assertRaises(asyncio.CancelledError):
            await self.answer(START, ("four" * 499, {}), "leave")
        await self.assert_spent(400 + 2000 + 4000)

    async def test_a_caller_who_leaves_before_the_first_output_pays_for_the_prompt(self) -> None:
        for calls, pieces in enumerate([["leave"], [("", {}), "leave"]], 1):
            with self.assertRaises(asyncio.CancelledError):
                await self.answer(*pieces)
            await self.assert_spent(2000 * calls)

    async def test_a_request_that_the_provider_refuses_is_free(self) -> None:
        with self.assertRaises(ConnectionError):
            await self.answer("fail")
        await self.assert_spent(0)
