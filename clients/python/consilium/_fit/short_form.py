"""The step and the metrics of the short form of consilium.fit, whose examples are the model's arguments followed by a target."""
import contextlib, math, warnings
from collections.abc import Callable
from typing import Any, Optional

import numpy as np
import torch
from torch.nn import functional

from .. import torchrun
from .._data.batches import Examples, map_leaves
from .._data.table import Table
from .._node import corrections, launch
from .._node.arrays import array
from .._node.task import MAX_CLASSES, Task
from . import devices
from .learner import EVALUATION_BATCH, Learner, Mean, last_operation
from .poisson import Calls


class Supervised:
    """loss takes the output and the target, or is None for the default. With assume_logits a final sigmoid or softmax is not looked
    for, as by release 0.3.0."""

    def __init__(self, loss: Any, table: Optional[Table], dtype: torch.dtype, assume_logits: bool = False) -> None:
        self.loss, self._table = loss, table
        self.dtype = dtype  # of the model's arguments that have floats
        self.own_step: Optional[Callable[[Any, Any], Any]] = None  # the module's training_step, if that takes the place of loss
        self.has_classes = False  # a single target is a class even as a float, or in a column
        self._fit_target: Optional[Callable[[Any, Any], Any]] = None
        self.seen: Optional[list[tuple[Any, Any]]] = None  # unless it is None, measure adds each output and target

        # Whether the output has probabilities, by model.training: some models apply their softmax only to evaluate.
        self.is_probability = {mode: True for mode, name in corrections.PROBABILITIES.items()
                               if corrections.is_recorded(launch.start(), name)}
        if assume_logits or isinstance(loss, torch.nn.BCELoss):
            self.is_probability = dict.fromkeys((False, True), not assume_logits)

    def step(self, model: torch.nn.Module, batch: Any) -> Any:
        return self.own_step(model, batch) if self.own_step else self.loss_of(model, *self.forward(model, batch))

    def measure(self, model: torch.nn.Module, batch: Any) -> dict[str, Any]:
        """The metrics that suit the outcome. It refuses a model whose output does not fit the outcome."""
        output, target = self.forward(model, batch)
        if not isinstance(output, torch.Tensor) or not isinstance(target, torch.Tensor):
            return {"loss": self.own_step(model, batch) if self.own_step else self.loss_of(model, output, target)}

        if self.seen is not None:
            self.seen.append((output.detach(), target))

        has_one_target = target.ndim == 1 and output.ndim <= 2
        if has_one_target and self._table:
            self._table.check_outputs(output.numel() // len(target))
        # Mean.of reads the denominator of a cross-entropy from its autograd node, so the loss needs a graph even in evaluation.
        poisson = Calls()
        watching: Any = poisson if self._table and self._table.has_raw_outcome else contextlib.nullcontext()
        with torch.enable_grad(), watching:
            detached = output.detach().requires_grad_(output.is_floating_point())
            found = {"loss": self.own_step(model, batch) if self.own_step else self.loss_of(model, detached, target)}

        if has_one_target and not target.is_floating_point():
            found.update(classification_metrics(self._probabilities(model, output, len(target)), target))
        elif self.has_classes and output.ndim <= 2 and target.ndim <= 2 and target.numel() == len(target):
            found.update(classification_metrics(self._probabilities(model, output, len(target)), as_classes(target)))
        elif has_one_target and self._table:
            predicted = output if poisson.expected is None else poisson.expected  # the output may be the logarithm of a count
            found["absolute_error"] = (predicted.reshape(-1) - target).abs().mean() * self._table.scale()[1]
        return found

    def predict(self, learner: Learner, examples: Examples, rows: list[int], task: Task) -> None:
        """Answers with the probability of the second of two classes, those of all of more classes, or the number. The examples
        are these rows of the table. Other rows, and those that cannot be read, get NaN."""
        table, model = self._table, learner.model.eval()
        assert table

        mine = []
        for batch in examples.batches(range(len(rows)), 0, learner.micro_batch or EVALUATION_BATCH):
            with torch.no_grad(), learner.precision():
                output, target = self.forward(model, batch.data)
            if table.classes:
                values = self._probabilities(model, output, len(target))
            else:
                centre, unit = table.scale()
                values = centre + unit * output.float().reshape(-1, 1)
            mine.append(([rows[i] for i in batch.indices], array(values)))

        predictions = np.full((table.rows, max(len(table.classes), 1)), math.nan)
        for found in torchrun.gather(mine):
            for predicted_rows, values in found:
                predictions[predicted_rows] = values

        if len(table.classes) > 2:
            task.predictions(predictions, table.classes)
        else:
            task.predictions(predictions[:, -1])

    def forward(self, model: torch.nn.Module, batch: Any) -> tuple[Any, Any]:
        """The model's output, and the targets. The first pass in each mode records a graph, to see how the model ends."""
        *arguments, target = batch
        with torch.set_grad_enabled(torch.is_grad_enabled() or model.training not in self.is_probability):
            output = model(*map_leaves(self._as_argument, arguments))

        if model.training not in self.is_probability:
            self.is_probability[model.training] = ends_in_probabilities(output)
        if isinstance(target, torch.Tensor):
            target = target.to(torch.float32 if target.is_floating_point() else torch.int64)
        return output, target

    def _as_argument(self, value: Any) -> Any:
        return value.to(self.dtype) if isinstance(value, torch.Tensor) and value.is_floating_point() else value

    def _logits(self, model: torch.nn.Module, output: torch.Tensor) -> Any:
        """The output as logits, whether or not the model ends in a sigmoid or a softmax."""
        output = output.float()
        if not self.is_probability[model.training]:
            return output
        # logit inverts a sigmoid, and log a softmax up to a constant. The bounds keep a probability of 0 or 1 finite.
        return output.logit(1e-7) if output.ndim == 1 or output.shape[1] == 1 else output.clamp(min=1e-30).log()

    def _probabilities(self, model: torch.nn.Module, output: torch.Tensor, examples: int) -> Any:
        """A row of probabilities for each example. A single output is that of the second class."""
        return softmax(self._logits(model, output.detach().reshape(examples, -1)))

    def loss_of(self, model: torch.nn.Module, output: torch.Tensor, target: torch.Tensor) -> Any:
        loss = self.loss
        if loss is None:
            if target.is_floating_point():
                return functional.mse_loss(output.float().reshape(target.shape), target)
            if output.numel() == target.numel():
                return functional.binary_cross_entropy_with_logits(self._logits(model, output.reshape(-1)), target.reshape(-1).float())
            return functional.cross_entropy(self._logits(model, output), target)

        if isinstance(output, torch.Tensor) and isinstance(target, torch.Tensor) and output.numel() == target.numel():
            output = output.reshape(output.shape or (1,))  # a model's squeeze() takes the axis of a batch of one
            self._fit_target = self._fit_target or _choose_target_form(loss, output, target)
            target = self._fit_target(output, target)

        value = loss(output, target)
        # With label smoothing the loss does not end in the autograd node from which Mean.of reads the denominator.
        if type(loss) is torch.nn.CrossEntropyLoss and loss.label_smoothing and loss.reduction == "mean":
            unsmoothed = functional.cross_entropy(output, target, loss.weight, ignore_index=loss.ignore_index)
            return Mean.of(unsmoothed, len(target))._replace(mean=value)  # both have the same denominator
        return value


def softmax(logits: torch.Tensor) -> torch.Tensor:
    """Of each row. A single logit z is that of the second class, and the softmax of (0, z) is (1 − sigmoid(z), sigmoid(z))."""
    return (torch.cat([torch.zeros_like(logits), logits], 1) if logits.shape[1] == 1 else logits).softmax(1)


def ends_in_probabilities(output: Any) -> bool:
    """Whether autograd shows a sigmoid or a softmax as the last operation."""
    return type(last_operation(output, skipping=("Clamp",))).__name__.startswith(("Sigmoid", "Softmax"))


_TARGET_FORMS: list[Callable[[Any, Any], Any]] = [
    lambda output, target: target,
    lambda output, target: target.reshape(output.shape),
    lambda output, target: target.to(output.dtype),
    lambda output, target: target.reshape(output.shape).to(output.dtype),
]


def _choose_target_form(loss: Any, output: torch.Tensor, target: torch.Tensor) -> Callable[[Any, Any], Any]:
    """The first shape and type of the target with which a loss pairs each output with its own target. A loss that broadcasts N × 1
    against N compares all with all, and is recognised because swapping two targets does not change it."""
    def pair(first: float, second: float, like: torch.Tensor) -> Any:
        return torch.stack([like.new_full(like.shape[1:], value) for value in (first, second)])

    # PyTorch 1 compares float64 with float32, and fails only in the backward pass.
    outputs = pair(0.25, 0.75, output.detach()).requires_grad_(output.dtype == torch.float64)
    for form in _TARGET_FORMS:
        try:
            with torch.set_grad_enabled(outputs.requires_grad), warnings.catch_warnings():
                warnings.simplefilter("ignore")
                values = [loss(outputs, form(outputs, pair(first, 1 - first, target))) for first in (0, 1)]
                right, swapped = map(float, values)
                if getattr(values[0], "requires_grad", False):
                    torch.autograd.grad(values[0], outputs, allow_unused=True)
        except (RuntimeError, ValueError, IndexError, TypeError, AssertionError) as error:
            if devices.mixes_devices(error):  # no fault of the form: the step is repeated with its operands moved
                raise
            continue
        if abs(right - swapped) > 1e-4 * abs(right):
            return form
    return _TARGET_FORMS[0]


def as_classes(target: torch.Tensor) -> torch.Tensor:
    """Targets such as the 0.0 and 1.0 of a binary cross-entropy, as integers. A missing one becomes −1."""
    target = target.reshape(-1).float().nan_to_num(-1)
    if (target != target.round()).any():
        raise SystemExit('the AUC and the accuracy need targets of 0 or 1, and some are fractions: write best="loss", or let measure '
                         'return "scores" and "labels"')
    return target.long()


def classification_metrics(probabilities: torch.Tensor, target: torch.Tensor) -> dict[str, Any]:
    """The accuracy, scores and labels of the examples whose target is a class, and not one to ignore."""
    known = (target >= 0) & (target < probabilities.shape[1])
    probabilities, target = probabilities[known], target[known]

    accuracy = {"accuracy": Mean((probabilities.argmax(1) == target).float().mean(), len(target), len(target))}
    return {**accuracy, "scores": probabilities, "labels": target} if probabilities.shape[1] <= MAX_CLASSES else accuracy
