"""Replaces BatchNorm, whose output depends on the other examples of a hospital's batch, by GroupNorm (Wu and He, 2018)."""
import copy, math, warnings
from typing import Optional

import torch
from torch import nn

BatchNorm = nn.modules.batchnorm._BatchNorm


class GroupNormWithLayers(nn.GroupNorm):
    """A GroupNorm that is followed by its child modules, such as the dropout and the activation of timm's BatchNormAct2d."""

    def forward(self, x: torch.Tensor) -> torch.Tensor:
        return _apply_children(self, super().forward(x))


def _apply_children(layer: nn.Module, x: torch.Tensor) -> torch.Tensor:
    for child in layer.children():
        x = child(x)
    return x


def replace(model: nn.Module, norm: Optional[str], keep_layers: bool = True) -> dict[nn.Module, nn.Module]:
    """With norm="group", replaces each BatchNorm in a module by a GroupNorm with the same scale and shift, and returns {new layer: old
    layer}. Without keep_layers, the layers inside a subclass of BatchNorm are dropped, as in the models that release 0.3.0 trained."""
    if norm not in (None, "eval", "group", "joint", "freeze", "local"):
        raise ValueError(f'norm={norm!r} is not supported: expected "eval", "group", "joint", "freeze" or "local"')

    replaced = {}
    # Unlike named_children, _modules lists a layer under each of its names if it is used twice.
    for name, layer in list(model._modules.items()) if norm == "group" else ():
        if isinstance(layer, BatchNorm):
            setattr(model, name, _group_norm(layer, keep_layers))
            replaced[getattr(model, name)] = layer
        elif layer is not None:
            replaced.update(replace(layer, norm, keep_layers))
    return replaced


def keep_statistics(model: nn.Module) -> None:
    """Puts each BatchNorm into evaluation mode, but not the layers inside it, such as a dropout."""
    for layer in (*(layer for layer in model.modules() if isinstance(layer, BatchNorm)), *scripted(model)):
        layer.training = False


def scripted(model: nn.Module) -> list[nn.Module]:
    """The BatchNorm layers within TorchScript, which keeps only the name of their class."""
    def is_batch_norm(layer: nn.Module) -> bool:
        name = getattr(layer, "original_name", "")
        return name.startswith("BatchNorm") or hasattr(layer, "num_batches_tracked") and "InstanceNorm" not in name

    return [layer for layer in model.modules() if isinstance(layer, torch.jit.ScriptModule) and is_batch_norm(layer)]


def has_trained_statistics(layer: nn.Module) -> bool:
    """Whether a BatchNorm's running mean or variance has left its initial value."""
    return layer.running_mean is not None and bool(layer.running_mean.any() or (layer.running_var != 1).any())


def _group_norm(layer: nn.Module, keep_layers: bool) -> nn.Module:
    # A layer is extended if a subclass from outside torch has overridden forward.
    is_extended = not type(layer).forward.__module__.startswith("torch.nn.")
    if is_extended and not keep_layers:
        is_extended = False
        warnings.warn(f"the model's file has no metadata, so it probably comes from release 0.3.0, which dropped the layers inside {type(layer).__name__}"
                      ": they are dropped here too")
    if is_extended and not _normalises_then_applies_children(layer):
        raise SystemExit(f'norm="group" cannot replace {type(layer).__name__}, which does more than BatchNorm followed by its own '
                         "layers: build the model with GroupNorm")

    channels = layer.num_features  # a group has at least four, since one value cannot be normalised
    # The most groups, up to the paper's default of 32, that are a power of two and divide the channels into multiples of four.
    groups = math.gcd(32, channels // 4) if channels % 4 == 0 else 1
    group = (GroupNormWithLayers if is_extended else nn.GroupNorm)(groups, channels, layer.eps, layer.affine)
    if layer.affine:
        group.weight, group.bias = layer.weight, layer.bias
    for name, child in layer.named_children() if is_extended else ():
        group.add_module(name, child)
    return group


def _normalises_then_applies_children(layer: nn.Module) -> bool:
    """Compares a subclass of BatchNorm with that description on random values."""
    layer, random = copy.deepcopy(layer).float().cpu().eval(), torch.Generator().manual_seed(0)
    # axes counts the spatial dimensions of the input. Its values spread widely, to reach the bends of an activation.
    axes = 0 if isinstance(layer, nn.BatchNorm1d) else 3 if isinstance(layer, nn.BatchNorm3d) else 2
    x = 4 * torch.randn(8, layer.num_features, *[3] * axes, generator=random, device="cpu")
    try:
        with torch.no_grad():
            plain = nn.functional.batch_norm(x, layer.running_mean, layer.running_var, layer.weight, layer.bias,
                                             training=layer.running_mean is None, eps=layer.eps)
            return torch.allclose(layer(x), _apply_children(layer, plain), atol=1e-5)
    except (RuntimeError, TypeError, ValueError):  # it takes other arguments, or returns something else
        return False
