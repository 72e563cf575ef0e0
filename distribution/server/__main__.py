"""The blipmq command of the blipmq-server wheel."""

import os
import sys
from pathlib import Path


def main() -> None:
    """Replaces this process with the launcher, so that signals reach the broker."""
    if os.name != "posix":
        sys.exit("blipmq: the launcher needs a Unix shell; use WSL 2 or a container")
    launcher = Path(__file__).resolve().parent / "bin" / "blipmq"
    os.execv("/bin/sh", ["sh", str(launcher), *sys.argv[1:]])


if __name__ == "__main__":
    main()
