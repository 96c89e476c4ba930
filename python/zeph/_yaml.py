"""Parses a cluster file's YAML with PyYAML, by the same rules as the Go client.

Scalars stay text, because YAML 1.1 and 1.2 give them different types. What PyYAML would drop is rejected: additional
documents, repeated keys and unknown tags.
"""
from __future__ import annotations

import re
from typing import Any, Iterator

Map = dict[str, Any]    # its values are text, maps, lists, or None

_MAX_NODES = 100_000    # after alias expansion, which can grow exponentially
_MAX_DEPTH = 100
_NULLS = ("", "~", "null", "Null", "NULL")
_TAG = "tag:yaml.org,2002:"
_TAGS = {"ScalarEvent": ("str", "int", "float", "bool"), "SequenceStartEvent": ("seq",), "MappingStartEvent": ("map",)}
# Control characters, and the characters that are line breaks only in YAML 1.1.
_UNPORTABLE = re.compile("[\0-\x08\x0b\x0c\x0e-\x1f\x7f-\x9f\u2028\u2029\ufffe\uffff]")
# A key inside braces with no space after it, which the Go library tolerates.
_TIGHT_KEY = re.compile(r"([{,]\s*(?:control|bulk|hints|store):)(?=\S)")


class _Plain(str):
    """A scalar without quotes or a tag. Only such a scalar can be null or a merge key."""

    line = 0


def line_of(value: Any) -> str:
    """Returns a prefix for an error about a value, such as "line 3: ", or "" if its line is not known."""
    return f"line {value.line}: " if isinstance(value, _Plain) else ""


def parse(text: str) -> Any:
    """Returns the only document of a file, or None if it has none. Raises ImportError if PyYAML is not installed."""
    import yaml     # here, so that a missing library is reported by connect, with advice

    if found := _UNPORTABLE.search(text):
        line = text.count("\n", 0, found.start()) + 1
        raise ValueError(f"line {line}: the character {found[0]!a} is not allowed")
    # Tabs count as spaces, because YAML libraries disagree about where they are allowed.
    text = text.replace("\t", " " * 8)
    events = yaml.parse(_TIGHT_KEY.sub(r"\1 ", text), yaml.BaseLoader)
    content = None
    try:
        for event in events:
            if isinstance(event, yaml.NodeEvent) and not _is_empty(event):
                if content is not None:
                    raise _error(event, "a second YAML document: expected only one")
                content = _Builder(events).node(event, 0)
    except yaml.MarkedYAMLError as e:
        mark = e.context_mark if e.context_mark and "quoted" in str(e.context) else e.problem_mark
        why = "expected a closing quote" if mark is e.context_mark and "escape" not in str(e.problem) else e.problem
        raise ValueError(f"line {min(mark.line + 1 if mark else 1, len(text.splitlines()))}: invalid YAML: {why}") from e
    return content


def _is_empty(event: Any) -> bool:
    return getattr(event, "value", None) == "" and not (event.style or event.tag or event.anchor)


def _error(event: Any, text: str) -> ValueError:
    return ValueError(f"line {event.start_mark.line + 1}: {text}")


def _or_none(value: Any) -> Any:
    return None if isinstance(value, _Plain) and value in _NULLS else value


class _Builder:
    """Builds one document from the parser's events."""

    def __init__(self, events: Iterator[Any]) -> None:
        self._events = events
        self._anchors: dict[str, tuple[Any, int]] = {}  # each anchor's value and number of nodes
        self._nodes = 0

    def node(self, event: Any, depth: int) -> Any:
        """Returns the value that starts with the event."""
        kind, before = type(event).__name__, self._nodes
        self._nodes += 1
        if self._nodes > _MAX_NODES or depth > _MAX_DEPTH:
            raise _error(event, "the file has too many values, or they are nested too deeply")
        if kind == "AliasEvent":
            if event.anchor not in self._anchors:
                raise _error(event, f"alias *{event.anchor}: no such anchor comes before it")
            value, nodes = self._anchors[event.anchor]
            self._nodes += nodes
            return value
        if event.tag and event.tag not in [_TAG + name for name in _TAGS[kind]]:
            raise _error(event, f"the tag {event.tag.replace(_TAG, '!!')} is not supported; quote a value that starts with !")
        if kind == "ScalarEvent":
            value = event.value if event.style or event.tag else _Plain(event.value)
            if isinstance(value, _Plain):
                value.line = event.start_mark.line + 1
        elif kind == "SequenceStartEvent":
            value = [self.node(item, depth + 1) for item in self._children()]
        else:
            value = self._mapping(depth + 1)
        if event.anchor:
            self._anchors[event.anchor] = value, self._nodes - before
        return value

    def _children(self) -> Iterator[Any]:
        """Yields the first event of each item in the current mapping or sequence."""
        while not type(event := next(self._events)).__name__.endswith("EndEvent"):
            yield event

    def _mapping(self, depth: int) -> Map:
        own: Map = {}
        merged: Map = {}
        seen = set()
        for event in self._children():
            key, value = self.node(event, depth), self.node(next(self._events), depth)
            if not isinstance(key, str):
                raise _error(event, "expected a name as key")
            if key in seen:
                raise _error(event, f"{key} is there twice")
            seen.add(key)
            if not (isinstance(key, _Plain) and key == "<<"):
                own[str(key)] = _or_none(value)
                continue
            for source in value if isinstance(value, list) else [value]:
                if not isinstance(source, dict):
                    raise _error(event, "<<: expected a mapping to merge")
                merged = {**source, **merged}
        return {**merged, **own}
