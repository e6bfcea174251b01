"""Moves tensors in and out of PyTorch modules, and classifies them as weights, statistics, frozen or the hospital's own.

torch is imported only by the functions that need it.
"""
import contextlib, fnmatch, numbers, re, warnings
from collections.abc import Container, Iterator, Mapping, Sequence
from typing import TYPE_CHECKING, Any

import numpy as np

from .._node import corrections
from .._node.arrays import array, stored_type
from .._node.refusal import CannotHonour
from .._node.start import Start

if TYPE_CHECKING:
    import torch

LOSS_PREFIX = "consilium_loss."  # of the names of the parameters that belong to the loss, and not to the model


def tensors(model: "torch.nn.Module") -> dict[str, Any]:
    """A module's parameters and buffers themselves, by their names in its state_dict, followed by the adopted ones."""
    return {name: value for name, value in model.state_dict(keep_vars=True).items() if hasattr(value, "detach")} | adopted(model)


def adopt(model: "torch.nn.Module", parameters: dict[str, Any]) -> None:
    """Has this module's functions treat the parameters of a loss as the model's. They are not registered with PyTorch, where they would
    show in a penalty on model.parameters()."""
    vars(model)["_consilium_adopted"] = parameters


def adopted(model: "torch.nn.Module") -> dict[str, Any]:
    return vars(model).get("_consilium_adopted", {})


def correct_kinds(model: "torch.nn.Module", study: Start) -> None:
    """Tells this module's functions the kinds of the tensors that are no buffers, although their class is not Parameter."""
    import torch
    corrected = vars(model)["_consilium_kinds"] = dict[str, str]()
    if (names := _unregistered(model)) and corrections.request(study, corrections.FROZEN_ENTRIES):
        corrected.update(dict.fromkeys(names, "fixed"))

    # torch.jit.load makes parameters of the class Tensor.
    plain = {id(value) for value in model.parameters() if not isinstance(value, torch.nn.Parameter)}
    if plain and corrections.request(study, corrections.SCRIPTED_PARAMETERS):
        corrected.update((name, "weight" if value.requires_grad else "fixed") for name, value in tensors(model).items() if id(value) in plain)


def _corrected_kind(model: "torch.nn.Module", name: str) -> str:
    return vars(model).get("_consilium_kinds", {}).get(name, "")


def _unregistered(model: "torch.nn.Module") -> list[str]:
    """The constant entries of a state_dict that are neither parameters nor buffers, such as the scales of a quantised layer."""
    registered = {**dict(model.named_parameters()), **dict(model.named_buffers())}
    identities = set(map(id, registered.values()))
    # get_extra_state is meant for state that changes, unless its module is frozen.
    changing = {f"{path}._extra_state".lstrip(".") for path, module in model.named_modules()
                if {value.requires_grad for value in module.parameters()} != {False}}

    return [name for name, value in tensors(model).items()
            if not (name in registered or id(value) in identities or value.requires_grad or name in changing)]


def kinds(model: "torch.nn.Module", own: Sequence[str] = (), averaged: Sequence[str] = ()) -> dict[str, str]:
    """The kind of each tensor of a module. own and averaged are patterns of names, as in a shell."""
    import torch
    state = tensors(model)
    learns = any(value.requires_grad for value in state.values())  # if nothing does, the program trains without autograd

    def kind(value: Any) -> str:
        if isinstance(value, torch.nn.Parameter):
            return "weight" if value.requires_grad or not learns else "fixed"
        # A buffer with infinite or NaN values, such as an attention mask, cannot be averaged.
        return "fixed" if value.is_floating_point() and not value.isfinite().all() else "statistic"

    found = {name: _corrected_kind(model, name) or kind(value) for name, value in state.items()}
    found.update((name, "statistic") for name in _matching(state, averaged))
    found.update((name, "own") for name in _matching(state, own) if found[name] != "fixed")
    return found


def constant_buffers(model: "torch.nn.Module") -> list[str]:
    """The buffers of the modules that the program keeps in evaluation mode, such as the statistics of a frozen BatchNorm."""
    constant = {id(value) for module in model.modules() if model.training and not module.training for value in module.buffers(False)}
    return [name for name, value in tensors(model).items() if id(value) in constant]


def loss_buffers(model: "torch.nn.Module") -> list[str]:
    """The buffers of the losses within a module. A loss is recognised by the name of its class, of a base class or of its attribute."""
    found: set[int] = set()
    for path, module in model.named_modules():
        if path and re.search("loss|criterion", " ".join([path, *(kind.__name__ for kind in type(module).__mro__)]), re.IGNORECASE):
            found.update(map(id, module.buffers()))
    return [name for name, value in tensors(model).items() if id(value) in found]


