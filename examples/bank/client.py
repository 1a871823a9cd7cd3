#!/usr/bin/env python3
"""A client of the bank that needs only Python's standard library.

usage: client.py HOST:PORT,... BRANCHES deposit COUNT | pay COUNT | total
"""

import http.client
import json
import random
import sys
import time
import uuid


def call(nodes: list[str], branch: str, request: str, **fields: object) -> int:
    """Repeats a request until a node answers. The key makes it count only once."""
    headers = {"Idempotency-Key": str(uuid.uuid4())} if fields else {}
    deadline = time.monotonic() + 120
    while time.monotonic() < deadline:
        node = http.client.HTTPConnection(random.choice(nodes), timeout=10)
        try:
            node.request("POST", f"/groups/{branch}/{request}", json.dumps(fields), headers)
            answer = node.getresponse()
            if answer.status == 200:
                return int(json.load(answer))
            if answer.status not in (429, 503, 504):
                sys.exit(answer.read().decode())
        except (OSError, http.client.HTTPException):
            pass
        finally:
            node.close()
        time.sleep(0.05)
    sys.exit(f"branch {branch} does not answer")


def main(arguments: list[str]) -> None:
    if len(arguments) < 3:
        sys.exit(__doc__)
    nodes = arguments[0].split(",")
    branches = [f"b{i}" for i in range(int(arguments[1]))]
    command = arguments[2] if len(arguments) == 4 else None
    if command == "deposit":
        for _ in range(int(arguments[3])):
            call(nodes, random.choice(branches), "deposit", account="main", amount=1)
        print(arguments[3])
    elif command == "pay":
        print(sum(call(nodes, random.choice(branches), "transfer", account="main",
                       to_branch=random.choice(branches), to_account="main",
                       amount=random.randint(1, 20))
                  for _ in range(int(arguments[3]))))
    elif arguments[2:] == ["total"]:
        print(sum(call(nodes, branch, "total") for branch in branches))
    else:
        sys.exit(__doc__)


if __name__ == "__main__":
    main(sys.argv[1:])
