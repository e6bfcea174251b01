"""Tells rounding from a fault, when two passes differ.

A GPU picks its kernels by the batch's size. So a batch and its parts round differently, a few ReLUs flip, and the gradient of a deep
network changes by more than some real faults change it. In float64 only the fault remains.
"""
import contextlib, re
from collections.abc import Callable, Iterator
from typing import Any, Optional, TypeVar

import torch
from torch.utils._pytree import tree_map

from .._model import calls, state

MAX_WIDENED = 2**29  # values of a model; a larger copy might exhaust a host's memory, which raises no error
_NARROW = torch.float32, torch.bfloat16, torch.float16
# Operations that write to their first argument, or read an attribute of it.
_KEEPS_FIRST = re.compile(r"[^_]_$|^__([gs]et|setitem|i(add|sub|mul|div|truediv|floordiv|mod|pow))__$|^(backward|register_hook)$")

Result = TypeVar("Result")


def in_float64(model: torch.nn.Module, trial: Callable[[], Result]) -> Optional[Result]:
    """What a trial returns if the model and its step compute in float64, or None if they cannot."""
    if sum(value.numel() for value in model.parameters()) > MAX_WIDENED:
        return None
    try:
        with _widened(model), _Widening():
            return trial()
    except Exception:  # as from a kernel that has only narrow types, or for lack of memory
        return None


@contextlib.contextmanager
def _widened(model: torch.nn.Module) -> Iterator[None]:
    """Afterwards the layers have their own tensors again, and nothing that they have cached in float64."""
    with contextlib.ExitStack() as stack:
        stack.enter_context(calls.keeping_attributes(model))
        for layer in model.modules():
            if isinstance(layer._buffers, dict):  # which it is not in TorchScript
                stack.callback(layer._buffers.update, dict(layer._buffers))

        for value in *model.parameters(), *model.buffers(), *state.adopted(model).values():
            if value.dtype in _NARROW:
                value.grad = None
                stack.callback(setattr, value, "data", value.data)
                stack.callback(setattr, value, "grad", None)
                value.data = value.data.double()
        yield


class _Widening(torch.overrides.TorchFunctionMode):
    """Widens the operands that the model does not own, such as the batch and class weights, and the types that a step names."""

    def __torch_function__(self, function: Any, types: Any, args: Any = (), kwargs: Any = None) -> Any:
        name = getattr(function, "__name__", "")
        if name in ("float", "bfloat16", "half"):
            return args[0].double()

        kept = 1 if _KEEPS_FIRST.search(name) else 0
        others, keywords = tree_map(_widen, (tuple(args[kept:]), kwargs or {}))
        return function(*args[:kept], *others, **keywords)


def _widen(value: Any) -> Any:
    if isinstance(value, torch.dtype):
        return torch.float64 if value in _NARROW else value
    return value.double() if isinstance(value, torch.Tensor) and value.dtype in _NARROW else value
