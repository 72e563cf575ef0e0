"""Adds rising numbers to a stream with redis-py, and prints each confirmed one.

Any error but a lost connection ends it. Argument: the port.
"""

import contextlib
import itertools
import sys
import time

import redis


def main(port: int) -> None:
    client = redis.Redis("127.0.0.1", port)
    for number in itertools.count():
        with contextlib.suppress(redis.ConnectionError):
            client.xadd("redis-py", {"payload": number})
            sys.stdout.write(f"{number}\n")
            sys.stdout.flush()
        time.sleep(0.002)


main(int(sys.argv[1]))
