"""Finds logged errors and uncaught exceptions in the output of brokers and programs."""

from __future__ import annotations

import re
from collections.abc import Collection
from itertools import chain
from pathlib import Path

ERROR_LINES = Path(__file__).resolve().parents[1] / "test-output/src/test/resources/error-lines.txt"
ERROR = re.compile("|".join(ERROR_LINES.read_text().splitlines()))
# Ratis logs the requests that happen to race with a kill.
RATIS = re.compile(r" ERROR [^ ]+@group-")
EVENT = re.compile(r'(?: event=|"event":")(\w+)')
EXCEPTION = re.compile(r'(?:\n|" |":"|due to |^Exception: )(?:[a-z]\w*\.)+(?:\w+\$)*(\w+)')


def undeclared_errors(log: Path, expected: Collection[str] = ()) -> list[str]:
    """Returns the first error of each name. The name is the error's event, or else its exception."""
    found: dict[str, str] = {}
    line = ""
    with log.open(errors="replace") as lines:
        for after in chain(lines, [""]):
            if ERROR.search(line) and not RATIS.search(line):
                name = EVENT.search(line) or EXCEPTION.search(line + after)
                found.setdefault(name[1] if name else "", f"undeclared error in {log}:\n{line}{after}".rstrip())
            line = after
    return [text for name, text in found.items() if name not in expected]
