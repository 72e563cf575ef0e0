#!/usr/bin/env python3
"""Runs the scenarios of the worker contract against every kind of worker.

Requires Celery, JAVA_HOME, a built checkout with the Node.js package, and clients/python/src on PYTHONPATH.
"""

from __future__ import annotations

import argparse
import re
import sys
import tempfile
import time
import traceback
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack
from pathlib import Path

from brokers import Brokers
from scenarios import ALL, TABLE
from stage import Stage


def play(scenarios: list[Callable[[Stage], object]], new_stage: Callable[[], Stage]) -> int:
    """Returns how many scenarios have failed."""
    stage, failures = new_stage(), 0
    try:
        for scenario in scenarios:
            began, title = time.monotonic(), f"{stage.kind:15}{scenario.__name__}"
            try:
                remark = scenario(stage) or ""
                report = f"ok     {title} ({time.monotonic() - began:.1f} s) {remark}"
            except Exception:  # noqa: BLE001 - the other scenarios still run
                # Java's stack frames would push the error's message out of the excerpt.
                log = re.sub(r"\n\tat .*", "", stage.log())
                report = f"FAILED {title}\n{traceback.format_exc()}{stage.notes()[-8:]}\n{log[-1200:]}"
                stage.kill()
                stage, failures = new_stage(), failures + 1
            print(report + "\n", end="", flush=True)
    finally:
        stage.kill()
    return failures


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--cluster", action="store_true", help="use three nodes and TLS")
    parser.add_argument("--kinds", nargs="+", choices=ALL, default=ALL)
    parser.add_argument("--only", default="", metavar="REGEX", help="select scenarios by name")
    parser.add_argument("--deadline", type=float, default=10, help="the ack deadline in seconds")
    parser.add_argument("--block", type=float, help="how many seconds a handler blocks; by default 1.5 deadlines")
    options = parser.parse_args()
    with ExitStack() as stack:
        folder = Path(stack.enter_context(tempfile.TemporaryDirectory()))
        brokers = Brokers(stack, folder, options.cluster)
        times = options.deadline, options.block or 1.5 * options.deadline

        def run(kind: str, scenarios: list[Callable[[Stage], object]]) -> int:
            return play(scenarios, lambda: Stage(kind, brokers, Path(tempfile.mkdtemp("", kind, folder)), *times))

        threads = stack.enter_context(ThreadPoolExecutor(len(TABLE) * len(ALL)))
        runs = []
        for rows in TABLE:
            for kind in options.kinds:
                if chosen := [each for each, kinds in rows if kind in kinds and re.search(options.only, each.__name__)]:
                    runs.append(threads.submit(run, kind, chosen))
        failures = sum(each.result() for each in runs)
    if failures or not runs:
        sys.exit(f"{failures} scenarios have failed" if runs else "no scenario matches")


if __name__ == "__main__":
    main()
