"""Turns Kombu's acknowledgements and rejections into settlements."""

from __future__ import annotations

from kombu.transport import virtual

from .._leases import Leases


class QoS(virtual.QoS):
    """Settles leases. The broker redelivers, so nothing is ever published again."""

    restore_at_shutdown = False

    def ack(self, delivery_tag: str) -> None:
        super().ack(delivery_tag)
        self.channel.settle(delivery_tag, Leases.ack)

    def reject(self, delivery_tag: str, requeue: bool = False) -> None:
        super().ack(delivery_tag)
        reason = "the consumer rejected the message"
        self.channel.settle(delivery_tag, lambda leases, tag: leases.fail(tag, reason, final=not requeue))

    def restore_unacked(self) -> list[object]:
        self._flush()
        for tag in list(self._delivered):
            super().ack(tag)
            self.channel.settle(tag, Leases.release)
        return []
