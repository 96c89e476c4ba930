"""Reports missing dependencies by their package names, for users who run from a checkout instead of using pip."""
from __future__ import annotations

import importlib

# Maps each module to its names on PyPI and in Debian. PyYAML is imported only when a cluster file is read.
_PACKAGES = {
    "cbor2": ("cbor2", "python3-cbor2"),
    "cryptography": ("cryptography", "python3-cryptography"),
    "xxhash": ("xxhash", "python3-xxhash"),
    "zmq": ("pyzmq", "python3-zmq"),
}


def _is_missing(module: str) -> bool:
    try:
        importlib.import_module(module)
    except ModuleNotFoundError as error:
        if error.name != module:    # it is installed but broken, which its own error explains better
            raise
        return True
    return False


if _missing := [module for module in _PACKAGES if _is_missing(module)]:
    _pypi, _debian = (" ".join(names) for names in zip(*(_PACKAGES[module] for module in _missing)))
    raise ModuleNotFoundError(f"zeph requires packages that are not installed (pip install {_pypi}, or apt-get install {_debian})",
                              name=_missing[0])
