"""The load of the soak. Each action gets a name that was never used, and makes things that soon end."""

from __future__ import annotations

import json
import os
import random
import signal
import ssl
import struct
from urllib.parse import quote

import redis
from daemon import HOST, KEY, PATIENCE, Daemon
from peers import Mqtt, Native, Peer, text

HOUR = 3_600_000


def path(topic: str) -> str:
    return "/topics/" + quote(topic, safe="")


def publish(broker: Daemon, topic: str, lines: list[dict]) -> list[str]:
    answer = broker.call("POST", path(topic) + "/messages?ids=true", [{"payload": "x", **line} for line in lines])
    return [one for run in answer["results"] for one in run["ids"]]


def take(broker: Daemon, topic: str, group: str, worker: str) -> list[dict]:
    return broker.call("POST", f"{path(topic)}/receive?group={group}&max=1000&wait=0s&worker={worker}")["messages"]


def settle(broker: Daemon, topic: str, verb: str, taken: list[dict], **more: object) -> None:
    if receipts := [one["receipt"] for one in taken if "receipt" in one]:
        broker.call("POST", f"{path(topic)}/{verb}", {"receipts": receipts, **more})


def cancel_delayed(broker: Daemon, count: int) -> None:
    for job in publish(broker, "mail", [{"delay_ms": HOUR, "key": os.urandom(6).hex()} for _ in range(count)]):
        broker.call("POST", f"/topics/mail/messages/{job}/cancel")


def prepare(broker: Daemon) -> None:
    """Fills the tables that keep their latest entries, which this load would take hours to do."""
    broker.call("PUT", "/topics/mail/groups/workers", {"preset": "jobs"})
    for _ in range(35):
        cancel_delayed(broker, 100)
    with Native(broker.port) as client:
        client.hello(2)
        for producer in range(1, 10_001):
            message = struct.pack(">IBI", 1, 1, 500) + bytes(500)
            client.send(0x22, struct.pack(">BBIQQ", 0, 0, 0, producer, 0) + text("bulk") + message)
            client.wait(0x23)
    with redis.Redis(HOST, broker.port, password=KEY) as client:
        client.xgroup_create("events", "g", mkstream=True)


def return_leases(broker: Daemon) -> None:
    """Fills the broker's list of the last 10,000 returned deliveries, which a restart empties."""
    for _ in range(20):
        publish(broker, "returned", [{}] * 500)
        take(broker, "returned", "workers", "worker")
        broker.call("DELETE", "/topics/returned/groups/workers")
        broker.call("DELETE", "/topics/returned")


def device(broker: Daemon, name: str) -> None:
    tls = ssl.create_default_context(cafile=broker.folder / "cert.pem") if random.random() < 0.2 else None
    with Mqtt(broker.port, tls) as client:
        assert client.connect(name)
        client.subscribe(f"t/{name}/#", "steady/+", f"$share/{name}/t/{name}/a")
        client.publish(f"t/{name}/a", b"reading")
        client.write(random.choice((b"\xe0\0", b"\x30\xff\x7f" + text("half") + bytes(9000))))


def session(broker: Daemon, name: str) -> None:
    with Mqtt(broker.port) as first, Mqtt(broker.port) as second:
        assert first.connect(name, 10)
        first.subscribe("t/" + name, f"$share/{name}/t/{name}", qos=2)
        first.publish("t/" + name, b"unfinished", qos=2)
        assert second.connect(name, random.choice((0, 10)))


def values(broker: Daemon, name: str) -> None:
    with Mqtt(broker.port) as client:
        assert client.connect(name)
        for prefix in "t/kept", "up", "up-mqtt":
            client.publish(f"{prefix}/{name}", bytes(200), random.randrange(2), True, random.randint(1, 20))
        client.publish("t/cleared/" + name, b"value", retain=True)
        client.publish("t/cleared/" + name, b"", retain=True)


def traffic(broker: Daemon, name: str) -> None:
    publish(broker, f"steady/{random.randrange(5)}", [{"key": name}] * 20)
    publish(broker, "hook/" + name, [{}])
    publish(broker, "up/bulk", [{"payload": os.urandom(30_000).hex()}])
    broker.call("GET", "/topics/steady%2F0/messages?wait=0s")


def old_protocols(broker: Daemon, name: str) -> None:
    name = "t/" + name
    with Native(broker.port) as client:
        client.hello(1)
        client.send(0x04, text(name) + b"\1")
        client.send(0x03, b"\1" + text(name) + b"hi")
        client.send(0x07, b"")
        client.wait(0x08)
    with Peer(broker.open_port) as lines:
        for command in {"command": "subscribe"}, {"command": "send", "msg": "x", "delivery": "one"}:
            lines.write(json.dumps({**command, "topic": name}).encode() + b"\n")
            lines.until("true")
    with Peer(broker.open_port) as flat:
        subscribe = struct.pack("<I4HiIB3xI", 12, 8, 12, 8, 4, 8, 8, 1, len(name)) + name.encode() + b"\0\0"
        flat.write(struct.pack(">I", len(subscribe)) + subscribe)
        assert b"subscribed" in flat.socket.recv(999)


def browser(broker: Daemon, name: str) -> None:
    token = broker.call("POST", "/tokens", {"topics": [f"t/{name}/#", "t/kept/+"], "ttl_ms": HOUR})["token"]
    with Peer(broker.port) as stream, Peer(broker.port) as web:
        stream.get("/api/v1/events?retained=true", token)
        stream.until(" 200 ")
        publish(broker, f"t/{name}/a", [{}])
        stream.until(name)
        upgrade = "Upgrade: websocket\r\nConnection: Upgrade\r\nSec-WebSocket-Version: 13\r\nSec-WebSocket-Key: "
        web.get("/ws", token, upgrade + "A" * 22 + "==")
        web.until(" 101 ")
        web.write(b"\x01\x85" + bytes(4) + b"half ")


