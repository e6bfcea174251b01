"""What consilium.fit takes over from a script's training loop. The node records it as the table [loop] of program.toml."""
import math, numbers
from collections.abc import Sequence
from typing import Any, NoReturn

import torch

from .._data import loaders
from .._model import state
from .._node.notes import noted
from .._node.refusal import CannotHonour
from . import lightning, loop_optimiser, loop_schedule
from .arguments import Arguments

ONE_MODEL = ("a study trains one model. Call it once, for one fold or phase, and let epochs= count the epochs. A further phase is a "
             'study of its own: begin it with consilium.load(model, "first") and --file first/model.safetensors, where first has the '
             "results, or name the first study in the key start of a study file")


class Loop:
    """The script's own objects, from the call of fit until it returns."""

    def __init__(self, arguments: Arguments) -> None:
        if noted.has_loop:
            raise CannotHonour("a second call", ONE_MODEL)
        noted.has_loop = True

        self._arguments = arguments
        self.is_still_warming_up = False  # in the last epoch; describe finds out
        self.rates: list[list[float]] = []  # of each group by epoch; likewise
        self.data = loaders.unwrap(arguments.data, "data")
        self.test = loaders.unwrap(arguments.test, "test")
        self.optimizer, self.scheduler = arguments.optimizer, arguments.scheduler
        if arguments.epochs and self.optimizer is None and self.scheduler is None:
            self.optimizer, self.scheduler = lightning.configure_optimizers(arguments.model)
        self._check()

    def _check(self) -> None:
        arguments = self._arguments
        epochs, norm = arguments.epochs, arguments.max_grad_norm
        for name, count in ("epochs", epochs), ("patience", arguments.patience):
            if count is not None and not (isinstance(count, numbers.Integral) and int(count) >= 1):
                raise CannotHonour(f"{name}={count!r}", "pass a whole number of at least 1")
        if arguments.best is not None and not (isinstance(arguments.best, str) and arguments.best):
            raise CannotHonour(f"best={arguments.best!r}", 'pass the name of a metric, such as best="loss"')
        if norm is not None and not (isinstance(norm, numbers.Real) and 0 < float(norm) < math.inf):
            raise CannotHonour(f"max_grad_norm={norm!r}", "pass a positive number, or None")
        if arguments.own:
            raise CannotHonour("own= beside a script's loader, optimiser, epochs, best or patience",
                               "pass a Dataset, and set the rest by flags or in the study file")
        if arguments.inputs is not None and arguments.test is not None:
            raise CannotHonour("test= beside inputs and outcome", "leave it out, since the node chooses the test patients")

        if self.optimizer is not None:
            loop_optimiser.check(self.optimizer)
            if arguments.rates:
                raise CannotHonour("rates= beside an optimiser", 'give the optimiser groups, as in [{"params": …, "lr": 1e-5}, …]')
        if self.scheduler is not None:
            loop_schedule.check(self.scheduler, self.optimizer, arguments.epochs, self._count_batches(), self.has_test())

    def check_selection(self, metrics: Sequence[str], has_step: bool) -> None:
        """Refuses best and patience without test examples, and a step without scores. The node checks the name against all metrics."""
        if self._arguments.selects_model and self._arguments.best != "last" and not self.has_test():
            raise CannotHonour("best= or patience= without test examples", f"pass test=val_loader, which gives {', '.join(metrics)}")
        if has_step and self._arguments.selects_by_classes and not self._arguments.measure and "accuracy" not in metrics:
            raise CannotHonour(f"best={self._arguments.best!r} without exactly one cross-entropy that has a class for each example",
                               'pass measure=lambda model, batch: {"scores": probabilities, "labels": classes}, with "accuracy" if needed')

    def has_test(self) -> bool:
        return self._arguments.test is not None or self._arguments.inputs is not None

    def _count_batches(self) -> int:
        """Of an epoch, as the script has counted them at this hospital."""
        return 1 if self.data.loader is None else len(self.data.loader)

    def take_over(self, modules: list[torch.nn.Module]) -> None:
        """Freezes the parameters that the optimiser would not move, and notes what hand_back has to restore."""
        self._devices = [(module, tensor.device) for module in modules for tensor in [*module.parameters(), *module.buffers()][:1]]
        self._frozen = []
        if self.optimizer is not None:
            held = loop_optimiser.held_by(self.optimizer)
            self._frozen = [value for module in modules for value in module.parameters() if value.requires_grad and id(value) not in held]
        for value in self._frozen:
            value.requires_grad_(False)

    def hand_back(self) -> None:
        for value in self._frozen:
            value.requires_grad_(True)
        for module, device in self._devices:
            module.to(device)
        if self.optimizer is not None:
            self.optimizer.step = _refuse_step

    def describe(self) -> dict[str, Any]:
        """The fields of [loop]. This plays the scheduler to its end, where the script's own loop would have left it too."""
        epochs = int(self._arguments.epochs or 0)
        loop: dict[str, Any] = dict(
            epochs=epochs,
            batch=int(getattr(self.data.loader, "batch_size", 0)),
            full_batch=self.data.is_full_batch,
            drop_last=getattr(self.data.loader, "drop_last", False),
            sampler=self.data.sampler and self.data.sampler.describe(),
            no_test=not self.has_test(),
            classes=loaders.digest_classes(self.data.dataset, self.test.dataset),
            max_grad_norm=float(self._arguments.max_grad_norm or 0))
        if self._arguments.selects_model:
            loop |= dict(best=self._arguments.best or "", patience=int(self._arguments.patience or 0))
        if self.optimizer is None:
            return loop

        loop |= loop_optimiser.describe(self.optimizer, state.tensors(self._arguments.model))
        loop["plateau"] = loop_schedule.describe_plateau(self.scheduler)
        self.rates = loop_schedule.play(self.scheduler, self.optimizer, epochs)
        self.is_still_warming_up = loop_schedule.is_still_warming_up(self.optimizer, self.rates, epochs)
        for group, rates in zip(loop["groups"], self.rates):
            group["rates"] = rates
        loop["groups"] = [group for group in loop["groups"] if group["tensors"]]
        return loop


def _refuse_step(*arguments: Any, **keywords: Any) -> NoReturn:
    raise CannotHonour("a step of the optimiser after it has returned", "that would train on one hospital's patients, so delete the loop")
