"""`python -m blipmq worker MODULE` runs the workers that a module declares."""

import argparse
import logging
import os
import sys

from ._django_setup import import_worker_module
from ._errors import BlipError
from ._leases import log
from ._queue import declared, run


def main() -> None:
    parser = argparse.ArgumentParser(prog="python -m blipmq")
    commands = parser.add_subparsers(dest="command", required=True)
    worker = commands.add_parser("worker", help="run the functions marked with @queue.worker")
    worker.add_argument("modules", nargs="+", metavar="MODULE", help="a module to import, such as app or app.py")
    # Accepted, and without effect: every worker behaves this way.
    worker.add_argument("--shared-loop", action="store_true", help=argparse.SUPPRESS)
    worker.add_argument("--child-sigterm", action="store_true", help=argparse.SUPPRESS)
    arguments = parser.parse_args()
    for module in arguments.modules:
        name = os.path.normpath(module).removesuffix(".py").replace(os.sep, ".")
        try:
            import_worker_module(name)
        except BlipError as error:
            sys.exit(f"blipmq: {error}")
        except ModuleNotFoundError as error:
            if not f"{name}.".startswith(f"{error.name}."):
                raise
            sys.exit(f"blipmq: there is no module {name}; run this in the folder that holds it")
    if not declared:
        sys.exit("blipmq: no worker is declared; put @queue.worker above a function")
    logging.basicConfig(level=logging.INFO, format="%(asctime)s %(levelname)s %(message)s")
    log.info("working on %s", ", ".join(each.pattern for each in declared))
    try:
        run()
    except BlipError as error:
        sys.exit(f"blipmq: {error}")


if __name__ == "__main__":
    main()
