"""Tests the conversion of providers' usage, and the iterators over pages."""

from __future__ import annotations

import asyncio
import unittest
from types import SimpleNamespace
from typing import Any

from coffer import anthropic_usage, async_pages, gemini_usage, openai_usage, pages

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

    def test_the_iterations_of_anthropic_replace_its_other_counts(self) -> None:
        for shape in dict, SimpleNamespace:
            compaction = shape(input_tokens=150, cache_read_input_tokens=700, output_tokens=40)
            message = shape(input_tokens=50, cache_creation_input_tokens=100, output_tokens=10)
            self.assertEqual(anthropic_usage(shape(input_tokens=50, output_tokens=10, iterations=[compaction, message])), CONVERTED)
            self.assertEqual(anthropic_usage(shape(output_tokens=10, iterations=[])), {"output_tokens": 10})

    def test_tokens_that_only_the_total_has_are_output(self) -> None:
        self.assertEqual(openai_usage({"prompt_tokens": 1000, "completion_tokens": 50, "total_tokens": 1350})["output_tokens"], 350)
        self.assertEqual(openai_usage({"prompt_tokens": 1000, "completion_tokens": 50, "total_tokens": 0})["output_tokens"], 50)
        self.assertEqual(gemini_usage({"promptTokenCount": 1000, "totalTokenCount": 1350})["output_tokens"], 350)

    def test_gemini_counts_thoughts_as_output_and_the_prompts_of_tools_as_input(self) -> None:
        sdk = SimpleNamespace(prompt_token_count=880, cached_content_token_count=700, tool_use_prompt_token_count=20, candidates_token_count=10,
                              thoughts_token_count=40, total_token_count=950)
        rest = {"promptTokenCount": 880, "cachedContentTokenCount": 700, "toolUsePromptTokenCount": 20, "candidatesTokenCount": 10, "thoughtsTokenCount": 40}
        for usage in sdk, rest:
            self.assertEqual(gemini_usage(usage), {**CONVERTED, "cache_write_tokens": 0})

    def test_only_a_usage_without_a_known_field_is_logged(self) -> None:
        with self.assertLogs("coffer.meter") as logs:
            for convert in openai_usage, anthropic_usage, gemini_usage:
                for usage in None, {}, SimpleNamespace(output_tokens=None), {"tokens": 5}:
                    self.assertEqual(convert(usage), {})
        self.assertEqual(len(logs.output), 3)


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
