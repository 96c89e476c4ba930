"""Parses the subset of YAML that cluster files use: maps of strings, in block or flow style."""
from __future__ import annotations

import json
import re
from typing import Any

Map = dict[str, Any]    # its values are text, maps, or None

QUOTED = r""""(?:[^"\\]|\\.)*"|'(?:[^']|'')*'"""
COMMENT = re.compile(rf"""((?:{QUOTED}|[^"'#]|["']|(?<=\S)\#)*)""")
KEY = re.compile(rf"({QUOTED}|[^\s{{\[\"'].*?)\s*:(?:\s+|$)")
FLOW_KEY = re.compile(rf"\s*(?:({QUOTED})\s*:|([^\s{{}}\[\],\"'][^{{}},]*?)\s*:(?=[\s{{]))\s*")
FLOW_VALUE = re.compile(rf"\s*({QUOTED}|[^{{}},\[\]]*)\s*")


def parse(text: str) -> Map:
    """Returns the content of a file. Numbers and words such as true stay text."""
    lines: list[tuple[int, str]] = []
    ended = False
    for number, line in enumerate(text.split("\n"), 1):
        kept = COMMENT.match(line)
        line = (kept[1] if kept else line).rstrip()
        if line in ("---", "..."):
            ended = bool(lines)
        elif line.strip():
            if ended:
                raise ValueError(f"line {number}: a second YAML document: expected only one")
            lines.append((number, line))
    content = _flow(lines) if lines and lines[0][1].lstrip().startswith("{") else _block(lines)
    if lines:
        raise _unexpected(lines)
    return content


def _unexpected(lines: list[tuple[int, str]]) -> ValueError:
    number, line = lines[0]
    return ValueError(f"line {number}: {line.strip()[:60]!r}: expected NAME: VALUE, indented like the lines around it")


def _indent(line: str) -> int:
    return len(line) - len(line.lstrip(" "))


def _block(lines: list[tuple[int, str]]) -> Map:
    """Consumes the leading lines of a block map, and returns the map."""
    content: Map = {}
    indent = _indent(lines[0][1]) if lines else 0
    while lines and _indent(lines[0][1]) == indent:
        number, line = lines[0]
        key = KEY.match(line, indent)
        if not key:
            raise _unexpected(lines)
        name, rest = _scalar(key[1]), line[key.end():]
        if name in content:
            raise ValueError(f"line {number}: {name} is there twice")
        if rest.startswith("{"):
            lines[0] = number, rest
            content[name] = _flow(lines)
            continue
        del lines[0]
        if rest:
            content[name] = _scalar(rest)
        else:
            content[name] = _block(lines) if lines and _indent(lines[0][1]) > indent else None
    return content


def _flow(lines: list[tuple[int, str]]) -> Map:
    """Consumes the leading lines of a flow map, and returns the map."""
    text, first = "", lines[0][0]
    while lines:
        text += " " + lines.pop(0)[1]
        bare = re.sub(QUOTED, "", text)
        if bare.count("{") == bare.count("}"):
            content, end = _braces(text, text.index("{") + 1, first)
            if text[end:].strip():
                break
            return content
    raise ValueError(f"line {first}: the map in braces is not closed")


def _braces(text: str, at: int, number: int) -> tuple[Map, int]:
    """Parses a flow map that starts at the offset after its brace. Returns the map and the offset after it."""
    content: Map = {}
    while True:
        at += len(text[at:]) - len(text[at:].lstrip(" ,"))
        if text[at:at + 1] == "}":
            return content, at + 1
        key = FLOW_KEY.match(text, at)
        if not key:
            raise ValueError(f"line {number}: {text[at:at + 40]!r}: expected NAME: VALUE")
        name, at = _scalar(key[1] or key[2]), key.end()
        if name in content:
            raise ValueError(f"line {number}: {name} is there twice")
        if text[at:at + 1] == "{":
            content[name], at = _braces(text, at + 1, number)
            continue
        value = FLOW_VALUE.match(text, at)
        if not value or text[value.end():value.end() + 1] not in (",", "}"):
            raise ValueError(f"line {number}: {text[at:at + 40]!r}: expected a value, then a comma or a brace")
        content[name], at = _scalar(value[1].strip()) or None, value.end()


def _scalar(text: str) -> str:
    """Returns the value of a quoted or unquoted scalar."""
    if text[:1] in ("'", '"') and not re.fullmatch(QUOTED, text):
        raise ValueError(f"{text[:60]}: expected a closing quote at the end of the value")
    if text[:1] == "'":
        return text[1:-1].replace("''", "'")
    if text[:1] == '"':
        return str(json.loads(text))
    return text
