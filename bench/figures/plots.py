"""What the manual's plots show."""
from collections.abc import Iterable

import svg
from stored import HOST, LIBRARIES, OTHER_LIBRARIES, Part, Parts, cycles

BLUE, GREY = "#1f6feb", "#8c959f"
COLOURS = {"libraft": "#1f2328", "dragonboat": "#d55e00", "dragonboat-sessions": "#d55e00", "hashicorp": GREY}
EXACTLY_ONCE = ("Service", "dragonboat-sessions", HOST)
NOTES = ["solid: each call applied once", "dashed: a log without sessions"]


def curves(points: Iterable[tuple[str, int, float]]) -> list[svg.Curve]:
    """A point is a system, its x, and its value in one round."""
    rounds: dict[str, dict[int, list[float]]] = {name: {} for name in (HOST, *LIBRARIES)}
    for system, x, value in points:
        rounds[system].setdefault(x, []).append(value)
    return [svg.Curve(OTHER_LIBRARIES.get(name, "Quorate's " + name.strip("`")), COLOURS.get(name, BLUE),
                      name not in EXACTLY_ONCE, own) for name, own in rounds.items() if own]


def shared(key: str, *parts: Part) -> str:
    """The value that all points of a plot must have in common."""
    value = parts[0].results[0][key]
    for part in parts:
        if any(each[key] != value for each in part.results):
            part.refuse(f"the points of one plot differ in '{key}'")
    return f"{value:,}"


def by_calls(part: Part) -> str:
    return svg.line_chart(f"Commits a second, with calls of {shared('bytes', part)} bytes",
                          curves((each["system"], each["c"], each["per_s"]) for each in part.results),
                          x_label="calls in flight", notes=NOTES)


def by_size(part: Part) -> str:
    points = [(each["system"], each["bytes"], each["per_s"] * each["bytes"] / 2**20) for each in part.results]
    return svg.line_chart(f"MiB committed a second, with {shared('c', part)} calls in flight", curves(points),
                          x_label="bytes of a call", notes=NOTES)


def by_groups(*parts: Part) -> str:
    # In bench/groups, dragonboat always has sessions.
    points = [(HOST if each["system"] == HOST else "dragonboat-sessions", int(each["workload"].split()[0]),
               each["per_s"]) for part in parts for each in part.results]
    return svg.line_chart(f"Commits a second of all groups, with {shared('c', *parts)} calls in flight",
                          curves(points), x_label="groups", notes=[])


def lock_cycles(parts: Parts) -> str:
    return svg.bar_chart("Lock cycles a second, 64 clients",
                         [[svg.Bar("Quorate, three servers", BLUE, ours), svg.Bar(peer, GREY, theirs)]
                          for peer, (theirs, ours) in cycles(parts).items()])


def by_file_name(parts: Parts) -> dict[str, str]:
    return {"by-calls.svg": by_calls(parts["libraries"]), "by-size.svg": by_size(parts["sizes"]),
            "by-groups.svg": by_groups(parts["groups"], parts["thousand"]),
            "headline.svg": lock_cycles(parts)}
