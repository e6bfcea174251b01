"""What the node needs from consilium.fit to compare the trained model with a constant prediction."""
import contextlib, math
from collections.abc import Iterator
from typing import Any, Optional

import numpy as np
import torch

from .. import torchrun
from .._model import state
from .._node.arrays import array
from .learner import EVALUATION_BATCH, Learner, Mean, last_operation, sample_readable
from .short_form import Supervised

# A hospital gives figures of an outcome only if so many of its values differ from the commonest one. Any two hospitals then have
# the 10 that the disclosure rules ask for.
MIN_UNCOMMON = 5
# A mean output has one number for each class, or for each of a few targets. More would be a mean image.
MAX_CLASSES, MAX_TARGETS = 1000, 32
_LOG_ODDS = np.linspace(-10, 10, 201)  # among which the best constant for a binary outcome is sought
_REFUSALS = (RuntimeError, ValueError, IndexError, TypeError, AssertionError)  # of a loss that is given an output outside its domain


class Constant:
    """supervised is None unless the step is that of the short form. reports_loss says that the metric loss is known to be the step's."""

    def __init__(self, learner: Learner, supervised: Optional[Supervised], reports_loss: bool) -> None:
        self._learner, self._reports_loss = learner, reports_loss
        self._supervised: Any = supervised
        self._answers: dict[Optional[float], list[float]] = {}
        self.outputs = 0  # the packed program's key mean_output, which kind sets

    def kind(self) -> str:
        """The packed program's key constant, which says how the comparison is made, or "" if it cannot be made."""
        learner = self._learner
        examples = learner.learn if len(learner.learn) else learner.test
        if not len(examples):
            return ""

        indices = sample_readable(examples, min(learner.micro_batch or 2, examples.max_batch or 2, 2))
        batch = examples.load(indices, 0)
        learner.model.eval()
        metrics = learner.measure(batch, len(indices))

        try:
            loss = learner.loss(batch, len(indices)).mean
            is_metric = self._reports_loss or "loss" in metrics and math.isclose(metrics["loss"].mean, loss.item(), rel_tol=1e-4)
            if is_metric:
                self.outputs = self._count_outputs(batch, len(indices), metrics)
            if "labels" in metrics and _is_plain_cross_entropy(loss, metrics["labels"].size):
                return "cross-entropy" if is_metric else "unweighted"
            if is_metric and self._can_measure(batch, len(indices), has_labels="labels" in metrics):
                return "measured"
        except Exception:  # a step need not work in evaluation mode, nor a loss on invented outputs
            pass
        return "ranks" if "labels" in metrics else ""

    def answer(self, mean: Optional[float]) -> list[float]:
        """The mean outcome of the test examples or, given the mean of all hospitals, the loss of a constant. It is empty to abstain."""
        if mean not in self._answers:
            value = self._measure(mean) if self._supervised else math.nan
            self._answers[mean] = [value] if math.isfinite(value) else []
        return self._answers[mean]

    @contextlib.contextmanager
    def answering_mean_output(self, request: Optional[dict[str, Any]]) -> Iterator[list[float]]:
        """Yields the answer to a request, which is filled in after the evaluation within the block. It is the model's mean output on the
        test examples or, given that of all hospitals, the loss of predicting it for everybody. It stays empty to abstain."""
        answer: list[float] = []
        if not request or not self._supervised:
            yield answer
            return

        seen = self._supervised.seen = []
        try:
            yield answer
        finally:
            self._supervised.seen = None

        pairs = self._test_pairs(seen if self._reports_loss else None)  # a measure of the program's own does not show its outputs
        if pairs and request["mean"] is None:
            answer += torch.cat([output.reshape(len(target), -1) for output, target in pairs]).cpu().double().mean(0).tolist()
        elif pairs and _has_uncommon_targets(pairs):
            mean = pairs[0][0].new_tensor(request["mean"])
            answer.append(_combine([(1, self._loss(mean.repeat(len(target)).reshape(output.shape), target)) for output, target in pairs]))
        if not all(map(math.isfinite, answer)):
            answer.clear()

    def _count_outputs(self, batch: Any, examples: int, metrics: dict[str, Any]) -> int:
        """The number of outputs whose mean the result is compared with, or 0 if that is impossible or needless."""
        if not self._supervised or "scores" in metrics and (metrics["scores"].size <= 2 * examples or metrics["labels"].size > examples):
            return 0  # binary outcomes are judged by their scores
        output, target = self._forward(batch)
        outputs = output.numel() // examples

        has_classes = not target.is_floating_point() and target.ndim == 1
        is_squared_error = not has_classes and outputs == 1 and type(self._supervised.loss) in (type(None), torch.nn.MSELoss)
        if is_squared_error or output.ndim > 2 or outputs > (MAX_CLASSES if has_classes else MAX_TARGETS):
            return 0  # under a squared error, the mean outcome is the best constant
        return outputs

    def _test_pairs(self, seen: Optional[list[tuple[Any, Any]]] = None) -> list[tuple[Any, Any]]:
        """The outputs and targets of all ranks' test batches. Without those that this rank has seen, it runs the model."""
        learner = self._learner
        learner.model.eval()
        if seen is None:
            batches = learner.test.batches(range(len(learner.test)), 0, learner.micro_batch or EVALUATION_BATCH)
            seen = [self._forward(batch.data) for batch in batches]

        mine = [(torch.atleast_1d(output.float()).cpu(), target.cpu()) for output, target in seen]
        device = next(learner.model.parameters()).device
        return [(output.to(device), target.to(device)) for found in torchrun.gather(mine) for output, target in found]

    def _can_measure(self, batch: Any, examples: int, has_labels: bool) -> bool:
        # The constant is measured early, so a loss that learns would have changed by the end.
        if not self._supervised or state.adopted(self._learner.model):
            return False
        output, target = self._forward(batch)
        if target.numel() != examples:
            return False
        if target.is_floating_point():
            return output.numel() == examples
        if not has_labels or target.ndim > 1 or output.numel() > 2 * examples:  # the frequency comes from the groups of scores
            return False

        # The frequency of the outcome determines a constant's loss only if that loss is a weighted mean over the examples.
        whole = self._loss(self._binary_output(output, 1, 3), target.new_tensor([0, 1, 1]))
        return math.isclose(whole.mean, self._binary_loss(output, 1, 2 / 3), rel_tol=1e-4)

    def _measure(self, mean: Optional[float]) -> float:
        pairs = self._test_pairs()
        if not pairs:
            return math.nan

        output, target = pairs[0]
        if not target.is_floating_point():
            return math.nan if mean is None else min((self._binary_loss(output, z, mean) for z in _LOG_ODDS), key=_nan_last)

        if not _has_uncommon_targets(pairs):
            return math.nan
        if mean is None:
            return float(_targets_of(pairs).reshape(-1).mean(dtype=float))

        # The loss may take the prediction itself, its logarithm or its log-odds.
        with np.errstate(all="ignore"):
            links = [mean, float(np.log(mean)), float(np.log(mean) - np.log1p(-mean))]
        best = min(links, key=lambda x: _nan_last(self._loss(torch.full_like(output, x), torch.full_like(target, mean)).mean))
        return _combine([(1, self._loss(torch.full_like(output, best), target)) for output, target in pairs])

    def _forward(self, batch: Any) -> tuple[Any, Any]:
        with torch.no_grad(), self._learner.precision():
            output, target = self._supervised.forward(self._learner.model, batch)
        return torch.atleast_1d(output.detach().float()), target

    def _loss(self, output: torch.Tensor, target: torch.Tensor) -> Mean:
        """The program's loss as a float, which is NaN if it refuses the output."""
        try:
            with torch.enable_grad():  # Mean.of reads the denominator from the graph
                loss = Mean.of(self._supervised.loss_of(self._learner.model, output.requires_grad_(), target), len(target))
            return loss._replace(mean=loss.mean.item())
        except _REFUSALS:
            return Mean(math.nan, 1, 1)

    def _binary_loss(self, like: torch.Tensor, log_odds: float, frequency: float) -> float:
        """The loss of one output for all examples, of which a share has the outcome. It uses no patient's label."""
        def of_label(label: int) -> Mean:
            return self._loss(self._binary_output(like, log_odds, 2), torch.full([2], label, device=like.device))

        return _combine([(1 - frequency, of_label(0)), (frequency, of_label(1))])

    def _binary_output(self, like: torch.Tensor, log_odds: float, examples: int) -> torch.Tensor:
        """Equal outputs in the form of the model's. Two outputs are log-probabilities, which also serve as logits."""
        takes_logits = isinstance(self._supervised.loss, (torch.nn.BCEWithLogitsLoss, torch.nn.CrossEntropyLoss))
        is_probability = self._supervised.is_probability[False] and not takes_logits
        if like.shape[1:] == (2,):
            pairs = like.new_tensor([[0, log_odds]] * examples)
            return pairs.softmax(1) if is_probability else pairs.log_softmax(1)

        single = like.new_full([examples, *like.shape[1:]], log_odds)
        return single.sigmoid() if is_probability else single


