"""Pushes rising numbers through Sentinel with redis-py, and prints each confirmed one.

Arguments: the Sentinels' ports.
"""

import itertools
import sys
import time

import redis


def main(ports: list[str]) -> None:
    sentinel = redis.Sentinel([("127.0.0.1", int(port)) for port in ports], socket_timeout=2)
    client = sentinel.master_for("mymaster")
    for number in itertools.count():
        try:
            client.rpush("redis-py", number)
            sys.stdout.write(f"{number}\n")
        except redis.RedisError as error:
            sys.stdout.write(f"failed: {error}\n")
        sys.stdout.flush()
        time.sleep(0.1)


main(sys.argv[1:])
