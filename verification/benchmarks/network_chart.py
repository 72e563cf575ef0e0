#!/usr/bin/env python3
"""Draws throughput and fan-out against the peers: network_chart.py RESULTS.tsv CHART.svg

The results are those of bench-network.sh. Each workload is a panel with a scale of its own. The chart
has a background, so that it is legible on light and dark pages.
"""

import csv
import sys
from html import escape
from pathlib import Path

TITLES = {
    "QOS0_1_TO_1": "1 to 1",
    "QOS0_4_TO_4": "4 to 4",
    "QOS0_1_TO_100": "1 to 100",
    "QOS0_1_TO_1000": "1 to 1,000",
    "QOS1_1_TO_1": "QoS 1, 1 to 1",
    "QOS1_4_TO_4": "QoS 1, 4 to 4",
    "QOS1_1_TO_100": "QoS 1, 1 to 100",
    "LARGE_MESSAGES": "1 to 1, 16 KiB",
    "WEBSOCKET_1_TO_100": "MQTT over WebSocket, 1 to 100",
    "WEBSOCKET_1_TO_1000": "MQTT over WebSocket, 1 to 1,000",
    "EVENTS_1_TO_100": "Event streams, 1 to 100",
    "EVENTS_1_TO_1000": "Event streams, 1 to 1,000",
    "WEBSOCKET_1_TO_1": "MQTT over WebSocket, 1 to 1",
    "EVENTS_POSTED_1_TO_100": "Event streams, 1 to 100, with a POST each",
}
NOTES = [
    "Deliveries a second. QoS 0 and 256 bytes, unless stated otherwise. Each workload has its own scale.",
    "At QoS 1, only BlipMQ and NATS JetStream write messages to disk.",
]
WIDTH = 700
MARGIN = 16
COLUMN = (WIDTH - MARGIN) // 2
NAME_WIDTH = 104
BAR_WIDTH = 148
LINE = 17
STYLE = """
text { font: 12px system-ui, sans-serif; fill: #57606a }
.page { fill: #fff } .title { font-size: 13px; font-weight: 600; fill: #1b1f24 }
rect.ours { fill: #0969da } text.ours { fill: #1b1f24 } rect.peer { fill: #8c959f }
@media (prefers-color-scheme: dark) {
  text { fill: #9198a1 } .page { fill: #0d1117 } .title, text.ours { fill: #f0f6fc }
  rect.ours { fill: #4493f8 } rect.peer { fill: #656c76 }
}
"""

Row = dict[str, str]


def text(x: float, y: float, kind: str, content: str, anchor: str = "start") -> str:
    return f'<text x="{x:.0f}" y="{y:.0f}" class="{kind}" text-anchor="{anchor}">{escape(content)}</text>'


def rounded(value: float) -> str:
    """Returns three significant digits, with thousands separators."""
    return f"{float(f'{value:.3g}'):,.0f}"


def panel(x: int, y: int, title: str, rows: list[Row]) -> list[str]:
    """Returns the elements of one workload, with the fastest broker first."""
    rows = sorted(rows, key=lambda row: -float(row["value"]))
    elements = [text(x, y, "title", title)]
    for number, row in enumerate(rows, 1):
        kind = "ours" if row["contender"].startswith("BLIPMQ") else "peer"
        width = max(1.0, BAR_WIDTH * float(row["value"]) / float(rows[0]["value"]))
        left, base = x + NAME_WIDTH, y + 2 + number * LINE
        elements += [
            text(left - 6, base, kind, row["name"], "end"),
            f'<rect x="{left}" y="{base - 10}" width="{width:.1f}" height="12" class="{kind}"/>',
            text(left + width + 5, base, kind, rounded(float(row["value"]))),
        ]
    return elements


def chart(rows: list[Row]) -> str:
    panels = [(title, [row for row in rows if row["workload"] == name]) for name, title in TITLES.items()]
    panels = [(title, its) for title, its in panels if its]
    if not panels:
        sys.exit("the results have no workload of throughput or fan-out")
    elements = [text(MARGIN, 24 + number * LINE, "note", note) for number, note in enumerate(NOTES)]
    y = 38 + len(NOTES) * LINE
    for first in range(0, len(panels), 2):
        pair = panels[first : first + 2]
        for column, (title, its) in enumerate(pair):
            elements += panel(MARGIN + column * COLUMN, y, title, its)
        y += LINE * max(len(its) for _, its in pair) + 32
    height = y - 14
    return "\n".join([
        f'<svg xmlns="http://www.w3.org/2000/svg" width="{WIDTH}" height="{height}" viewBox="0 0 {WIDTH} {height}">',
        "<title>Throughput and fan-out of BlipMQ and its peers</title>",
        f"<style>{STYLE}</style>",
        f'<rect width="{WIDTH}" height="{height}" rx="6" class="page"/>',
        *elements,
        "</svg>\n",
    ])


if __name__ == "__main__":
    if len(sys.argv) != 3:
        sys.exit(__doc__)
    with open(sys.argv[1], encoding="utf-8", newline="") as results:
        Path(sys.argv[2]).write_text(chart(list(csv.DictReader(results, delimiter="\t"))), encoding="utf-8")
