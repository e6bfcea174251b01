"""Prepares a library once the program imports it. Importing it here would take seconds, and not every program does."""
import importlib.util, sys
from collections.abc import Callable
from typing import Any


def after_import(name: str, prepare: Callable[[Any], Any]) -> None:
    """Calls prepare with a module as soon as that has been imported, unless it has been already."""
    sys.meta_path.insert(0, _Finder(name, prepare))


class _Finder:
    """It stays installed, because a library may look for the module without importing it."""

    def __init__(self, name: str, prepare: Callable[[Any], Any]) -> None:
        self.name, self.prepare, self.is_searching = name, prepare, False

    def find_spec(self, name: str, path: Any = None, target: Any = None) -> Any:
        if name != self.name or self.is_searching:
            return None
        self.is_searching = True
        try:
            spec = importlib.util.find_spec(name)
        finally:
            self.is_searching = False

        loader: Any = spec and spec.loader
        if loader:
            execute = loader.exec_module
            loader.exec_module = lambda module: (execute(module), self.prepare(module))
        return spec
