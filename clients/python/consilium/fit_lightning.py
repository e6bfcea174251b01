"""What a LightningModule expects of Lightning's Trainer, which consilium.fit replaces."""
import inspect, textwrap
from typing import Any

import torch
from torch.utils._pytree import tree_flatten

from . import model_tensors
from .fit_lightning_hooks import defines

NOTE = "For the author: "  # the node shows a finding that begins so, and does not pack it


class Progress:
    """The position in the training, which is the same at all hospitals. It stays at zero unless a module follows it."""

    def __init__(self) -> None:
        self.step = 0  # of the optimiser, from 0
        self.steps_per_epoch = 1
        self.is_followed = False

    def drive(self, model: torch.nn.Module) -> None:
        """Makes current_epoch and global_step of the model's LightningModules follow the training.

        They are read-only properties that ask the Trainer. A stand-in for that would also get the calls of self.log, so each module
        gets a subclass instead."""
        properties: dict[str, Any] = {"current_epoch": property(lambda _: self.step // self.steps_per_epoch),
                                      "global_step": property(lambda _: self.step)}
        for module in model.modules():
            kind = type(module)
            if isinstance(getattr(kind, "current_epoch", None), property):
                module.__class__ = type(kind.__name__, (kind,), {**properties, "__module__": kind.__module__})
                self.is_followed = True

    def training_step(self, model: Any, batch: Any) -> Any:
        if not getattr(model, "automatic_optimization", True):
            raise SystemExit("this LightningModule steps its optimisers itself: give consilium.fit a step that returns one loss")

        # training_step takes the batch and, if it declares one, the batch's index.
        index = self.step % self.steps_per_epoch if self.is_followed else 0
        return model.training_step(*(batch, index)[:len(inspect.signature(model.training_step).parameters)])


def describe_ignored(model: torch.nn.Module, has_measure: bool) -> list[str]:
    """Notes on the module's optimiser, loader and evaluation, with what takes their place."""
    notes = []
    if defines(model, "configure_optimizers"):
        try:
            with model_tensors.unchanged(model):
                advice = _equivalent_flags(model)
        except Exception:  # it may need a Trainer, or return an optimiser of an unknown form
            advice = "Set it with --optimiser, --rate, --decay, --warmup and --schedule, and with rates= of consilium.fit."
        notes.append(f"{NOTE}configure_optimizers is ignored, because the nodes take the step. {advice} In a study, these flags are keys "
                     "below [program].")

    if defines(model, "train_dataloader"):
        notes.append(f"{NOTE}train_dataloader is ignored, and so are its sampler and its transforms. Pass consilium.fit its Dataset, and "
                     "its collate_fn as collate. In place of a weighted sampler, use class weights from consilium.pooled.")

    if not has_measure:
        notes += [f"{NOTE}{name} is ignored, and so is self.log. To report metrics, pass consilium.fit a function measure(model, batch) "
                  "that returns {name: mean over the batch}." for name in ("validation_step", "test_step") if defines(model, name)][:1]
    return notes


def _equivalent_flags(model: Any) -> str:
    """Translates the module's optimiser into the flags of demo, and its parameter groups into the argument rates."""
    needs_gradient = [(value, value.requires_grad) for value in model.parameters()]
    try:
        optimiser = model.configure_optimizers()
    finally:  # it may freeze layers, which it will not do in the training
        for value, needed in needs_gradient:
            value.requires_grad_(needed)

    cycles = [part.max_lrs for part in tree_flatten(optimiser)[0] if isinstance(part, torch.optim.lr_scheduler.CyclicLR)]
    while not isinstance(optimiser, torch.optim.Optimizer):
        optimiser = optimiser["optimizer"] if isinstance(optimiser, dict) else optimiser[0]

    # --rate is the peak of a schedule. OneCycleLR and CyclicLR begin far below theirs.
    groups = optimiser.param_groups
    peaks = cycles[0] if cycles else [group.get("max_lr", group.get("initial_lr", group["lr"])) for group in groups]
    rate_of = {id(value): float(peak) for group, peak in zip(groups, peaks) for value in group["params"]}
    rate = max(rate_of.values())
    flags = f"--rate {rate:g}"
    if isinstance(optimiser, torch.optim.SGD):
        flags += " --optimiser " + ("momentum" if groups[0]["momentum"] else "sgd")
    if isinstance(optimiser, torch.optim.AdamW) and (decay := max(group["weight_decay"] for group in groups)):
        flags += f" --decay {decay:g}"

    advice = f"The closest flags are {flags}" + (", with --warmup and --schedule for its scheduler." if "initial_lr" in groups[0] else ".")
    patterns = _patterns({name: rate_of.get(id(value), 0) / rate for name, value in model.named_parameters() if value.requires_grad})
    if slower := [f'"{pattern}": {factor:g}' for pattern, factor in patterns.items() if 0 < factor < 1]:
        advice += f" For its parameter groups, pass consilium.fit rates={{{_abridged(slower)}}}."
    if omitted := [pattern for pattern, factor in patterns.items() if factor == 0]:
        advice += f" It omits {_abridged(omitted)}, which will train unless frozen."
    return advice


def _patterns(factors: dict[str, float], depth: int = 1) -> dict[str, float]:
    """The shortest prefixes under which all names have one factor."""
    groups: dict[str, dict[str, float]] = {}
    for name, factor in factors.items():
        groups.setdefault(".".join(name.split(".")[:depth]), {})[name] = factor

    patterns: dict[str, float] = {}
    for prefix, members in groups.items():
        if len(set(members.values())) > 1:
            patterns.update(_patterns(members, depth + 1))
        else:
            patterns[prefix if prefix in members else prefix + ".*"] = next(iter(members.values()))
    return patterns


def _abridged(items: list[str]) -> str:
    """Keeps a note within the node's limit on its length."""
    return textwrap.shorten(", ".join(items), 100, placeholder=" …")
