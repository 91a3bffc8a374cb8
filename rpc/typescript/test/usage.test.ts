import assert from "node:assert/strict";
import { test } from "node:test";

import { anthropicUsage, geminiUsage, openaiUsage } from "../src/index.js";

test("OpenAI's cached tokens are no input, in either API", () => {
  const cache = { cached_tokens: 700, cache_write_tokens: 100 };
  const converted = { inputTokens: 200, cacheReadTokens: 700, cacheWriteTokens: 100, outputTokens: 50 };

  assert.deepEqual(openaiUsage({ prompt_tokens: 1000, completion_tokens: 50, prompt_tokens_details: cache }), converted);
  assert.deepEqual(openaiUsage({ input_tokens: 1000, output_tokens: 50, input_tokens_details: cache }), converted);
  assert.equal(openaiUsage({ prompt_tokens: 1000, completion_tokens: 50 }).inputTokens, 1000);
  assert.deepEqual(openaiUsage(null), {});
});

test("Anthropic's later usage leaves the counts that it does not state", () => {
  const start = anthropicUsage({ input_tokens: 200, cache_read_input_tokens: 700, cache_creation_input_tokens: 100, output_tokens: 1 });
  const delta = anthropicUsage({ input_tokens: null, cache_read_input_tokens: null, cache_creation_input_tokens: null, output_tokens: 50 });

  assert.deepEqual({ ...start, ...delta }, { inputTokens: 200, cacheReadTokens: 700, cacheWriteTokens: 100, outputTokens: 50 });
});

test("Anthropic's iterations replace its other counts", () => {
  const compaction = { input_tokens: 150, cache_read_input_tokens: 700, output_tokens: 40 };
  const message = { input_tokens: 50, output_tokens: 10 };

  assert.deepEqual(anthropicUsage({ ...message, iterations: [compaction, message] }), { inputTokens: 200, cacheReadTokens: 700, outputTokens: 50 });
  assert.deepEqual(anthropicUsage({ output_tokens: 10, iterations: [] }), { outputTokens: 10 });
});

test("tokens that only the total has are output", () => {
  assert.equal(openaiUsage({ prompt_tokens: 1000, completion_tokens: 50, total_tokens: 1350 }).outputTokens, 350);
  assert.equal(openaiUsage({ prompt_tokens: 1000, completion_tokens: 50, total_tokens: 0 }).outputTokens, 50);
  assert.equal(geminiUsage({ promptTokenCount: 1000, totalTokenCount: 1350 }).outputTokens, 350);
});

test("Gemini's thoughts are output, and the prompts of its tools are input", () => {
  const usage = { promptTokenCount: 880, cachedContentTokenCount: 700, toolUsePromptTokenCount: 20, candidatesTokenCount: 10, thoughtsTokenCount: 40 };
  assert.deepEqual(geminiUsage(usage), { inputTokens: 200, cacheReadTokens: 700, cacheWriteTokens: 0, outputTokens: 50 });
});

test("Gemini's usage may be in snake case", () => {
  const prompt = { prompt_token_count: 880, cached_content_token_count: 700, tool_use_prompt_token_count: 20 };
  const converted = { inputTokens: 200, cacheReadTokens: 700, cacheWriteTokens: 0, outputTokens: 50 };

  assert.deepEqual(geminiUsage({ ...prompt, candidates_token_count: 6, response_token_count: 4, thoughts_token_count: 40 }), converted);
  assert.deepEqual(geminiUsage({ ...prompt, total_token_count: 950 }), converted);
});

test("only a usage without a known field is logged", (t) => {
  const warn = t.mock.method(console, "warn", () => {});
  for (const convert of [openaiUsage, anthropicUsage, geminiUsage]) {
    for (const usage of [null, {}, { output_tokens: null }, { tokens: 5 }]) {
      assert.deepEqual(convert(usage as never), {});
    }
  }
  assert.equal(warn.mock.callCount(), 3);
});