def _targets_of(pairs: list[tuple[Any, Any]]) -> np.ndarray:
    """A row for each example."""
    return np.concatenate([array(target).reshape(len(target), -1) for _, target in pairs])


def _has_uncommon_targets(pairs: list[tuple[Any, Any]]) -> bool:
    targets = _targets_of(pairs)
    return len(targets) - np.unique(targets, axis=0, return_counts=True)[1].max() >= MIN_UNCOMMON


def _is_plain_cross_entropy(loss: torch.Tensor, labels: int) -> bool:
    """Whether a loss is the mean cross-entropy of so many labels, without weights. Its value could not show that: class weights from
    consilium.pooled are all equal while a program is packed."""
    node = last_operation(loss, skipping=("Mean",))
    if not type(node).__name__.startswith(("BinaryCrossEntropy", "NllLoss")):
        return False

    is_weighted = any(getattr(node, name, None) is not None for name in ("_saved_weight", "_saved_pos_weight"))
    return not is_weighted and node._saved_reduction != 2 and node._saved_target.numel() == labels  # 2 is reduction="sum"


def _combine(parts: list[tuple[float, Mean]]) -> float:
    """The mean of some means, each weighted by a factor and by its denominator."""
    total = sum(factor * part.denominator for factor, part in parts)
    return sum(factor * part.denominator * part.mean for factor, part in parts if part.denominator) / total if total else math.nan


def _nan_last(value: float) -> float:
    return value if math.isfinite(value) else math.inf
