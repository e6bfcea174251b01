"""Notes what a program has asked of each torch.autocast.

The context itself forgets that: it fills in float16 as a GPU's default type, and switches itself off where there is no GPU. A decorator is
made long before consilium.fit is called, so the watch begins with the launch.
"""
import functools, sys, weakref
from typing import Any, NamedTuple, Optional

from . import imports


class Request(NamedTuple):
    dtype: Any  # None unless the program has named one
    is_enabled: bool


requests: "weakref.WeakKeyDictionary[Any, Request]" = weakref.WeakKeyDictionary()  # in the order in which the contexts were made


@functools.cache
def watch() -> None:
    if module := sys.modules.get("torch"):
        _watch(module)
    else:
        imports.after_import("torch", _watch)


def _watch(torch: Any) -> None:
    _watch_class(torch.autocast, "device_type", "dtype", "enabled")
    for legacy in torch.cuda.amp.autocast, torch.cpu.amp.autocast:
        _watch_class(legacy, "enabled", "dtype")


def _watch_class(watched: Any, *parameters: str) -> None:
    """It replaces __new__, because TorchScript compiles __init__."""
    def new(kind: type, *args: Any, **kwargs: Any) -> Any:
        given = dict(zip(parameters, args)) | kwargs
        context: Any = object.__new__(kind)
        if kind.__init__ is watched.__init__:  # type: ignore[misc]  # another subclass may take anything
            requests[context] = Request(given.get("dtype"), bool(given.get("enabled", True)))
        return context

    setattr(new, "__wrapped__", watched.__init__)  # for inspect.signature, by which torch.compile reads the arguments
    watched.__new__ = staticmethod(new)


def latest_entered() -> Optional[Any]:
    """The last context that was made, enabled and entered, and that still exists."""
    return next((context for context, request in reversed(list(requests.items())) if request.is_enabled and hasattr(context, "prev")), None)
