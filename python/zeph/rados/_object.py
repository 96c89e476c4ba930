"""Object, which gives an object the methods of a file, and the iterators over objects and attributes."""
from __future__ import annotations

import time
from typing import TYPE_CHECKING, Iterator

from zeph import Pool
from zeph.rados._errors import ObjectStateError, translated, unsupported

if TYPE_CHECKING:
    from zeph.rados._ioctx import Ioctx


class Object:
    """An object, used like a file."""

    def __init__(self, ioctx: Ioctx, key: str, locator_key: str | None = None, nspace: str | None = None) -> None:
        if locator_key:
            raise unsupported(f"object {key}: Zeph has no locator keys")
        self.ioctx, self.key, self.locator_key, self.nspace = ioctx, key, locator_key, nspace or ""
        self.offset, self.state = 0, "exists"

    def __str__(self) -> str:
        return f"rados.Object(ioctx={self.ioctx},key={self.key},nspace={self.nspace or '--default--'},locator={self.locator_key})"

    def require_object_exists(self) -> None:
        """Raises ObjectStateError after remove()."""
        if self.state != "exists":
            raise ObjectStateError(f"object {self.key} is {self.state}")

    def _here(self) -> Ioctx:
        """Returns the Ioctx of the object's namespace."""
        self.require_object_exists()
        self.ioctx.require_ioctx_open()
        return self.ioctx.of_namespace(self.nspace)

    def seek(self, position: int) -> None:
        """Sets the position of the next read or write."""
        self.offset = position

    def read(self, length: int = 1024 * 1024) -> bytes:
        """Reads from the current position."""
        data = self._here().read(self.key, length, self.offset)
        self.offset += len(data)
        return data

    def write(self, string_to_write: bytes) -> int:
        """Writes at the current position."""
        result = self._here().write(self.key, string_to_write, self.offset)
        self.offset += len(string_to_write)
        return result

    def remove(self) -> None:
        """Removes the object."""
        self._here().remove_object(self.key)
        self.state = "removed"

    def stat(self) -> tuple[int, time.struct_time]:
        """Returns the size of the object, and the local time of its last write."""
        return self._here().stat(self.key)

    def get_xattr(self, xattr_name: str) -> bytes:
        """Returns the value of an attribute."""
        return self._here().get_xattr(self.key, xattr_name)

    def get_xattrs(self) -> XattrIterator:
        """Returns the names and values of all attributes."""
        return self._here().get_xattrs(self.key)

    def set_xattr(self, xattr_name: str, xattr_value: bytes) -> bool:
        """Sets an attribute."""
        return self._here().set_xattr(self.key, xattr_name, xattr_value)

    def rm_xattr(self, xattr_name: str) -> bool:
        """Removes an attribute."""
        return self._here().rm_xattr(self.key, xattr_name)


class ObjectIterator:
    """The objects of an Ioctx's current namespace."""

    ioctx: Ioctx | None = None

    def __init__(self, ioctx: Ioctx) -> None:
        self.ioctx, self._objects = ioctx, _objects_of(ioctx, ioctx._open())

    def __iter__(self) -> ObjectIterator:
        return self

    def __next__(self) -> Object:
        return next(self._objects)


def _objects_of(ioctx: Ioctx, pool: Pool) -> Iterator[Object]:
    with translated():
        for info in pool.list():
            yield Object(ioctx, info.name, nspace=pool.namespace)


class XattrIterator:
    """The names and values of an object's attributes."""

    ioctx: Ioctx | None = None
    oid = ""

    def __init__(self, ioctx: Ioctx, oid: str) -> None:
        self.ioctx, self.oid, self._xattrs = ioctx, oid, iter(ioctx._xattrs(oid).items())

    def __iter__(self) -> XattrIterator:
        return self

    def __next__(self) -> tuple[str, bytes]:
        return next(self._xattrs)
