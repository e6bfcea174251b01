"""Digests of what a script has fitted to its hospital's data. node/trainer/audit_fitted.go compares them."""
import hashlib
from collections.abc import Iterator, Mapping
from typing import Any

import numpy as np
import torch

from .._data import loaders
from .._fit.setup import Setup
from .._model import loss_modules
from .._node import transformers
from .._node.arrays import array
from . import lengths, sampler_weights

_MAX_VALUES = 1000  # of a tensor of the loss; a larger one is taken for data


def describe(setup: Setup) -> list[dict[str, str]]:
    """Returns entries with a kind, a class and a digest. Entries of equal kind, class and place describe the same object."""
    found: list[tuple[str, str, str, Any]] = [("transformer", name, "", values) for name, values in transformers.learnt.items()]

    if classes := loaders.digest_classes(setup.dataset):
        found.append(("classes", type(setup.dataset).__name__, "", classes))
    found += [("length", name, str(length), period) for name, length, period in setup.given.examine(lengths.periods)]
    found += [("sampler", "", place, weight) for place, weight in sampler_weights.by_class(setup.learner.learn).items()]

    # A step may refer to all examples, or to a weight for each.
    loss, examples = setup.arguments.loss or setup.arguments.step, len(setup.learner.learn)
    for place, (holder, tensor) in enumerate(_tensors_of(loss, getattr(loss, "__name__", type(loss).__name__), setup.model)):
        if np.prod(tensor.shape) <= _MAX_VALUES and not (tensor.ndim and len(tensor) >= examples):
            found.append(("loss", holder, str(place), tensor))

    return [{"kind": kind, "class": name, "place": place, "digest": hashlib.sha256(_encode(value)).hexdigest()}
            for kind, name, place, value in found]


def _tensors_of(value: Any, holder: str, model: torch.nn.Module, depth: int = 4) -> Iterator[tuple[str, Any]]:
    """Yields the tensors that a loss refers to and does not train, each with the name of the module or function that holds it."""
    if isinstance(value, (torch.Tensor, np.ndarray)):
        if not getattr(value, "requires_grad", False):
            yield holder, value
    elif depth and value is not model:
        parts = loss_modules.referents(value)
        if isinstance(value, torch.nn.Module):
            holder = type(value).__name__
            public = [part for name, part in vars(value).items() if not name.startswith("_")]
            parts = [*public, *value.parameters(recurse=False), *value.buffers(recurse=False), *value.children()]
        for part in parts:
            yield from _tensors_of(part, holder, model, depth - 1)


def _encode(value: Any) -> bytes:
    """Other objects than data count for nothing, such as the transformers within a ColumnTransformer, which have their own entries."""
    if isinstance(value, torch.Tensor):
        value = array(value)
    if isinstance(value, np.ndarray) and value.dtype.kind in "biuf":
        return value.astype(float).tobytes()
    if isinstance(value, (np.ndarray, np.generic)):
        value = value.tolist()

    if isinstance(value, Mapping):
        return b"{%s}" % b",".join(sorted(map(_encode, value.items())))
    if isinstance(value, (list, tuple)):
        return b"[%s]" % b",".join(map(_encode, value))
    return repr(value).encode() if isinstance(value, (str, int, float)) else b""
