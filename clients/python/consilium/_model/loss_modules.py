"""Finds the modules of a loss, and their parameters, such as a learnt variance, the centres of ArcFace or the transitions of a CRF."""
import functools, inspect, types
from collections.abc import Iterable, Iterator
from typing import Any

import torch

from .state import LOSS_PREFIX

MAX_ITEMS = 32  # of a list or dict that is searched for modules; a longer one is taken for data


def modules_of(function: Any, depth: int = 4) -> list[torch.nn.Module]:
    """The modules that a function is, or refers to through up to depth others. A bare Parameter gets a module of its own."""
    if isinstance(function, torch.nn.Module):
        return [function]
    if isinstance(function, torch.nn.Parameter):
        holder = torch.nn.Module()
        holder.register_parameter("value", function)
        return [holder]
    return [module for value in referents(function) if depth for module in modules_of(value, depth - 1)]


def referents(value: Any) -> list[Any]:
    """The objects that a callable or a short container refers to."""
    if isinstance(value, functools.partial):
        return [value.func, *value.args, *value.keywords.values()]
    if inspect.ismethod(value):
        return [value.__self__, value.__func__]
    if inspect.isfunction(value):
        used = [value.__globals__.get(name) for name in _names_in(value.__code__)] + list(value.__defaults__ or ())
        # A cell that equals a new one is empty, and reading it would raise.
        return used + [cell.cell_contents for cell in value.__closure__ or () if cell != types.CellType()]

    if isinstance(value, (list, tuple, dict)):
        return list(value.values() if isinstance(value, dict) else value) if len(value) <= MAX_ITEMS else []
    if callable(value) and not inspect.isclass(value):
        return list(getattr(value, "__dict__", {}).values())
    return []


def _names_in(code: types.CodeType) -> Iterator[str]:
    """The names that a function's code uses, also in its lambdas and comprehensions."""
    yield from code.co_names
    for constant in code.co_consts:
        if isinstance(constant, types.CodeType):
            yield from _names_in(constant)


def parameters(model: torch.nn.Module, modules: Iterable[torch.nn.Module]) -> dict[str, torch.nn.Parameter]:
    """The trainable parameters that the modules have and the model lacks, by their names in the model's file."""
    seen = {id(parameter) for parameter in model.parameters()}
    found: dict[str, torch.nn.Parameter] = {}
    number = 0
    for module in modules:
        new = {name: value for name, value in module.named_parameters() if value.requires_grad and id(value) not in seen}
        found.update((f"{LOSS_PREFIX}{number}.{name}", value) for name, value in new.items())
        seen.update(map(id, new.values()))
        number += bool(new)
    return found
