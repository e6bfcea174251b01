"""What a LightningModule expects of Lightning's Trainer, which consilium.fit replaces."""
import inspect
from collections.abc import Iterator
from typing import Any

import torch

from .._model.lightning_hooks import defines
from .._node import findings
from .._node.findings import Finding
from .._node.refusal import CannotHonour
from . import loop_optimiser, loop_schedule


class Progress:
    """The position in the training, which is the same at all hospitals. It stays at zero unless a module follows it."""

    def __init__(self) -> None:
        self.step = 0  # of the optimiser, from 0
        self.steps_per_epoch = 1
        self.is_followed = False
        self._classes: list[tuple[torch.nn.Module, type]] = []  # that the modules had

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
                self._classes.append((module, kind))
                self.is_followed = True

    def release(self) -> None:
        """Undoes drive, since such a subclass cannot be pickled."""
        for module, kind in self._classes:
            module.__class__ = kind

    def training_step(self, model: Any, batch: Any) -> Any:
        if not getattr(model, "automatic_optimization", True):
            raise SystemExit("this LightningModule steps its optimisers itself: give consilium.fit a step that returns one loss. Opposed "
                             "losses, as in a GAN, need a loop of your own under consilium.run")

        # training_step takes the batch and, if it declares one, the batch's index.
        index = self.step % self.steps_per_epoch if self.is_followed else 0
        return model.training_step(*(batch, index)[:len(inspect.signature(model.training_step).parameters)])


def describe_ignored(model: torch.nn.Module, has_measure: bool, has_optimiser: bool, has_loader: bool) -> list[Finding]:
    """Notes on the module's optimiser, loader and evaluation, with what takes their place."""
    notes: list[Finding] = []
    if defines(model, "configure_optimizers") and not has_optimiser:
        notes.append(findings.note(
            "configure_optimizers is ignored, and the study's flags decide on the steps. To train with the module's "
            "optimiser and scheduler, pass consilium.fit epochs=."))

    if defines(model, "train_dataloader") and not has_loader:
        notes.append(findings.note(
            "train_dataloader is ignored, and so are its sampler and its transforms. To train on it, write "
            "consilium.fit(model, model.train_dataloader(), epochs=…)."))

    if not has_measure:
        notes += [findings.note(
            f"{name} is ignored, and so is self.log. To report metrics, pass consilium.fit a function measure(model, batch) "
            "that returns {name: mean over the batch}.") for name in ("validation_step", "test_step") if defines(model, name)][:1]
    return notes


def configure_optimizers(model: Any) -> tuple[Any, Any]:
    """The module's optimiser and scheduler, from any of the forms that Lightning accepts. Either may be None."""
    if not defines(model, "configure_optimizers"):
        return None, None
    try:
        parts = list(_flatten(model.configure_optimizers()))
    except (RuntimeError, AttributeError) as error:
        raise CannotHonour(f"configure_optimizers, which fails without a Trainer ({error})",
                           "write the number of epochs in place of what it asks self.trainer") from None

    optimisers = [part for part in parts if isinstance(part, torch.optim.Optimizer)]
    schedulers = [part for part in parts if part not in optimisers]
    if len(optimisers) != 1:
        raise CannotHonour(f"{len(optimisers)} optimisers from configure_optimizers",
                           loop_optimiser.SEVERAL_OPTIMISERS if optimisers else "return one")
    return optimisers[0], schedulers[0] if len(schedulers) == 1 else schedulers or None


def _flatten(value: Any) -> Iterator[Any]:
    if isinstance(value, dict):
        for key, honoured in dict(interval="epoch", frequency=1).items():
            if value.get(key, honoured) != honoured:
                raise CannotHonour(f"a scheduler with {key}={value[key]!r}", loop_schedule.BY_EPOCH)

        monitor = value.get("monitor") or "loss"
        value = list(_flatten([value.get(key) for key in ("optimizer", "lr_scheduler", "scheduler")]))
        if any(map(loop_schedule.describe_plateau, value)) and ("loss" not in monitor.lower() or "train" in monitor.lower()):
            raise CannotHonour(f"monitor={monitor!r}", 'write monitor="val_loss", since the nodes follow the joint loss on test=')

    if isinstance(value, (list, tuple)):
        for part in value:
            yield from _flatten(part)
    elif value is not None:
        yield value
