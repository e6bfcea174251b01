"""Reads a script's optimiser, whose steps the nodes reproduce (model/optimiser)."""
from typing import Any

from torch import optim

from .._node.refusal import CannotHonour

# The settings that the nodes honour, and that all groups must share.
_SHARED: dict[type, tuple[str, ...]] = {
    optim.SGD: ("momentum", "nesterov"),
    optim.Adam: ("betas", "eps", "amsgrad"),
    optim.AdamW: ("betas", "eps", "amsgrad"),
    optim.RMSprop: ("momentum", "alpha", "eps"),
    optim.Adadelta: ("rho", "eps"),
}
_BY_GROUP = ("lr", "weight_decay", "decoupled_weight_decay")
_WITHOUT_EFFECT = ("foreach", "fused", "capturable")

SEVERAL_OPTIMISERS = ("if all parts minimise one loss, use one optimiser with a group for each. Opposed losses, as in a GAN, need a loop of "
                      "your own under consilium.run")


def held_by(optimizer: Any) -> set[int]:
    """The identities of its parameters."""
    return {id(value) for group in optimizer.param_groups for value in group["params"]}


def check(optimizer: Any) -> None:
    """Refuses all that is not known to be honoured, and so also the settings that a later PyTorch adds."""
    kind = type(optimizer)
    if kind not in _SHARED:
        raise CannotHonour(f"the optimiser {kind.__name__}", "write optimizer = torch.optim.Adam(model.parameters(), lr=…), or use SGD, "
                           "AdamW, RMSprop or Adadelta")
    if optimizer.state:
        raise CannotHonour("an optimiser that has taken steps, or has loaded a state", "delete the script's own loop, or make a new one")
    if getattr(optimizer, "_optimizer_step_pre_hooks", None) or getattr(optimizer, "_optimizer_step_post_hooks", None):
        raise CannotHonour("the hooks of an optimiser", "remove them. To clip the gradient, pass max_grad_norm=")

    first = optimizer.param_groups[0]
    for group in optimizer.param_groups:
        for key in optimizer.defaults:
            if key in _SHARED[kind] and group[key] != first[key]:
                raise CannotHonour(f"groups that differ in {key}", f"give {key} to {kind.__name__} itself, and not to a group")
            if key not in (*_SHARED[kind], *_BY_GROUP, *_WITHOUT_EFFECT) and group.get(key):
                raise CannotHonour(f"{key}={group[key]!r}", f"call {kind.__name__} without {key}")


def describe(optimizer: Any, tensors: dict[str, Any]) -> dict[str, Any]:
    """The method and the groups, without their rates. tensors are the model's, by name."""
    known = set(map(id, tensors.values()))
    groups = []
    for group in optimizer.param_groups:
        trained = {id(value) for value in group["params"] if value.requires_grad}
        if not trained <= known:
            raise CannotHonour("an optimiser with parameters that are not the model's", "make the optimiser after the model's last "
                               "change, or pass one module that has them all, such as torch.nn.Sequential(encoder, head)")

        is_decoupled = type(optimizer) is optim.AdamW or group.get("decoupled_weight_decay")
        groups.append({"tensors": [name for name, value in tensors.items() if id(value) in trained],
                       "decay" if is_decoupled else "l2": float(group["weight_decay"])})

    if not any(group["tensors"] for group in groups):
        raise CannotHonour("an optimiser whose parameters are all frozen", "give it those that require a gradient")
    name, settings = _method(type(optimizer), optimizer.param_groups[0])
    return {"optimiser": name, "groups": groups, **{key: float(value) for key, value in settings.items()}}


def _method(kind: type, group: dict[str, Any]) -> tuple[str, dict[str, Any]]:
    """The node's name for a method, and its settings. beta2 is the decay of the mean square, whatever PyTorch calls it."""
    if kind is optim.SGD:
        name = "nesterov" if group["nesterov"] else "momentum" if group["momentum"] else "average"
        return name, dict(momentum=group["momentum"])
    if kind is optim.RMSprop:
        return "rmsprop", dict(momentum=group["momentum"], beta2=group["alpha"], epsilon=group["eps"])
    if kind is optim.Adadelta:
        return "adadelta", dict(beta2=group["rho"], epsilon=group["eps"])
    return "amsgrad" if group["amsgrad"] else "adam", dict(momentum=group["betas"][0], beta2=group["betas"][1], epsilon=group["eps"])
