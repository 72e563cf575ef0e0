"""Draws the rates of figures.py. The chart has a background, so that it is legible on light and dark pages."""

from html import escape

NOTE = "Deliveries a second. QoS 0 and 256 bytes, unless stated otherwise. Each workload has its own scale."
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


def text(x: float, y: float, kind: str, content: str, anchor: str = "start") -> str:
    return f'<text x="{x:.0f}" y="{y:.0f}" class="{kind}" text-anchor="{anchor}">{escape(content)}</text>'


def rounded(value: float) -> str:
    """Returns two significant digits, with thousands separators."""
    short = float(f"{value:.2g}")
    return f"{short:,.0f}" if short >= 10 else f"{short:#.2g}"


def panel(x: int, y: int, title: str, rates: dict[str, float]) -> list[str]:
    """Returns the elements of one workload, with the fastest broker first."""
    elements = [text(x, y, "title", title)]
    for number, (name, rate) in enumerate(sorted(rates.items(), key=lambda item: -item[1]), 1):
        kind = "ours" if name == "BlipMQ" else "peer"
        width = max(1.0, BAR_WIDTH * rate / max(rates.values()))
        left, base = x + NAME_WIDTH, y + 2 + number * LINE
        elements += [
            text(left - 6, base, kind, name, "end"),
            f'<rect x="{left}" y="{base - 10}" width="{width:.1f}" height="12" class="{kind}"/>',
            text(left + width + 5, base, kind, rounded(rate)),
        ]
    return elements


def chart(panels: list[tuple[str, dict[str, float]]]) -> str:
    """Takes each workload's title, and the rate of each broker."""
    elements = [text(MARGIN, 24, "note", NOTE)]
    y = 38 + LINE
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
