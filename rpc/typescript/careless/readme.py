"""Calls the functions of the README's program: one call for each line of JSON, and one line for its result."""

import json
import re
import sys
from pathlib import Path

from coffer import CofferError

path, url, token = sys.argv[1:]
source = re.findall(r"```python\n(.*?)```", Path(path).read_text(encoding="utf-8"), re.S)[0]
source = source.replace('"http://127.0.0.1:7420", deadline=5', f"{url!r}, token={token!r}, deadline=60")
source = source.replace('"SPRING"', "order_id")  # each shopper has a campaign of its own
program = {}
exec(source[:source.index("\ncart = ")], program)

for line in sys.stdin:
    name, *arguments = json.loads(line)
    try:
        answer = {"result": program[name](*arguments)}
    except CofferError as error:
        answer = {"rejected": error.reason or str(error)}
    print(json.dumps(answer), flush=True)
