"""A call's model and tokens: how providers report them, and which of them Coffer accepts."""

from __future__ import annotations

import logging
from typing import Any, Iterable, Mapping, cast

from .v1.messages import ModelUsage

_MAX_COUNT = 10**12
_ANTHROPIC_NAMES = {
    "input_tokens": "input_tokens",
    "cache_read_tokens": "cache_read_input_tokens",
    "cache_write_tokens": "cache_creation_input_tokens",
    "output_tokens": "output_tokens",
}

log: logging.Logger = logging.getLogger("coffer.meter")


def openai_usage(usage: object) -> ModelUsage:
    """Converts the usage of OpenAI's Chat Completions or Responses API, as an object of the SDK or a dict. None is empty."""
    details = _first(usage, "prompt_tokens_details", "input_tokens_details")
    return _from_prompt(
        usage,
        prompt=_first(usage, "prompt_tokens", "input_tokens"),
        read=_first(details, "cached_tokens"),
        written=_first(details, "cache_write_tokens"),
        output=_first(usage, "completion_tokens", "output_tokens"),
        total=_first(usage, "total_tokens"))


def gemini_usage(usage: object) -> ModelUsage:
    """Converts the usage metadata of Gemini's API, as an object of the SDK or a dict. None is empty."""
    def count(*names: str) -> int | None:
        return _sum(_first(usage, f"{name}_token_count", _camel_case(f"{name}_token_count")) for name in names)

    return _from_prompt(
        usage,
        prompt=count("prompt", "tool_use_prompt"),
        read=count("cached_content"),
        written=None,
        output=count("candidates", "response", "thoughts"),
        total=count("total"))


def _from_prompt(usage: object, prompt: int | None, read: int | None, written: int | None, output: int | None, total: int | None) -> ModelUsage:
    """Converts the counts of a provider whose prompt includes the cached tokens."""
    if prompt is None and output is None and total is None:
        return _unknown(usage)

    # Of 1,000 tokens with 800 from the cache, only 200 have the price of input.
    prompt, read, written = prompt or 0, read or 0, written or 0
    counts: ModelUsage = {"input_tokens": max(prompt - read - written, 0), "cache_read_tokens": read, "cache_write_tokens": written}

    # With a prompt of 1,000, an output of 50 and a total of 1,350, the model has also reasoned for 300.
    counts["output_tokens"] = max(output or 0, (total or 0) - prompt)
    return counts


def anthropic_usage(usage: object) -> ModelUsage:
    """Converts the usage of Anthropic's Messages API, as an object of the SDK or a dict.

    The result has only the counts that are stated, so that a stream's later usage can update its earlier one.
    """
    # The top-level counts leave out some iterations, such as a compaction, which are billed too.
    parts = _first(usage, "iterations") or [usage]
    counts = {name: _sum(_first(part, theirs) for part in parts) for name, theirs in _ANTHROPIC_NAMES.items()}

    stated = {name: count for name, count in counts.items() if count is not None}
    return cast(ModelUsage, stated) or _unknown(usage)


def _unknown(usage: object) -> ModelUsage:
    # A chunk of a stream may have a usage without any value. The log omits the values, which may be a whole response.
    fields = usage if isinstance(usage, Mapping) else getattr(usage, "__dict__", {"value": usage})
    if any(value is not None for value in fields.values()):
        log.warning("a usage of type %s has no known field, so its tokens are not counted", type(usage).__name__)
    return {}


def _sum(counts: Iterable[int | None]) -> int | None:
    stated = [count for count in counts if count is not None]
    return sum(stated) if stated else None


def _camel_case(name: str) -> str:
    first, *others = name.split("_")
    return first + "".join(map(str.title, others))


def _first(source: object, *names: str) -> Any:
    """Returns the first of these fields that an object or a dict has, or None."""
    values = (source.get(name) if isinstance(source, Mapping) else getattr(source, name, None) for name in names)
    return next((value for value in values if value is not None), None)


def updated(earlier: ModelUsage, stated: ModelUsage) -> ModelUsage:
    """Returns a newly stated usage, with the earlier model if it names none."""
    usage = model_of(earlier)
    usage.update(_sendable(stated))
    return usage


def _sendable(usage: Mapping[str, object]) -> ModelUsage:
    """Returns a usage without its unknown and invalid fields, which must not cost a call its other tokens."""
    stated = {name: value for name, value in usage.items() if value is not None}
    valid = {name: value for name, value in stated.items() if _is_valid(name, value)}

    if len(valid) < len(stated):
        log.warning("a usage has unknown or invalid fields, which are not recorded: %s", [name for name in stated if name not in valid])
    return cast(ModelUsage, valid)


def _is_valid(name: str, value: object) -> bool:
    if name == "model":
        return isinstance(value, str) and value.isprintable()
    return name in ModelUsage.__annotations__ and type(value) is int and 0 <= value <= _MAX_COUNT


def has_tokens(usage: Mapping[str, object]) -> bool:
    """Reports whether a usage states more than its model."""
    return any(count for name, count in usage.items() if name != "model")


def model_of(source: Mapping[str, object]) -> ModelUsage:
    """Returns a usage that has only the model of another usage, or of a call's attributes."""
    model = source.get("model")
    return {"model": model} if model and isinstance(model, str) else {}