def queue(broker: Daemon, name: str) -> None:
    topic = "g/" + name
    broker.call("PUT", path(topic), {"partitions": random.choice((1, 3))})
    try:
        broker.call("PUT", f"{path(topic)}/groups/{name}", {"preset": "jobs"})
        lines = [{"key": str(n), "headers": {"blip-dedup-id": str(n)}} for n in range(4)]
        ids = publish(broker, topic, [*lines, {"delay_ms": HOUR}])
        taken = take(broker, topic, name, name)
        assert len(taken) == 4, taken
        settle(broker, topic, "ack", taken[:1])
        settle(broker, topic, "nack", taken[1:2], delay_ms=HOUR, reason=name)
        settle(broker, topic, "nack", taken[2:3], dead_letter=True, reason=name)
        broker.call("GET", f"{path(topic)}/messages/{ids[0]}?group={name}")
        broker.call("POST", "/lookup", {"watch": name, "items": [{"topic": topic, "key": "none"}]})
        broker.call("POST", f"{path(topic)}/groups/{name}/dead-letters/discard")
    finally:
        broker.call("DELETE", path(topic))


def groups(broker: Daemon, name: str) -> None:
    take(broker, "up-mqtt/#", name, name)
    broker.call("DELETE", f"{path('up-mqtt/#')}/groups/{name}")
    settle(broker, "t/#", "ack", take(broker, "t/#", "archive", name))


def jobs(broker: Daemon, name: str) -> None:
    publish(broker, "mail", [{"key": name}, {"delay_ms": 500}])
    cancel_delayed(broker, 1)
    taken = take(broker, "mail", "workers", name)
    settle(broker, "mail", "nack", [job for job in taken if job["attempt"] == 1], delay_ms=100, reason=name)
    settle(broker, "mail", "ack", [job for job in taken if job["attempt"] > 1])


def redis_keys(broker: Daemon, name: str) -> None:
    items, view, stream = "l" + name, "v" + name, "s" + name
    client = redis.Redis(HOST, broker.port, password=KEY, socket_timeout=PATIENCE)
    try:
        steps = client.pipeline(transaction=False)
        steps.rpush(items, 1, 2, 3).lmove(items, view).lrem(view, 1, 1)
        steps.xgroup_create(stream, "g", mkstream=True).xadd(stream, {"a": 1}).xreadgroup("g", name, {stream: ">"})
        for key in items, stream:
            steps.execute_command(*random.choice((("DEL", key), ("EXPIRE", key, 2))))
        steps.publish(name, "x").xadd("events", {"a": 1}, maxlen=100).execute()
        client.pipeline().lpush("queue", name).rpop("queue").execute()
        for _, entries in client.xreadgroup("g", name, {"events": ">"}):
            client.xack("events", "g", *(entry[0] for entry in entries))
            client.xdel("events", entries[0][0])
        client.xgroup_delconsumer("events", "g", name)
        waiting = random.choice((("BLPOP", "w" + name, 0), ("SUBSCRIBE", name), ("PSUBSCRIBE", name + "*")))
        client.connection_pool.get_connection("").send_command(*waiting)
    finally:
        client.connection_pool.disconnect()


def failures(broker: Daemon, name: str) -> None:
    with Mqtt(broker.port) as client, Peer(broker.port) as cut, Peer(broker.port) as impatient:
        assert not client.connect(name, key=name)
        cut.write(random.choice((b"", b"\x16\x03\x01\x02\x00\x01", b"POST /api/v1/top")))
        impatient.get(random.choice(("/api/v1/live", f"/api/v1/topics/{name}/messages?wait=60s", "/" + name)))


def operator(broker: Daemon, name: str) -> None:
    broker.call("PUT", "/schedules/" + name, {"cron": "* * * * * *", "topic": "t/" + name, "message": {"payload": "x"}})
    broker.call("POST", f"/schedules/{name}/run")
    broker.call("DELETE", "/schedules/" + name)
    with Mqtt(broker.port) as client:
        assert client.connect(name, key=broker.call("POST", "/keys", {"name": name, "publish": ["t/#"]})["key"])
        broker.call("DELETE", "/keys/" + name)
    broker.call("GET", random.choice(("/explain", "/groups", "/topics", "/connections", "/journal", "/retained")))
    if random.random() < 0.1:
        broker.call("DELETE", "/backups/" + broker.call("POST", "/backups")["backup"])
        broker.process.send_signal(signal.SIGHUP)


def downlink(hub: Daemon, name: str) -> None:
    publish(hub, random.choice(("down/", "down-mqtt/")) + name, [{}])


def lasting_device(broker: Daemon, name: str) -> None:
    with Mqtt(broker.port) as client:
        assert client.connect(name)
        client.subscribe("t/#", "g/#", "$SYS/broker/#", qos=0)
        while True:
            client.wait(3)


def lasting_stream(broker: Daemon, name: str) -> None:
    with Peer(broker.port) as stream:
        stream.get("/api/v1/events?topics=t/%23,g/%23&retained=true")
        stream.until(name)


BRIEF = (device, session, values, traffic, old_protocols, browser, queue, groups, jobs, redis_keys, failures, operator)
LASTING = (lasting_device, lasting_stream)
