/** A call's model and tokens: how providers report them, and which of them Coffer accepts. */
import { ModelUsageSchema } from "../gen/coffer/v1/types_pb.js";
import type { UsageInput } from "./wallets.js";

const maxCount = 1e12;

type Count = number | null;
type OpenAICache = { cached_tokens?: Count; cache_write_tokens?: Count } | null;

/** The `usage` of OpenAI's Chat Completions API or Responses API. */
export type OpenAIUsage =
  | { prompt_tokens: number; completion_tokens: number; prompt_tokens_details?: OpenAICache }
  | { input_tokens: number; output_tokens: number; input_tokens_details: OpenAICache };

/** The `usage` of Anthropic's Messages API, in a message or in the event `message_delta`. */
export interface AnthropicUsage {
  input_tokens?: Count;
  cache_read_input_tokens?: Count;
  cache_creation_input_tokens?: Count;
  output_tokens: number;
}

/** Converts OpenAI's usage. The result is empty for a chunk that has none. */
export function openaiUsage(usage: OpenAIUsage | null | undefined): UsageInput {
  if (!usage) {
    return {};
  }

  const [prompt, cache, outputTokens] = "prompt_tokens" in usage
    ? [usage.prompt_tokens, usage.prompt_tokens_details, usage.completion_tokens]
    : [usage.input_tokens, usage.input_tokens_details, usage.output_tokens];
  const cacheReadTokens = cache?.cached_tokens ?? 0;
  const cacheWriteTokens = cache?.cache_write_tokens ?? 0;

  // OpenAI counts cached tokens in the prompt. Of 1,000 with 800 from the cache, only 200 have the price of input.
  const inputTokens = Math.max(prompt - cacheReadTokens - cacheWriteTokens, 0);
  return { inputTokens, cacheReadTokens, cacheWriteTokens, outputTokens };
}

/** Converts Anthropic's usage. The result has only the counts that are stated, so that a stream's later usage can update its earlier one. */
export function anthropicUsage(usage: AnthropicUsage | null | undefined): UsageInput {
  const counts = {
    inputTokens: usage?.input_tokens,
    cacheReadTokens: usage?.cache_read_input_tokens,
    cacheWriteTokens: usage?.cache_creation_input_tokens,
    outputTokens: usage?.output_tokens,
  };
  return Object.fromEntries(statedFields(counts));
}

/** Returns a usage without its unknown and invalid fields, which must not cost a call its other tokens. */
export function sendable(usage: object): UsageInput {
  const valid: [string, unknown][] = [];
  const dropped: string[] = [];

  for (const [name, value] of statedFields(usage)) {
    const field = ModelUsageSchema.fields.find((field) => field.jsonName === name || field.name === name);
    const isCount = Number.isInteger(value) && Number(value) >= 0 && Number(value) <= maxCount;
    const isValid = name === "model" ? typeof value === "string" : isCount;

    if (field && isValid) {
      valid.push([field.jsonName, value]);
    } else {
      dropped.push(name);
    }
  }

  if (dropped.length > 0) {
    console.warn(`a usage has unknown or invalid fields, which are not recorded: ${dropped.join(", ")}`);
  }
  return Object.fromEntries(valid);
}

function statedFields(source: object): [string, unknown][] {
  return Object.entries(source).filter(([, value]) => value !== undefined && value !== null);
}

/** Reports whether a usage states more than its model. */
export function hasTokens({ model, ...counts }: UsageInput = {}): boolean {
  return Object.values(counts).some((count) => count > 0);
}

/** Returns a usage that has only the model of another usage, or of a call's attributes. */
export function modelOf(source?: { model?: string }): UsageInput {
  return source?.model ? { model: source.model } : {};
}
