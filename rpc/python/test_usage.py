"""Tests the conversion of providers' usage, and the iterators over pages."""

from __future__ import annotations

import asyncio
import unittest
from types import SimpleNamespace
from typing import Any

from coffer import anthropic_usage, async_pages, openai_usage, pages

CONVERTED = {"input_tokens": 200, "cache_read_tokens": 700, "cache_write_tokens": 100, "output_tokens": 50}


class Usage(unittest.TestCase):
    def test_openai_counts_cached_tokens_in_the_prompt(self) -> None:
        for shape in dict, SimpleNamespace:
            cache = shape(cached_tokens=700, cache_write_tokens=100)
            self.assertEqual(openai_usage(shape(prompt_tokens=1000, completion_tokens=50, prompt_tokens_details=cache)), CONVERTED)
            self.assertEqual(openai_usage(shape(input_tokens=1000, output_tokens=50, input_tokens_details=cache)), CONVERTED)
            self.assertEqual(openai_usage(shape(prompt_tokens=1000, completion_tokens=50, prompt_tokens_details=None))["input_tokens"], 1000)
        self.assertEqual(openai_usage(None), {})

    def test_a_later_usage_of_anthropic_leaves_the_counts_that_it_does_not_state(self) -> None:
        for shape in dict, SimpleNamespace:
            start = shape(input_tokens=200, cache_read_input_tokens=700, cache_creation_input_tokens=100, output_tokens=1)
            delta = shape(input_tokens=None, cache_read_input_tokens=None, cache_creation_input_tokens=None, output_tokens=50)
            self.assertEqual({**anthropic_usage(start), **anthropic_usage(delta)}, CONVERTED)


class Pages(unittest.TestCase):
    def setUp(self) -> None:
        self.log: list[object] = []

    def read(self, *, wallet: str, page_token: str = "") -> dict[str, Any]:
        self.log.append(f"{wallet}/{page_token}")
        rows, token = {"": ([1, 2], "a"), "a": ([], "b"), "b": ([3], "")}[page_token]
        return {"rows": rows, "next_page_token": token}

    def test_pages_are_read_one_at_a_time(self) -> None:
        for page in pages(self.read, wallet="acme"):
            self.log.append(page["rows"])
        self.assertEqual(self.log, ["acme/", [1, 2], "acme/a", [], "acme/b", [3]])

    def test_pages_may_start_at_a_token(self) -> None:
        async def read(**fields: Any) -> dict[str, Any]:
            return self.read(**fields)

        async def read_all() -> list[object]:
            return [page["rows"] async for page in async_pages(read, wallet="acme", page_token="a")]

        self.assertEqual(asyncio.run(read_all()), [[], [3]])
