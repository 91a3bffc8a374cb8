"""A call's model and tokens: how providers report them, and which of them Coffer accepts."""

from __future__ import annotations

import logging
from typing import Any, Mapping, cast

from .v1.messages import ModelUsage

_MAX_COUNT = 10**12

log: logging.Logger = logging.getLogger("coffer.meter")


def openai_usage(usage: object) -> ModelUsage:
    """Converts the usage of OpenAI's Chat Completions or Responses API, as an object of the SDK or a dict. None is empty."""
    prompt = _first(usage, "prompt_tokens", "input_tokens")
    if prompt is None:
        return {}

    details = _first(usage, "prompt_tokens_details", "input_tokens_details")
    read = _first(details, "cached_tokens") or 0
    written = _first(details, "cache_write_tokens") or 0

    # OpenAI counts cached tokens in the prompt. Of 1,000 with 800 from the cache, only 200 have the price of input.
    return {
        "input_tokens": max(prompt - read - written, 0),
        "cache_read_tokens": read,
        "cache_write_tokens": written,
        "output_tokens": _first(usage, "completion_tokens", "output_tokens") or 0,
    }


def anthropic_usage(usage: object) -> ModelUsage:
    """Converts the usage of Anthropic's Messages API, as an object of the SDK or a dict.

    The result has only the counts that are stated, so that a stream's later usage can update its earlier one.
    """
    counts = {
        "input_tokens": _first(usage, "input_tokens"),
        "cache_read_tokens": _first(usage, "cache_read_input_tokens"),
        "cache_write_tokens": _first(usage, "cache_creation_input_tokens"),
        "output_tokens": _first(usage, "output_tokens"),
    }
    return cast(ModelUsage, {name: count for name, count in counts.items() if count is not None})


def _first(source: object, *names: str) -> Any:
    """Returns the first of these fields that an object or a dict has, or None."""
    values = (source.get(name) if isinstance(source, Mapping) else getattr(source, name, None) for name in names)
    return next((value for value in values if value is not None), None)


def sendable(usage: Mapping[str, object]) -> ModelUsage:
    """Returns a usage without its unknown and invalid fields, which must not cost a call its other tokens."""
    stated = {name: value for name, value in usage.items() if value is not None}
    valid = {name: value for name, value in stated.items() if _is_valid(name, value)}

    if len(valid) < len(stated):
        log.warning("a usage has unknown or invalid fields, which are not recorded: %s", [name for name in stated if name not in valid])
    return cast(ModelUsage, valid)


def _is_valid(name: str, value: object) -> bool:
    if name == "model":
        return isinstance(value, str)
    return name in ModelUsage.__annotations__ and type(value) is int and 0 <= value <= _MAX_COUNT


def has_tokens(usage: Mapping[str, object]) -> bool:
    """Reports whether a usage states more than its model."""
    return any(count for name, count in usage.items() if name != "model")


def model_of(source: Mapping[str, object]) -> ModelUsage:
    """Returns a usage that has only the model of another usage, or of a call's attributes."""
    model = source.get("model")
    return {"model": model} if model and isinstance(model, str) else {}
