"""Uses lists and channels with redis-py, and prints "ok". Arguments: the port, and 2 or 3."""

import sys

import redis


def check(got: object, wanted: object) -> None:
    if got != wanted:
        sys.exit(f"got {got!r}, wanted {wanted!r}")


def main(port: int, protocol: int) -> None:
    sentinel = redis.Sentinel([("127.0.0.1", port)])
    client = sentinel.master_for("mymaster", protocol=protocol, db=protocol + 2)
    check(client.pipeline().lpush("jobs", b"\xff").lpush("jobs", "b").execute(), [1, 2])
    check(client.blmove("jobs", "working", 0, "RIGHT", "LEFT"), b"\xff")
    check(client.lrem("working", 1, b"\xff"), 1)
    check(list(client.brpop(["none", "jobs"], 0)), [b"jobs", b"b"])

    listener = client.pubsub()
    listener.subscribe(f"python{protocol}")
    messages = listener.listen()
    check(next(messages)["type"], "subscribe")
    check(client.publish(f"python{protocol}", "hello"), 1)
    check(next(messages)["data"], b"hello")
    sys.stdout.write("ok\n")


main(int(sys.argv[1]), int(sys.argv[2]))
