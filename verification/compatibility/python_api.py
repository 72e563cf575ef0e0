"""Fails if the Python package has lost a public name, an argument or a default of a release.

python_api.py RELEASED_SRC CURRENT_SRC MODULE...      skips the modules that the release lacks
"""

import importlib
import inspect
import re
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path

DESCRIBE = "--describe"
REQUIRES = " requires "


def describe(name: str, value: object) -> Iterator[str]:
    yield name
    if inspect.isclass(value) and value.__module__.startswith("blipmq"):
        for base in value.__mro__:
            if not base.__name__.startswith("_"):
                yield f"{name} is a {base.__name__}"
            if base.__module__.startswith("blipmq"):
                assigned = re.findall(r"self\.([a-z]\w*)(?=(?:, self\.\w+)*(?:: [^=\n]+)? = )", inspect.getsource(base))
                for member in {*vars(base), *inspect.get_annotations(base), *assigned}:
                    found = getattr(value, member, None)
                    if not member.startswith("_") or (member.endswith("__") and inspect.isfunction(found)):
                        yield from describe(f"{name}.{member}", found)
    elif inspect.isfunction(value) or inspect.ismethod(value):
        yield f"{name} is {'async' if inspect.iscoroutinefunction(value) else 'synchronous'}"
        for index, each in enumerate(inspect.signature(value).parameters.values()):
            if each.kind in (each.VAR_POSITIONAL, each.VAR_KEYWORD):
                yield f"{name} takes {each.kind.description} arguments"
                continue
            if each.kind != each.KEYWORD_ONLY:
                yield f"{name} takes {each.name} at position {index}"
            if each.kind != each.POSITIONAL_ONLY:
                yield f"{name} takes {each.name} by name"
            if each.default is each.empty:
                yield f"{name}{REQUIRES}{each.name}"
            else:
                yield f"{name} has the default {each.name}={each.default!r}"


def print_facts(source: str, *modules: str) -> None:
    sys.path.insert(0, source)
    for module in map(importlib.import_module, modules):
        assert module.__file__.startswith(source), module.__file__
        aliased = re.findall(r"import (\w+) as \1$", inspect.getsource(module), re.MULTILINE)
        for name in module.__all__:
            print(f"{module.__name__}.{name} comes with import *")
        for name in (*module.__all__, *aliased):
            print(*describe(f"{module.__name__}.{name}", getattr(module, name)), sep="\n")


def compare(released: str, current: str, *modules: str) -> None:
    modules = tuple(name for name in modules if any(Path(released).glob(name.replace(".", "/") + "*")))
    commands = ([sys.executable, __file__, DESCRIBE, source, *modules] for source in (released, current))
    old, new = (set(subprocess.check_output(command, text=True).splitlines()) for command in commands)
    breaks = [f"lost: {fact}" for fact in old - new if REQUIRES not in fact]
    breaks += [f"new: {fact}" for fact in new - old if REQUIRES in fact and fact.split()[0] in old]
    sys.exit("\n".join(sorted(breaks)) or 0)


if __name__ == "__main__":
    if sys.argv[1] == DESCRIBE:
        print_facts(*sys.argv[2:])
    else:
        compare(*sys.argv[1:])
