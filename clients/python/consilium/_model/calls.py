"""Records how a program calls its model, so that a check can repeat those calls."""
import contextlib, inspect, sys
from collections.abc import Callable, Iterator
from types import FrameType
from typing import Any

import torch
from torch.utils._pytree import tree_flatten, tree_map

Attributes = list[tuple[torch.nn.Module, dict[str, Any]]]


class Call:
    """A forward pass with its arguments, and with the attributes that the layers had when it began, such as their mode."""

    def __init__(self, module: torch.nn.Module, args: list[Any], kwargs: dict[str, Any]) -> None:
        self._module = module
        self._arguments = _map_tensors(lambda x: x.detach().clone(), (args, kwargs))  # the module may work in place
        self._attributes = _attributes(module)

    def replay(self, alter: Callable[[torch.Tensor], torch.Tensor] = lambda x: x) -> list[torch.Tensor]:
        """The floating-point outputs of the same pass, with alter applied to each tensor among the arguments. The caller restores
        buffers that the pass changes."""
        args, kwargs = _map_tensors(lambda x: alter(x.clone()), self._arguments)
        with keeping_attributes(self._module), torch.no_grad():
            _restore(self._attributes)
            found = tree_flatten(self._module.forward(*args, **kwargs))[0]
        return [value.float() for value in found if isinstance(value, torch.Tensor) and value.is_floating_point()]


@contextlib.contextmanager
def recording(model: torch.nn.Module) -> Iterator[list[Call]]:
    """Collects the block's first call of the model. A step may bypass the model's own forward, so its children are watched too.

    It watches through Python's profiling hook, and so records nothing under a profiler. A wrapper or a hook on the model would be
    copied, pickled and inspected with it. Moreover TorchScript takes no hooks, and a direct call of forward runs none."""
    calls: list[Call] = []
    watched = {id(module) for module in (model, *model.children())}

    def observe(frame: FrameType, event: str, _: Any) -> None:
        # Module.__call__ leads to _call_impl, also where forward is not written in Python.
        if event != "call" or frame.f_code.co_name not in ("_call_impl", "forward"):
            return
        with contextlib.suppress(Exception):  # which would otherwise be raised in the program
            (module, *args), kwargs = _arguments(frame)
            if id(module) in watched and not torch.jit.is_tracing():
                watched.difference_update(map(id, module.modules()))
                calls.append(Call(module, args, kwargs))
        if not watched:
            sys.setprofile(None)

    if sys.getprofile() is None:
        sys.setprofile(observe)
    try:
        yield calls
    finally:
        if sys.getprofile() is observe:
            sys.setprofile(None)


@contextlib.contextmanager
def keeping_attributes(model: torch.nn.Module) -> Iterator[None]:
    """Gives the layers their present attributes again after the block."""
    present = _attributes(model)
    try:
        yield
    finally:
        _restore(present)


def _arguments(frame: FrameType) -> tuple[list[Any], dict[str, Any]]:
    """The positional and the keyword arguments of a function that has just been entered."""
    names, more_args, more_kwargs, values = inspect.getargvalues(frame)
    positional = frame.f_code.co_argcount
    args = [values[name] for name in names[:positional]]
    kwargs = {name: values[name] for name in names[positional:]}
    if more_args:
        args.extend(values[more_args])
    if more_kwargs:
        kwargs.update(values[more_kwargs])
    return args, kwargs


def _map_tensors(function: Callable[[torch.Tensor], torch.Tensor], tree: Any) -> Any:
    return tree_map(lambda x: function(x) if isinstance(x, torch.Tensor) else x, tree)


def _attributes(model: torch.nn.Module) -> Attributes:
    # TorchScript keeps the mode outside the instance's dictionary, and a frozen script has none.
    return [(module, {**vars(module), "training": getattr(module, "training", None)}) for module in model.modules()]


def _restore(attributes: Attributes) -> None:
    for module, values in attributes:
        vars(module).clear()
        vars(module).update(values)
        if (mode := vars(module).pop("training")) is not None:
            module.training = mode
