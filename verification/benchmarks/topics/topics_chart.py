#!/usr/bin/env python3
"""Draws each broker's rate against the number of topics: topics_chart.py RESULTS.tsv CHART.svg

The results are those of many_topics.py. Both axes are logarithmic.
"""

from __future__ import annotations

import csv
import sys
from itertools import cycle
from math import ceil, floor, log10
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parents[1]))
from network_chart import LINE, MARGIN, STYLE, WIDTH, text

HEIGHT = 380
LEFT, RIGHT, TOP, BOTTOM = 90, WIDTH - 130, 50, HEIGHT - 54
OUR_COLOR = "#2f81f7"
PEER_COLORS = ["#bf8700", "#2da44e", "#a475f9", "#e5534b", "#8c959f"]
NOTE = "Deliveries a second to one subscriber with a pattern. QoS 0, 256 bytes. Both axes are logarithmic."


def chart(rates: dict[str, dict[int, float]]) -> str:
    """Takes each broker's rate for each number of topics."""
    powers = [log10(rate) for its in rates.values() for rate in its.values()]
    low, high = floor(min(powers)), floor(max(powers)) + 1
    decades = max(1, ceil(log10(max(max(its) for its in rates.values()))))

    def x(topics: int) -> float:
        return LEFT + (RIGHT - LEFT) * log10(topics) / decades

    def y(rate: float) -> float:
        return BOTTOM - (BOTTOM - TOP) * (log10(rate) - low) / (high - low)

    elements = [text(MARGIN, 24, "note", NOTE), text((LEFT + RIGHT) / 2, HEIGHT - 14, "note", "Topics", "middle")]
    elements += [text(x(10**power), BOTTOM + 20, "note", f"{10**power:,}", "middle") for power in range(decades + 1)]
    for rate in [step * 10**power for power in range(low, high) for step in (1, 3)] + [10**high]:
        elements.append(f'<path d="M{LEFT} {y(rate):.0f}H{RIGHT}" stroke="#8c959f" opacity="0.3"/>')
        elements.append(text(LEFT - 10, y(rate) + 4, "note", f"{rate:,}", "end"))
    colors, label_y = cycle(PEER_COLORS), 0.0
    for name, its in sorted(rates.items(), key=lambda item: -item[1][max(item[1])]):
        kind, color, width = ("ours", OUR_COLOR, 3) if name == "BlipMQ" else ("peer", next(colors), 1.5)
        points = [(x(topics), y(rate)) for topics, rate in sorted(its.items())]
        path = " ".join(f"{left:.0f},{top:.0f}" for left, top in points)
        elements.append(f'<polyline points="{path}" fill="none" stroke="{color}" stroke-width="{width}"/>')
        label_y = max(points[-1][1], label_y + LINE)
        for left, top in [*points, (RIGHT + 22, label_y)]:
            elements.append(f'<circle cx="{left:.0f}" cy="{top:.0f}" r="3.5" fill="{color}"/>')
        elements.append(text(RIGHT + 30, label_y + 4, kind, name))
    return "\n".join([
        f'<svg xmlns="http://www.w3.org/2000/svg" width="{WIDTH}" height="{HEIGHT}" viewBox="0 0 {WIDTH} {HEIGHT}">',
        "<title>Throughput of BlipMQ and its peers by the number of topics</title>",
        f"<style>{STYLE}</style>",
        f'<rect width="{WIDTH}" height="{HEIGHT}" rx="6" class="page"/>',
        *elements,
        "</svg>\n",
    ])


def main() -> None:
    if len(sys.argv) != 3:
        sys.exit(__doc__)
    rates: dict[str, dict[int, float]] = {}
    with open(sys.argv[1], encoding="utf-8", newline="") as results:
        for row in csv.DictReader(results, delimiter="\t"):
            if row["row"].isdigit():
                rates.setdefault(row["name"], {})[int(row["row"])] = float(row["value"])
    if not rates:
        sys.exit("the results have no row that is a number of topics")
    Path(sys.argv[2]).write_text(chart(rates), encoding="utf-8")


if __name__ == "__main__":
    main()
