"""Runs the lecture notebook. UPDATE=1 stores what its cells print, so that it can be read without a cluster.

    UPDATE=1 python3 -m unittest tests.test_notebook
"""
from __future__ import annotations

import ast
import contextlib
import io
import json
import os
import pathlib
import re
import subprocess
import tempfile
import unittest
from typing import Any
from unittest import mock

from tests import lab

NOTEBOOK = pathlib.Path(__file__).parents[1] / "lecture.ipynb"


class Notebook(unittest.TestCase):
    def test_lecture(self) -> None:
        notebook = json.loads(NOTEBOOK.read_text(encoding="utf-8"))
        cells = [cell for cell in notebook["cells"] if cell["cell_type"] == "code"]
        update = bool(os.environ.get("UPDATE"))
        with tempfile.TemporaryDirectory(prefix="zeph-notebook-") as folder, contextlib.ExitStack() as end:
            program, cluster = lab.program(), os.path.join(folder, "lab", "zeph.yaml")
            os.symlink(program, os.path.join(folder, "zeph"))
            if update:
                os.mkdir(os.path.dirname(cluster))
                end.callback(subprocess.run, [program, "lab", "down", "--dir", os.path.dirname(cluster)], capture_output=True, check=False)
            else:  # reuse the other tests' cluster, which is neither started nor stopped here
                cluster = lab.start().file
                cells = [cell for cell in cells if not re.search("lab (up|down)", "".join(cell["source"]))]
            end.enter_context(mock.patch.dict(os.environ, ZEPH_CLUSTER=cluster, PATH=folder + os.pathsep + os.environ["PATH"]))
            names: dict[str, Any] = {}
            for number, cell in enumerate(cells, 1):
                text = run("".join(cell["source"]), names).replace(folder, "~")
                cell.update(execution_count=number, outputs=[{"name": "stdout", "output_type": "stream", "text": text.splitlines(keepends=True)}])
            names["cluster"].close()
        printed = "".join(line for cell in cells for output in cell["outputs"] for line in output["text"])
        for expected in ("b'Hello, survivors!' after", "OSD_DOWN", "b'50'\n", "NotFound - get demo/nothing"):
            self.assertIn(expected, printed)
        if update:
            NOTEBOOK.write_text(json.dumps(notebook, indent=1, ensure_ascii=False) + "\n", encoding="utf-8")


def run(source: str, names: dict[str, Any]) -> str:
    """Runs a cell as Jupyter does and returns its output: ! starts a command, and the last value is printed."""
    code = ast.parse(re.sub(r"^!(.*)$", r"_shell(f'''\1''')", source, flags=re.M))
    last = code.body[-1]
    if isinstance(last, ast.Expr):
        code.body[-1] = ast.parse(f"_show({ast.unparse(last.value)})").body[0]
    names.update(_shell=shell, _show=lambda value: None if value is None else print(repr(value)))
    with contextlib.redirect_stdout(io.StringIO()) as output:
        exec(compile(code, "cell", "exec"), names)
    return output.getvalue()


def shell(command: str) -> None:
    """Runs a command and prints its output."""
    done = subprocess.run(command, shell=True, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, timeout=60, check=False)
    print(done.stdout, end="")
