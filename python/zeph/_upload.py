"""A put whose data arrives in parts of any size."""
from __future__ import annotations

from dataclasses import replace

from zeph._finalizers import interrupts_client
from zeph._put import Conditions, Stored, StripedPut, put_plain
from zeph._record import PIECE, Record, Records
from zeph._tasks import run
from zeph.errors import Damaged, NoAccess


class Upload:
    """Collects data into chunks, and stripes the object if there is more than one."""

    def __init__(self, records: Records, name: str, conditions: Conditions) -> None:
        """Checks the pool and the conditions, so that the caller does not produce its data in vain."""
        found = Record()
        try:
            found = records.look(name)[0]
            conditions.check(found)
        except Damaged:
            pass    # commit decides whether a corrupt record may be replaced
        except NoAccess:
            if not conditions.unconditional:
                raise
        self.records, self.name, self._conditions = records, name, conditions
        self._base = found.version if found.exists else None    # None also if the record could not be read
        self._chunks = [bytearray()]    # not yet sent; the last one waits even if it is full, as it may be all there is
        self.striped: StripedPut | None = None

    def write(self, data: memoryview) -> None:
        while data:
            if len(self._chunks[-1]) == PIECE:
                self._chunks.append(bytearray())
                if not interrupts_client():     # a wrapper's finalizer may flush
                    self._send()
            room = PIECE - len(self._chunks[-1])
            self._chunks[-1] += data[:room]
            data = data[room:]

    def _send(self) -> None:
        while len(self._chunks) > 1:
            self.striped = self.striped or StripedPut(self.records, self.name, self._conditions, self._base)
            self.striped.add(memoryview(self._chunks.pop(0)))

    def commit(self, if_unchanged: bool = False) -> Stored:
        """Stores the object, or cleans up. if_unchanged also requires that it is as it was when the upload started."""
        try:
            self._send()
            if if_unchanged and self.striped:
                self.striped.require_unchanged()
        except BaseException:
            self.abort()
            raise
        last, conditions = memoryview(self._chunks.pop()), self._conditions
        if self.striped:
            return self.striped.run(iter([last]))
        if if_unchanged:
            conditions = replace(conditions, if_absent=self._base is None, if_version=self._base)
        return run(put_plain(self.records, self.name, last, conditions))

    def abort(self) -> None:
        self._chunks = [bytearray()]
        striped, self.striped = self.striped, None
        if striped:
            striped.abandon()
