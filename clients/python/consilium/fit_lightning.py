"""What a LightningModule expects of Lightning's Trainer, which consilium.fit replaces."""
import inspect
from typing import Any

import torch

# Hooks in which programs change weights, gradients or the loss. Those that mostly log, such as on_train_epoch_end, are not listed.
HOOKS = ("on_train_epoch_start", "on_train_batch_start", "on_after_backward", "on_before_optimizer_step", "optimizer_step",
         "on_before_zero_grad", "on_train_batch_end", "configure_gradient_clipping")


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


def unused_hooks(model: torch.nn.Module) -> list[str]:
    """The hooks that the program defines itself, and that are never called."""
    def is_own(hook: Any) -> bool:
        return inspect.isfunction(hook) and hook.__module__.partition(".")[0] not in ("lightning", "pytorch_lightning")

    return [name for name in HOOKS if is_own(getattr(type(model), name, None))]
