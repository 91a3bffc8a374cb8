/** A call's model and tokens: how providers report them, and which of them Coffer accepts. */
import { ModelUsageSchema } from "../gen/coffer/v1/types_pb.js";
import type { UsageInput } from "./wallets.js";

const maxCount = 1e12;

type Count = number | null;
type OpenAICache = { cached_tokens?: Count; cache_write_tokens?: Count } | null;

/** The `usage` of OpenAI's Chat Completions API or Responses API. */
export type OpenAIUsage = { total_tokens?: Count } & (
  | { prompt_tokens: number; completion_tokens: number; prompt_tokens_details?: OpenAICache }
  | { input_tokens: number; output_tokens: number; input_tokens_details: OpenAICache }
);

interface AnthropicCounts {
  input_tokens?: Count;
  cache_read_input_tokens?: Count;
  cache_creation_input_tokens?: Count;
  output_tokens: number;
}

/** The `usage` of Anthropic's Messages API, in a message or in the event `message_delta`. */
export interface AnthropicUsage extends AnthropicCounts {
  iterations?: readonly AnthropicCounts[] | null;
}

/** The counts of Gemini's usage, by their names in camel case and in snake case. */
const geminiNames = {
  promptTokenCount: "prompt_token_count",
  toolUsePromptTokenCount: "tool_use_prompt_token_count",
  cachedContentTokenCount: "cached_content_token_count",
  candidatesTokenCount: "candidates_token_count",
  responseTokenCount: "response_token_count",
  thoughtsTokenCount: "thoughts_token_count",
  totalTokenCount: "total_token_count",
} as const;

type GeminiName = keyof typeof geminiNames;

/** The `usageMetadata` of Gemini's API, or its `usage_metadata` in snake case. */
export type GeminiUsage = Partial<Record<GeminiName | (typeof geminiNames)[GeminiName], Count>>;

/** Converts OpenAI's usage. The result is empty for a chunk that has none. */
export function openaiUsage(usage: OpenAIUsage | null | undefined): UsageInput {
  if (!usage) {
    return {};
  }

  const [prompt, cache, output] = "prompt_tokens" in usage
    ? [usage.prompt_tokens, usage.prompt_tokens_details, usage.completion_tokens]
    : [usage.input_tokens, usage.input_tokens_details, usage.output_tokens];
  return fromPrompt(usage, { prompt, output, read: cache?.cached_tokens, written: cache?.cache_write_tokens, total: usage.total_tokens });
}

/** Converts Gemini's usage metadata. The result is empty for a chunk that has none. */
export function geminiUsage(usage: GeminiUsage | null | undefined): UsageInput {
  if (!usage) {
    return {};
  }

  const count = (...names: GeminiName[]) => sum(names.map((name) => usage[name] ?? usage[geminiNames[name]]));
  return fromPrompt(usage, {
    prompt: count("promptTokenCount", "toolUsePromptTokenCount"),
    output: count("candidatesTokenCount", "responseTokenCount", "thoughtsTokenCount"),
    read: count("cachedContentTokenCount"),
    total: count("totalTokenCount"),
  });
}

/** Converts the counts of a provider whose prompt includes the cached tokens. */
function fromPrompt(usage: object, counts: Partial<Record<"prompt" | "read" | "written" | "output" | "total", Count>>): UsageInput {
  if (sum([counts.prompt, counts.output, counts.total]) === undefined) {
    return unknown(usage);
  }

  // Of 1,000 tokens with 800 from the cache, only 200 have the price of input.
  const [prompt, cacheReadTokens, cacheWriteTokens] = [counts.prompt ?? 0, counts.read ?? 0, counts.written ?? 0];
  const inputTokens = Math.max(prompt - cacheReadTokens - cacheWriteTokens, 0);

  // With a prompt of 1,000, an output of 50 and a total of 1,350, the model has also reasoned for 300.
  const outputTokens = Math.max(counts.output ?? 0, (counts.total ?? 0) - prompt);
  return { inputTokens, cacheReadTokens, cacheWriteTokens, outputTokens };
}

/** Converts Anthropic's usage. The result has only the counts that are stated, so that a stream's later usage can update its earlier one. */
export function anthropicUsage(usage: AnthropicUsage | null | undefined): UsageInput {
  if (!usage) {
    return {};
  }

  // The top-level counts leave out some iterations, such as a compaction, which are billed too.
  const parts = usage.iterations?.length ? usage.iterations : [usage];
  const count = (name: keyof AnthropicCounts) => sum(parts.map((part) => part[name]));

  const stated = statedFields({
    inputTokens: count("input_tokens"),
    cacheReadTokens: count("cache_read_input_tokens"),
    cacheWriteTokens: count("cache_creation_input_tokens"),
    outputTokens: count("output_tokens"),
  });
  return stated.length > 0 ? Object.fromEntries(stated) : unknown(usage);
}

function unknown(usage: object): UsageInput {
  // A chunk of a stream may have a usage without any value.
  const names = statedFields(usage).map(([name]) => name);
  if (names.length > 0) {
    console.warn(`a usage has no known field, so its tokens are not counted: ${names.join(", ")}`);
  }
  return {};
}

/** Returns undefined if no count is stated. */
function sum(counts: (Count | undefined)[]): number | undefined {
  const stated = counts.filter((count) => typeof count === "number");
  return stated.length > 0 ? stated.reduce((total, count) => total + count) : undefined;
}

/** Returns a newly stated usage, with the earlier model if it names none. */
export function updated(earlier: UsageInput | undefined, stated: UsageInput): UsageInput {
  return { ...modelOf(earlier), ...sendable(stated) };
}

/** Returns a usage without its unknown and invalid fields, which must not cost a call its other tokens. */
function sendable(usage: object): UsageInput {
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
