"""Makes the calls of the README's program with other values. Each line of JSON is one call, and calls run concurrently."""

from __future__ import annotations

import ast
import json
import re
import sys
import threading
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any

from coffer import Client, CofferError

path, url, token, direct_url, resender_token = sys.argv[1:]
orders = Client(url, token=token, deadline=120, attempt_timeout=60, max_attempts=2).orders
resender = Client(direct_url, token=resender_token, attempt_timeout=60, resent=True)
output = threading.Lock()

source = re.findall(r"```python\n(.*?)```", Path(path).read_text(encoding="utf-8"), re.S)[0]
taught = {node.func.attr: node.keywords for node in ast.walk(ast.parse(source)) if isinstance(node, ast.Call) and isinstance(node.func, ast.Attribute)}


def call(name: str, values: dict[str, Any]) -> Any:
    """Sends exactly the fields that the README sends. Those that have no value here keep the README's."""
    if name == "resend":
        return resender.reservations.hold_order(**values)

    fields = {str(field.arg): values[field.arg] if field.arg in values else ast.literal_eval(field.value) for field in taught[name]}
    return getattr(orders, name)(**fields)


def serve(number: int, name: str, values: dict[str, Any]) -> None:
    try:
        answer = {"result": call(name, values)}
    except CofferError as error:
        answer = {"rejected": "unanswered" if error.unanswered else str(error)}
    except Exception as error:
        answer = {"rejected": repr(error)}

    with output:
        print(json.dumps([number, answer]), flush=True)


with ThreadPoolExecutor(max_workers=64) as pool:  # two racing tabs for each active shopper
    for line in sys.stdin:
        pool.submit(serve, *json.loads(line))
