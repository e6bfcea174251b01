"""Notes the files that a program looks for in vain, in a trial at its author's. A node never sets the variable.

node/trainer/scriptpack/lookups.go finds those that the author has, and has not packed."""
import contextlib, json, os, sys
from collections.abc import Callable
from typing import Any

_REPORT = os.environ.get("CONSILIUM_REPORT_LOOKUPS", "")  # the file for the names
_MAX_NAMES = 100_000  # a Dataset may look for a file of each patient

_top = ""  # the working folder, at the start
_sought: set[str] = set()
_written: set[str] = set()


def watch() -> None:
    global _top
    if _REPORT:
        _top = os.getcwd()
        sys.addaudithook(_hear)
        os.stat, os.access = _Noting(os.stat), _Noting(os.access)  # these have no audit event


def report() -> None:
    """Writes the relative paths and patterns that the program has neither found nor written so far."""
    if _REPORT:
        missing = [name for name in sorted(_sought - _written) if not os.path.lexists(os.path.join(_top, name))]
        with contextlib.suppress(OSError), open(_REPORT, "w") as file:  # a container may not see it
            json.dump(missing, file)


def _hear(event: str, arguments: tuple[Any, ...]) -> None:
    if event == "open":
        _note(arguments[0], _written if arguments[2] & os.O_CREAT else _sought)
    elif event == "glob.glob":
        _note(arguments[0], _sought)
    elif event == "pathlib.Path.glob" and isinstance(arguments[1], str):
        _note(os.path.join(arguments[0], arguments[1]), _sought)


class _Noting:
    """Wraps a function of os. Like that, it becomes no method of a class that holds it, as pathlib's did until Python 3.10."""

    def __init__(self, function: Callable[..., Any]) -> None:
        self.function = function
        for functions in os.supports_dir_fd, os.supports_fd, os.supports_follow_symlinks:  # shutil decides by these
            if function in functions:
                functions.add(self)

    def __call__(self, path: Any, *args: Any, **kwargs: Any) -> Any:
        _note(path, _sought)
        return self.function(path, *args, **kwargs)


def _note(path: Any, names: set[str]) -> None:
    if isinstance(path, (str, bytes, os.PathLike)) and len(names) < _MAX_NAMES:
        with contextlib.suppress(OSError):  # the program has removed its working folder
            name = os.path.abspath(os.fsdecode(path))
            if name.startswith(_top + os.sep) and "__pycache__" not in name:
                names.add(name[len(_top) + 1:])
