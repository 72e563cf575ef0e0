"""The package's modules do not import each other in a circle."""

import ast
import graphlib
import importlib.util
import unittest
from pathlib import Path

import blipmq

ROOT = Path(blipmq.__file__).parent


def imports(node, package):
    """Yields the imported names, also those inside functions and those for annotations."""
    if isinstance(node, ast.Import):
        yield from (alias.name for alias in node.names)
    elif isinstance(node, ast.ImportFrom):
        module = importlib.util.resolve_name("." * node.level + (node.module or ""), package)
        yield from (f"{module}.{alias.name}" for alias in node.names)
    for child in ast.iter_child_nodes(node):
        yield from imports(child, package)


class ImportsTest(unittest.TestCase):
    def test_no_module_depends_on_itself(self):
        names = {}
        for file in ROOT.rglob("*.py"):
            parts = file.relative_to(ROOT.parent).with_suffix("").parts
            module = ".".join(parts).removesuffix(".__init__")
            names[module] = list(imports(ast.parse(file.read_bytes()), ".".join(parts[:-1])))
        graph = {
            module: {name if name in names else name.rpartition(".")[0] for name in imported}
            for module, imported in names.items()
        }
        self.assertIn("blipmq._transport", graph["blipmq._client"])
        # Its CycleError names the modules of a circle.
        graphlib.TopologicalSorter(graph).prepare()
