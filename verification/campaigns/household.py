#!/usr/bin/env python3
"""Runs a household on a new broker on this machine, then fills the broker until it refuses.

    verification/campaigns/household.py PORT

200 devices keep 5,000 retained messages up to date while a controller reads them all. Then come
large messages that nobody reads, and new retained topics without end. Exits with 0 if the household
lost nothing, the broker refused the excess, and it still serves. Start the broker under the memory
limit that you want to try.
"""

import socket
import sys

DEVICES = 200
TOPICS_EACH = 25
ROUNDS = 20


def text(value: str) -> bytes:
    return len(value).to_bytes(2, "big") + value.encode()


class Client:
    """An MQTT 5 client with a lasting session."""

    def __init__(self, port: int, name: str) -> None:
        self.socket = socket.create_connection(("127.0.0.1", port), timeout=60)
        self.input = self.socket.makefile("rb")
        expiry = b"\x05\x11\x00\x00\x0e\x10"
        self.send(0x10, text("MQTT") + b"\x05\x00\x00\x00" + expiry + text(name))
        if self.receive()[1] != 0:
            sys.exit(f"the broker refused {name}")

    def send(self, first: int, body: bytes) -> None:
        header, length = bytearray([first]), len(body)
        while length > 127:
            header.append(length & 127 | 128)
            length >>= 7
        self.socket.sendall(header + bytes([length]) + body)

    def receive(self) -> bytes:
        """Returns the body of the next packet."""
        self.input.read(1)
        length, shift, byte = 0, 0, 128
        while byte > 127:
            byte = self.input.read(1)[0]
            length |= (byte & 127) << shift
            shift += 7
        return self.input.read(length)

    def subscribe(self, pattern: str, qos: int) -> None:
        self.send(0x82, b"\x00\x01\x00" + text(pattern) + bytes([qos]))
        if self.receive()[-1] != qos:
            sys.exit(f"the broker refused a subscription to {pattern}")

    def publish(self, topic: str, payload: bytes, *, retain: bool) -> bool:
        """Publishes at QoS 1, and returns whether the broker accepted the message."""
        self.send(0x32 | retain, text(topic) + b"\x00\x01\x00" + payload)
        answer = self.receive()
        return len(answer) == 2 or answer[2] < 128


def run_household(port: int, devices: list[Client]) -> None:
    controller = Client(port, "controller")
    controller.subscribe("home/#", 0)
    for number, device in enumerate(devices):
        device.subscribe(f"command/{number}", 1)
    for turn in range(ROUNDS):
        for sensor in range(TOPICS_EACH):
            for number, device in enumerate(devices):
                value = f"{turn} {sensor} {number}".encode().rjust(100)
                if not device.publish(f"home/{number}/{sensor}", value, retain=True):
                    sys.exit(f"refused in round {turn}: home/{number}/{sensor}")
                if not controller.receive().endswith(value):
                    sys.exit(f"the controller missed home/{number}/{sensor}")
    print(f"household: {ROUNDS * TOPICS_EACH * DEVICES} messages, none refused or lost")


def fill(port: int, client: Client) -> None:
    stalled = [Client(port, f"stalled-{number}") for number in range(20)]
    for number, reader in enumerate(stalled):
        reader.subscribe(f"large/{number}", 1)
    large = sum(client.publish(f"large/{i % 20}", bytes(500_000), retain=False) for i in range(600))
    print(f"large messages that nobody reads: {large} of 600 accepted")
    for count in range(1_000_000):
        if not client.publish(f"more/{count}", bytes(100), retain=True):
            print(f"more retained topics: refused after {count}")
            return
    sys.exit("the broker refused nothing")


def main(port: int) -> None:
    devices = [Client(port, f"device-{number}") for number in range(DEVICES)]
    run_household(port, devices)
    fill(port, devices[0])
    if not devices[1].publish("home/1/1", b"still there".rjust(100), retain=True):
        sys.exit("the full broker no longer serves the household")
    print("passed")


if __name__ == "__main__":
    main(int(sys.argv[1]))
