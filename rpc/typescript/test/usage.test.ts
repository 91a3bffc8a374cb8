import assert from "node:assert/strict";
import { test } from "node:test";

import { anthropicUsage, openaiUsage } from "../src/index.js";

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
