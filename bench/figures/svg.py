"""Draws bars and curves as SVG, on a background of their own, so that they read in a dark theme too.

The same figures always give the same bytes, which `bench/headline --check` needs. A plotting library's output
changes with its version and with the installed fonts."""
import math
import statistics
from collections.abc import Iterator
from html import escape
from typing import NamedTuple

from tables import number_text

# In pixels.
WIDTH, LINE_HEIGHT = 720, 22
BARS_LEFT, BAR_WIDTH_MAX = 220, 350
LEFT, RIGHT, TOP, BOTTOM, LEGEND_LEFT = 80, 470, 48, 320, 495


class Bar(NamedTuple):
    label: str
    colour: str
    value: float


class Curve(NamedTuple):
    label: str
    colour: str
    is_dashed: bool
    rounds: dict[int, list[float]]  # the value of each round, by x


class Axes:
    """x is logarithmic. y is linear and begins at zero, so that a factor of two looks like one."""

    def __init__(self, curves: list[Curve]) -> None:
        self.xs = sorted({x for curve in curves for x in curve.rounds})
        highest = max(max(values) for curve in curves for values in curve.rounds.values())
        power = 10.0 ** math.floor(math.log10(highest / 6))
        step = next(power * factor for factor in (1, 2, 5, 10) if power * factor >= highest / 6)
        self.ys = [step * number for number in range(math.ceil(highest / step) + 1)]

    def x(self, value: int) -> int:
        span = math.log(self.xs[-1] / self.xs[0]) or 1
        return round(LEFT + (RIGHT - LEFT) * math.log(value / self.xs[0]) / span)

    def y(self, value: float) -> int:
        return round(BOTTOM - (BOTTOM - TOP) * value / self.ys[-1])

    def shapes(self) -> Iterator[str]:
        for y in self.ys:
            yield f'<path d="M{LEFT} {self.y(y)}H{RIGHT}" stroke="#d8dee4"/>'
            yield text(LEFT - 10, self.y(y) + 4, number_text(y), "end")
        for x in self.xs:
            yield text(self.x(x), BOTTOM + LINE_HEIGHT, f"{x:,}", "middle")


def text(x: int, y: int, words: str, anchor: str = "start") -> str:
    return f'<text x="{x}" y="{y}" text-anchor="{anchor}">{escape(words)}</text>'


def picture(title: str, height: int, shapes: list[str]) -> str:
    return "\n".join([
        f'<svg xmlns="http://www.w3.org/2000/svg" width="{WIDTH}" height="{height}" '
        f'viewBox="0 0 {WIDTH} {height}" font-family="sans-serif" font-size="13" fill="#1f2328">',
        '<rect width="100%" height="100%" fill="#ffffff"/>',
        f'<g font-weight="bold">{text(12, LINE_HEIGHT, title)}</g>', *shapes, "</svg>\n"])


def bar_chart(title: str, groups: list[list[Bar]]) -> str:
    highest = max(bar.value for group in groups for bar in group)
    y, shapes = LINE_HEIGHT, []
    for group in groups:
        y += 12
        for label, colour, value in group:
            y += LINE_HEIGHT
            width = round(BAR_WIDTH_MAX * value / highest)
            shapes += [text(24, y, label),
                       f'<rect x="{BARS_LEFT}" y="{y - 13}" width="{width}" height="16" fill="{colour}"/>',
                       text(BARS_LEFT + width + 6, y, number_text(value))]
    return picture(title, y + 16, shapes)


def curve_shapes(curve: Curve, axes: Axes, legend_y: int) -> Iterator[str]:
    """A line through the medians, a vertical stroke for each range, and the entry in the legend."""
    points = []
    for at, values in sorted(curve.rounds.items()):
        x, y = axes.x(at), axes.y(statistics.median(values))
        points.append(f"{x},{y}")
        yield f'<path d="M{x} {axes.y(min(values))}V{axes.y(max(values))}" stroke="{curve.colour}"/>'
        yield f'<circle cx="{x}" cy="{y}" r="3" fill="{curve.colour}"/>'
    pen = f'fill="none" stroke="{curve.colour}" stroke-width="2"'
    if curve.is_dashed:
        pen += ' stroke-dasharray="6 4"'
    yield f'<polyline points="{" ".join(points)}" {pen}/>'
    yield f'<path d="M{LEGEND_LEFT} {legend_y - 4}h26" {pen}/>'
    yield text(LEGEND_LEFT + 34, legend_y, curve.label)


def line_chart(title: str, curves: list[Curve], *, x_label: str, notes: list[str]) -> str:
    axes = Axes(curves)
    shapes = [*axes.shapes(), text((LEFT + RIGHT) // 2, BOTTOM + 2 * LINE_HEIGHT, x_label, "middle")]
    for number, curve in enumerate(curves):
        shapes += curve_shapes(curve, axes, TOP + 4 + number * LINE_HEIGHT)
    for number, note in enumerate(reversed(notes)):
        shapes.append(text(LEGEND_LEFT, BOTTOM - number * LINE_HEIGHT, note))
    return picture(title, BOTTOM + 2 * LINE_HEIGHT + 16, shapes)