def leave_out(model: "torch.nn.Module", buffers: Sequence[str]) -> None:
    """Takes some buffers out of a module's state_dict, so that they keep the values that the program has given them."""
    state = tensors(model)
    for name in buffers:
        if name in state:
            path, _, last = name.rpartition(".")
            model.get_submodule(path).register_buffer(last, state[name], persistent=False)


def rate_factors(model: "torch.nn.Module", rates: Mapping[str, float]) -> dict[str, float]:
    """The factor of each trainable tensor whose learning rate is not the study's. Of the patterns that match, the last one counts."""
    trainable = {name: value for name, value in tensors(model).items() if value.requires_grad}
    factors: dict[str, float] = {}
    for pattern, factor in rates.items():
        if not isinstance(factor, numbers.Real) or not 0 < factor <= 1000:
            raise ValueError(f"rates: the factor of {pattern!r} must be above 0 and at most 1000, got {factor!r}. To freeze a "
                             "parameter, call requires_grad_(False)")
        factors.update((name, float(factor)) for name in _matching(tensors(model), [pattern]) if name in trainable)
    return {name: factor for name, factor in factors.items() if factor != 1}


def matrices(model: "torch.nn.Module", kinds: dict[str, str]) -> list[str]:
    """The weights whose gradients may be compressed to a low rank. Embeddings are left out under all their names, since the
    compression would move rows that have no gradient."""
    import torch
    embeddings = {id(layer.weight) for layer in model.modules() if isinstance(layer, (torch.nn.Embedding, torch.nn.EmbeddingBag))}
    return [name for name, value in tensors(model).items() if kinds[name] == "weight" and value.ndim > 1 and id(value) not in embeddings]


def _matching(state: dict[str, Any], patterns: Sequence[str]) -> list[str]:
    """The names that patterns select, and other names of the same tensors. A pattern that selects nothing is an error: a layer that
    was meant to stay at the hospital would be sent."""
    selected: set[int] = set()
    for pattern in [patterns] if isinstance(patterns, str) else patterns:
        names = [name for name in state if fnmatch.fnmatchcase(name, pattern)]
        if not names:
            raise ValueError(f"no tensor is named {pattern!r}; the model has {', '.join(list(state)[:8])}, …")
        selected.update(id(state[name]) for name in names)
    return [name for name, value in state.items() if id(value) in selected]


def assign(model: "torch.nn.Module", arrays: dict[str, np.ndarray]) -> None:
    """Copies arrays into the module's tensors of the same names, which keep their types and devices."""
    import torch
    # A frozen parameter would be copied onto itself, which takes time in proportion to the body.
    state = model.state_dict()
    frozen = [name for name, value in tensors(model).items()
              if isinstance(value, torch.nn.Parameter) and not value.requires_grad and name in state]
    for name in frozen:
        del state[name]

    with warnings.catch_warnings():
        warnings.filterwarnings("ignore", "The given NumPy array is not writ")  # it is only read
        state.update((name, torch.from_numpy(np.asarray(values))) for name, values in arrays.items())

    for name, value in adopted(model).items():
        if name in state:
            value.data.copy_(state.pop(name))
    model.load_state_dict(state, strict=not frozen)


def trained(model: "torch.nn.Module", joint: dict[str, np.ndarray], without: Container[str] = ()) -> dict[str, np.ndarray]:
    """A module's tensors after it has trained from the joint model. One of 16 bits holds only a rounded copy of the joint values, so
    its change is added to these: the rounding must not count as training. Frozen parameters, and those in without, are not copied."""
    import torch
    found = tensors(model)
    for name, value in _trainable_and_buffers(model, found).items():
        if name in without:
            continue
        found[name] = array(value)
        if name in joint and stored_type(value) in ("F16", "BF16"):
            rounded = torch.from_numpy(np.array(joint[name])).to(value.dtype).float().numpy()
            found[name] = joint[name] + (found[name] - rounded)
    return found


def _trainable_and_buffers(model: "torch.nn.Module", state: dict[str, Any]) -> dict[str, Any]:
    """A module's tensors without its frozen body, which may be too large to copy."""
    import torch
    learns = any(value.requires_grad for value in state.values())
    return {name: value for name, value in state.items()
            if value.requires_grad or not (learns and isinstance(value, torch.nn.Parameter) or _corrected_kind(model, name) == "fixed")}


@contextlib.contextmanager
def unchanged(model: "torch.nn.Module") -> Iterator[None]:
    """Restores a module's tensors afterwards, and refuses one that has changed its shape."""
    before = {name: array(value).copy() for name, value in _trainable_and_buffers(model, tensors(model)).items()}
    try:
        yield
    finally:
        for name, value in tensors(model).items():
            if name in before and before[name].squeeze().shape != tuple(size for size in value.shape if size != 1):
                raise CannotHonour(f"the buffer {name}, whose shape changes with the batch", "the nodes average each buffer, so register "
                                   "it with persistent=False, or keep it in a plain attribute") from None
        assign(model, before)
