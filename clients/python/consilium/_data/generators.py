"""Finds the random generators that a Dataset keeps for itself, so that a check can make its augmentation repeatable."""
import inspect, random
from typing import Any

import numpy as np
import torch

from .._model import loss_modules

KINDS = (random.Random, np.random.RandomState, np.random.Generator, torch.Generator)
MAX_DEPTH = 7  # references from the Dataset, as through a Subset, a composition and its list to a transform
MAX_OBJECTS = 10_000


def find(dataset: Any, kinds: tuple[type, ...] = KINDS) -> list[Any]:
    """The generators, or objects of other kinds, that a Dataset reaches through its attributes and through the variables that its methods use."""
    return [value for value in reachable(dataset) if isinstance(value, kinds)]


def reachable(*roots: Any) -> list[Any]:
    """Some objects, and all that they reach in that way."""
    seen, level = {id(root): root for root in roots}, list(roots)
    for _ in range(MAX_DEPTH):
        new = {id(value): value for parent in level for value in _referents(parent) if id(value) not in seen}
        level = list(new.values())[:MAX_OBJECTS]
        seen.update(new)
    return list(seen.values())


def _referents(value: Any) -> list[Any]:
    if inspect.ismodule(value) or inspect.isclass(value) or isinstance(value, (torch.Tensor, *KINDS)):
        return []
    members = [member for member in vars(type(value)).values() if inspect.isfunction(member) or isinstance(member, KINDS)]
    return [*loss_modules.referents(value), *getattr(value, "__dict__", {}).values(), *members]


def seed(generator: Any, number: int) -> None:
    """number is below 2**32."""
    if isinstance(generator, np.random.Generator):
        generator.bit_generator.state = type(generator.bit_generator)(number).state
    elif isinstance(generator, torch.Generator):
        generator.manual_seed(number)
    else:
        generator.seed(number)
