"""The ledger: one file of JSON lines in the working folder, to which every process of the shop appends."""

from __future__ import annotations

import json
import os
import time
from typing import Any

Entry = dict[str, Any]
FILE = "ledger.jsonl"


def record(event: str, **fields: object) -> None:
    """Appends an entry with a single write, so that entries never mix and outlast a killed process."""
    entry = {"event": event, "at": time.time(), "by": os.environ.get("SHOP_PROCESS", "campaign"), **fields}
    with open(FILE, "ab", buffering=0) as file:
        file.write(json.dumps(entry).encode() + b"\n")


def read() -> list[Entry]:
    with open(FILE) as file:
        return sorted((json.loads(line) for line in file if line.endswith("\n")), key=lambda entry: entry["at"])


def expect(check: str, holds: bool, detail: object) -> None:
    """Records a check that can only be made while the shop runs."""
    record("check", check=check, holds=holds, detail="" if holds else str(detail))


def announce_ready() -> None:
    open(f"ready/{os.environ['SHOP_PROCESS']}", "w").close()
