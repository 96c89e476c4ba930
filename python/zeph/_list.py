"""Lists objects."""
from __future__ import annotations

from itertools import islice
from typing import Iterator, Optional

from zeph._connection import Listed, Page, Position
from zeph._placement import next_span, stable_mod
from zeph._record import PLAIN, Record, Records
from zeph._tasks import Task, run, started
from zeph._workers import Team
from zeph.errors import Damaged

_PAGE = 1000        # maximum objects that an OSD returns at a time
_PARALLEL = 16      # number of records that are read at a time
_AHEAD = 32         # maximum PGs that are asked before it is their turn
_SPARSE = 100       # a page with fewer objects takes less time than its round trip
_NAMED = 10         # maximum corrupt objects named in an error message


def objects(records: Records, prefix: str, after: str, limit: int) -> Iterator[tuple[str, Record]]:
    """Returns names and records of objects. A limit of 0 means all.

    A generator cannot continue after an exception, so corrupt records are reported together, after the last object.
    """
    corrupt: list[str] = []
    found = _objects(records, prefix, after, 0 if prefix else min(limit, _PAGE), corrupt)
    yield from islice(found, limit) if limit else found
    if corrupt:
        more = f" and {len(corrupt) - _NAMED} more" if len(corrupt) > _NAMED else ""
        error = Damaged(f"the records of {', '.join(map(repr, corrupt[:_NAMED]))}{more} are corrupt, so only the other objects were listed "
                        "(remove or replace them)")
        error.names = tuple(corrupt)
        raise error


def _objects(records: Records, prefix: str, after: str, page_size: int, corrupt: list[str]) -> Iterator[tuple[str, Record]]:
    def describe(listed: Listed) -> tuple[str, Optional[Record]]:
        """Returns None for a corrupt record."""
        if listed.corrupt:
            return listed.name, None
        if listed.size:
            return listed.name, Record(True, PLAIN, version=listed.version, size=listed.size, modified=listed.modified)
        # An empty record may belong to a striped object or be void; its attributes tell which.
        try:
            return listed.name, records.look(listed.name)[0]
        except Damaged:  # the listing has not noticed it
            return listed.name, None

    def describe_all(page: list[Listed]) -> Iterator[tuple[str, Optional[Record]]]:
        """Describes the first object alone, because the caller may only want to know whether there is one."""
        yield from map(describe, page[:1])
        looked_up = Team(_PARALLEL).map(describe, (listed for listed in page[1:] if not listed.size))
        for listed in page[1:]:
            yield describe(listed) if listed.size else next(looked_up)

    for page in _pages(records, prefix, after, page_size):
        for name, record in describe_all([listed for listed in page.objects if listed.name.startswith(prefix)]):
            if record is None:
                corrupt.append(name)
            elif record.exists:
                yield name, record


def _pages(records: Records, prefix: str, after: str, page_size: int) -> Iterator[Page]:
    """Yields the pages of a listing in order.

    Most PGs have nothing to report about a small directory, so after such a page, the following PGs are asked ahead.
    Their replies are awaited only when it is their turn, so a PG that is down delays no earlier object.
    """
    connection, pool, namespace, snap = records.connection, records.pool, records.namespace, records.snap
    position = connection.position_after(namespace, after) if after else None
    ahead: dict[Optional[Position], Task[Page]] = {}
    window = 1  # grows, because the caller may only want the first object
    try:
        while True:
            page = run(ahead.pop(position)) if position in ahead else connection.list(pool, namespace, position, page_size, snap, prefix)
            yield page
            if page.next is None:
                return
            position = page.next
            if page.pg_num and len(page.objects) < _SPARSE:
                window = min(4 * window, _AHEAD)
                if len(ahead) <= window // 2:   # requests that are sent together share the threads' wakeups
                    for start in islice(_pg_starts(position.hash, page.pg_num), window):
                        if start not in ahead:
                            ahead[start] = started(connection.list_task(pool, namespace, start, page_size, snap, prefix))
    finally:
        for task in ahead.values():
            task.close()


def _pg_starts(first: int | None, pg_num: int) -> Iterator[Position]:
    """Yields the position at which a PG starts, given its hash, and the positions of the following PGs."""
    while first is not None:
        yield Position(first)
        first = next_span(stable_mod(first, pg_num), pg_num)
