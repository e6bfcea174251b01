"""Prepares the processes that a program starts by spawn or forkserver, such as a DataLoader's workers on macOS and from Python 3.14 on.

Unlike a forked process, such a worker imports the program's script again. By then it needs the study and an adapter's stand-ins.
multiprocessing has no hook that runs so early, but a worker first unpickles its "preparation data", so both are added to these. They
pass through a pipe, and no patient's row is written to a file.
"""
import functools, multiprocessing, multiprocessing.spawn
from collections.abc import Callable
from typing import Any


class _Call:
    """Is unpickled by calling a function."""

    def __init__(self, function: Callable[..., Any], arguments: tuple[Any, ...]) -> None:
        self._reduced = function, arguments

    def __reduce__(self) -> Any:
        return self._reduced


def call_first(function: Callable[..., Any], *arguments: Any) -> None:
    """Makes every later worker call a function before it imports the script. Calls keep their order."""
    _calls().append(_Call(function, arguments))


@functools.cache
def _calls() -> list[_Call]:
    calls: list[_Call] = []
    original = multiprocessing.spawn.get_preparation_data
    setattr(multiprocessing.spawn, "get_preparation_data", lambda name: {**original(name), "consilium": calls})

    # By default, the fork server would import the script itself, without these calls.
    multiprocessing.set_forkserver_preload([])
    return calls
