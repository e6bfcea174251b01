"""A hospital's part of consilium.fit: the gradient and the metrics of a model, accumulated over micro-batches and ranks."""
import contextlib, functools, math, sys
from collections.abc import Callable, Iterator, Sequence
from typing import Any, NamedTuple, Optional

import numpy as np
import torch

from .. import torchrun
from .._data import sampler
from .._data.batches import Examples
from .._model import groupnorm, state
from .._node import launch
from .._node.arrays import array
from . import compiled, devices
from .joint_norm import CONTROL, JointNorms
from .lightning import Progress

EVALUATION_BATCH = 64  # without a micro_batch
NAN_LOSS = ("The loss is NaN. If it divides by a count that can be zero, as in a batch without events, let step return (mean, count): such "
            "a batch then counts as 0. Otherwise look for missing or extreme inputs, or lower the rate.")
_RESHAPING = ("Alias", "Clone", "Reshape", "Select", "Slice", "Squeeze", "ToCopy", "UnsafeView", "Unsqueeze", "View")


class Mean(NamedTuple):
    """A weighted mean over a batch. Means of several batches combine in proportion to their denominators."""
    mean: Any
    denominator: float  # the sum of the weights
    terms: int  # how many values were averaged

    @classmethod
    def of(cls, value: Any, examples: int) -> "Mean":
        """A value is taken as a mean over the examples, unless cross-entropy made it. That divides by the sum of the targets' class
        weights, in which an ignored target counts as zero, and autograd has saved the sum. A pair (mean, count) names its own
        denominator."""
        if isinstance(value, Mean):
            return value
        if isinstance(value, tuple) and len(value) == 2:
            return cls(value[0], _checked_count(value[1]), examples)
        node = last_operation(value, skipping=("Mean",))
        if type(node).__name__.startswith("NllLoss") and node._saved_reduction == 1:  # 1 is reduction="mean"
            return cls(value, float(node._saved_total_weight), node._saved_target.numel())
        return cls(value, examples, examples)


def _checked_count(count: Any) -> float:
    values = array(count).reshape(-1)
    if len(values) != 1 or not 0 <= values[0] < math.inf:
        raise SystemExit("in a pair (mean, count), the count is the mean's denominator, and must be one finite number of at least 0")
    return float(values[0])


def last_operation(value: Any, skipping: Sequence[str] = ()) -> Any:
    """The node of autograd that computed a tensor, apart from changes of shape and type, or None."""
    return skip_reshaping(getattr(value, "grad_fn", None), skipping)


def skip_reshaping(node: Any, skipping: Sequence[str] = ()) -> Any:
    """A node of autograd, or the first one before it that does more than change a shape or a type."""
    while node is not None and type(node).__name__.startswith((*_RESHAPING, *skipping)):
        node = node.next_functions[0][0]
    return node


@contextlib.contextmanager
def _releasing_activations() -> Iterator[None]:
    """Frees the tensors that autograd saves within the block, as a backward pass would. A program that keeps its losses, as for the
    mean of an epoch, would otherwise keep the activations of every batch that is evaluated."""
    saved: list[torch.Tensor] = []

    def save(tensor: torch.Tensor) -> int:
        saved.append(tensor.detach())
        return len(saved) - 1

    try:
        with torch.autograd.graph.saved_tensors_hooks(compiled.never(save), saved.__getitem__):
            yield
    finally:
        saved.clear()


class BatchTotals(NamedTuple):
    """What is behind the gradient of a hospital's batch."""
    examples: int
    denominator: float  # of the loss, for each example
    has_nan_loss: bool  # at this rank
    factor: float = 1.0  # by which the gradient of the shared weights is too large


class Evaluation(NamedTuple):
    tested: int
    values: dict[str, Any]  # means by name, and perhaps the arrays scores and labels
    denominators: dict[str, float]  # of each mean, divided by tested


class Learner:
    """A model on its device, with its examples. step and measure take the model and a batch; without measure, the loss is the metric."""

    def __init__(self, model: torch.nn.Module, kinds: dict[str, str], learn: Examples, test: Examples, step: Callable[..., Any],
                 measure: Optional[Callable[..., Any]] = None, micro_batch: Optional[int] = None,
                 autocast: Optional[torch.dtype] = None, progress: Optional[Progress] = None) -> None:
        self.model, self.kinds, self.learn, self.test = model, kinds, learn, test
        self.micro_batch, self.autocast = micro_batch, autocast
        self.has_used_autocast = False  # in a loss, by the argument or by the program's own
        self.progress = progress or Progress()
        self._device_type = next(model.parameters()).device.type
        # Without measure, this context gets the number of a test batch's examples, and yields further metrics of its step.
        self.watch_step: Callable[[int], contextlib.AbstractContextManager[dict[str, Any]]] = lambda _: contextlib.nullcontext({})
        self.rates: dict[str, float] = {}  # factors of the learning rate, by tensor
        self.has_frozen_statistics = False  # every BatchNorm stays in evaluation mode
        self._own_optimiser: Any = None
        self._weights, self._own = self._parameters("weight", "own"), self._parameters("own")

        # from_pretrained returns a model wholly in evaluation mode, which says nothing about its parts.
        self._always_evaluating = [module for module in model.modules() if model.training and not module.training]

        device = next(model.parameters()).device
        self.step = devices.moving_operands(step, device)
        self._measure = devices.moving_operands(measure, device) if measure else None

    def parameters(self) -> list[Any]:
        """The trainable parameters of the model and of its loss."""
        return [value for value in (*self.model.parameters(), *state.adopted(self.model).values()) if value.requires_grad]

    def zero_grad(self) -> None:
        self.model.zero_grad(set_to_none=True)
        for value in state.adopted(self.model).values():
            value.grad = None

    def train_mode(self) -> torch.nn.Module:
        """Puts the model into training mode, except the modules that the program had put into evaluation mode, and returns it."""
        self.model.train()
        for module in self._always_evaluating:
            module.training = False
        if self.has_frozen_statistics:
            groupnorm.keep_statistics(self.model)
        return self.model

    def batch_norms(self) -> list[Any]:
        """The layers that take the statistics of a batch. Without running statistics, a BatchNorm does so even in evaluation mode."""
        return [layer for layer in self.train_mode().modules()
                if isinstance(layer, groupnorm.BatchNorm) and (layer.training or layer.running_mean is None)]

    @functools.cached_property
    def _joint_norms(self) -> JointNorms:
        """Those of the first epoch, as at packing, even after a restart of a module that freezes layers by its current_epoch."""
        step, self.progress.step = self.progress.step, 0
        layers = self.batch_norms()
        self.progress.step = step
        return JointNorms(layers, launch.start_if_received().norm_control or CONTROL)

    @contextlib.contextmanager
    def precision(self) -> Iterator[None]:
        """For every forward pass, so that an autocast without a type means the same in training and in evaluation."""
        with devices.autocast(self._device_type, self.autocast), devices.intercepting_autocast(lambda dtype: dtype):
            yield

    def _admit_autocast(self, dtype: torch.dtype) -> torch.dtype:
        if dtype == torch.float16 and torch.is_grad_enabled():
            raise SystemExit(devices.FLOAT16)
        self.has_used_autocast = True
        return dtype

    def loss(self, batch: Any, examples: int = 1) -> Mean:
        """The loss of a batch of so many examples, in the model's present mode."""
        with torch.enable_grad(), devices.intercepting_autocast(self._admit_autocast), self.precision():
            loss = Mean.of(self.step(self.model, batch), examples)
        if not isinstance(loss.mean, torch.Tensor) or loss.mean.numel() != 1:
            found = f"has the shape {list(loss.mean.shape)}" if hasattr(loss.mean, "shape") else f"is a {type(loss.mean).__name__}"
            raise SystemExit(f"the loss {found}: it has to be a tensor with one value, the mean over the batch, or a pair (mean, count)")
        return loss

    def _test_loss(self, batch: Any, examples: int) -> Mean:
        """The loss needs a graph even here: Mean.of reads its denominator from it, and a step may differentiate."""
        try:
            with _releasing_activations():
                return self.loss(batch, examples)
        except RuntimeError as error:
            if "saved tensor hooks" not in str(error):  # which the transforms of torch.func refuse
                raise
        return self.loss(batch, examples)

    def measure(self, batch: Any, examples: int = 1) -> dict[str, Any]:
        """The metrics of a batch, each a Mean with a float, and perhaps the arrays scores and labels."""
        if self._measure is None:
            with self.watch_step(examples) as others:
                loss = self._test_loss(batch, examples)
            found = {"loss": loss, **others}
        else:
            with torch.no_grad(), self.precision():
                found = self._measure(self.model, batch)
        if not hasattr(found, "items") or ("scores" in found) != ("labels" in found):
            raise SystemExit('measure must return {name: mean over the batch}, with both "scores" and "labels" or with neither')

        values: dict[str, Any] = {}
        for name, value in found.items():
            if name in ("scores", "labels"):
                values[name] = np.atleast_1d(array(value))
            else:
                mean = Mean.of(value, examples)
                values[name] = mean._replace(mean=float(np.mean(array(mean.mean), dtype=float)))
        return values

    def evaluate(self) -> Evaluation:
        """Measures the model on all test examples."""
        self.model.eval()
        batches = self.test.batches(range(len(self.test)), 0, self.micro_batch or EVALUATION_BATCH)
        mine = [(len(batch.indices), self.measure(batch.data, len(batch.indices))) for batch in batches]
        parts = [part for found in torchrun.gather(mine) for part in found]

        result = Evaluation(sum(examples for examples, _ in parts), {}, {})
        for name in dict.fromkeys(name for _, values in parts for name in values):
            found = [values[name] for _, values in parts if name in values]
            if name in ("scores", "labels"):
                result.values[name] = np.concatenate(found)
            elif total := sum(part.denominator for part in found):
                result.values[name] = math.fsum(part.mean * part.denominator for part in found if part.denominator) / total
                result.denominators[name] = total / result.tested
        return result

    def backward(self, share: int, seed: int, weighs: bool = False) -> BatchTotals:
        """Samples so many readable examples, and leaves the gradient of their loss in the parameters' grad at every rank. If it weighs,
        that of the shared weights has the factor of _loss_weight."""
        factor, totals = self._accumulate(share, seed, JointNorms([]), weighs)
        self._combine_ranks(factor, totals.factor)
        return totals

    def backward_jointly(self, share: int, seed: int, number: int, averages: np.ndarray, weighs: bool = False) -> BatchTotals:
        """Is backward in the round with that number, with the joint averages of the BatchNorm layers. It overwrites these with this
        hospital's contribution to the next ones."""
        norms = self._joint_norms
        if sum(norms.sizes) != len(averages):
            raise SystemExit("the model has other BatchNorm layers in training mode than when it was packed: let none depend on the data")

        values = torch.tensor(averages, device=next(self.model.parameters()).device)
        try:
            with norms.one_round(number, values):
                factor, totals = self._accumulate(share, seed, norms, weighs)
        except RuntimeError:  # as from a gradient penalty that the trial has not met; an error of the program's own is raised again
            totals = self.backward(share, seed, weighs)
            _log_local_round()
            return totals

        self._combine_ranks(factor, totals.factor)
        torchrun.add(values)
        averages[:] = array(values) / torchrun.COUNT
        return totals

    def _accumulate(self, share: int, seed: int, norms: JointNorms, weighs: bool) -> tuple[float, BatchTotals]:
        """Computes this rank's gradient, and returns its factor in the hospital's."""
        self.train_mode()
        self.zero_grad()

        # The gradient is Σ d·∇mean / Σ d over the batches of all ranks, where d is a batch's denominator. Each rank accumulates with
        # d/unit, for a unit near its first d, and _combine_ranks multiplies by unit/Σ d. With a weight, the unit and that divisor are
        # powers of two over the weight, so that their ratio changes no digit.
        used, total, unit, weight, has_nan_loss = list[int](), 0.0, 0.0, 0.0, False

        def near(denominator: float) -> float:
            return 2.0**math.frexp(denominator)[1] / weight if weight else denominator

        for chosen in self._draws(share, seed, used):
            indices, denominator = list[int](), 0.0
            for batch in self.learn.batches(chosen, seed, self.micro_batch):
                norms.examples = len(batch.indices)
                loss = self.loss(batch.data, len(batch.indices))
                indices, denominator = indices + batch.indices, denominator + loss.denominator
                if loss.denominator:  # otherwise all targets are ignored, and the mean is NaN
                    if weighs and not weight:
                        weight = self._loss_weight(loss.denominator / len(batch.indices), len(used) + len(chosen), share, seed)
                    unit = unit or near(loss.denominator)  # keeps the gradients within the range of 16-bit floats
                    norms.backward(loss.mean * (loss.denominator / unit), len(batch.indices) / unit)
                    has_nan_loss |= bool(loss.mean.isnan())

            ranks = torchrun.gather((indices, denominator, weight))
            weight = max(rank_weight for _, _, rank_weight in ranks)  # a rank without a batch has none
            for rank_indices, rank_denominator, _ in ranks:
                used += rank_indices
                total += rank_denominator

        # A sampler's further draws give the hospital no more weight.
        totals = BatchTotals(min(len(used), share), self._weigh(total / max(len(used), 1), share, seed), has_nan_loss)
        return (unit / near(total), totals._replace(factor=total / near(total))) if total else (0, totals)

    def _loss_weight(self, denominator: float, drawn: int, share: int, seed: int) -> float:
        """The digits, from 1 to 2, of the hospital's own part in the weight that the node gives each term of the loss. Multiplied into the
        gradient afterwards, they would name the hospital (node/trainer/update_denominator.go). denominator is that of an example."""
        readable = len(self.learn) - len(self.learn.unreadable)
        batch = drawn if self.learn.sampler else min(drawn, readable)
        return 2 * math.frexp(readable * self._weigh(denominator, share, seed) / denominator / batch)[0]

    def _draws(self, share: int, seed: int, used: list[int]) -> Iterator[list[int]]:
        """The examples of a batch, and then others in place of those that cannot be read. The caller adds the readable ones to used."""
        if self.learn.sampler:
            failed: set[int] = set()
            while len(set(used)) < sampler.MIN_DISTINCT:
                yield (chosen := self.learn.sampler.draw(share, seed + len(failed), failed))
                failed |= set(chosen) - set(used)
        else:
            order = sample_order(len(self.learn), seed)
            while len(used) < share and len(order):
                chosen, order = order[:share - len(used)].tolist(), order[share - len(used):]
                yield chosen

    def _weigh(self, denominator: float, share: int, seed: int) -> float:
        """The node counts a hospital by its examples times their denominator, which has to include the mean of a sampler's weights."""
        if not self.learn.sampler:
            return denominator
        is_plain_total = share == len(self.learn) and denominator == 1  # so that the sum has only the total weight of all hospitals
        return denominator * self.learn.sampler.mean_weight(self.learn.unreadable) * (1 if is_plain_total else sampler.blur(share, seed))

    def _combine_ranks(self, factor: float, excess: float) -> None:
        """Sums the ranks' gradients, each times its factor, and averages their running statistics. The node divides the shared gradients
        by excess, and does not see the hospital's own."""
        for parameter in self._weights:
            gradient = torch.zeros_like(parameter) if parameter.grad is None else parameter.grad
            parameter.grad = gradient.to_dense() if gradient.is_sparse else gradient
            if factor != 1:
                parameter.grad *= factor
            torchrun.add(parameter.grad)
        for parameter in self._own:
            parameter.grad /= excess

        for value in self._tensors("statistic", "own") if torchrun.COUNT > 1 else ():
            if value.is_floating_point() and not value.requires_grad:
                torchrun.add(value)
                value /= torchrun.COUNT

    def step_own(self, rate: float) -> None:
        """The hospital's own parameters take no joint step, so Adam's moments for them are kept here from round to round."""
        if self._own:
            self._own_optimiser = self._own_optimiser or self._adam(self._own, rate)
            for group in self._own_optimiser.param_groups:
                group["lr"] = rate * group["factor"]
            self._own_optimiser.step()

    def take_local_steps(self, steps: int, share: int, rate: float, seed: int) -> bool:
        """Returns whether a loss was NaN."""
        optimiser, has_nan_loss = self._adam(self._weights, rate), False
        for step in range(steps):
            has_nan_loss |= self.backward(share, seed + step).has_nan_loss
            optimiser.step()
            self.progress.step += 1
        return has_nan_loss

    def _adam(self, parameters: list[Any], rate: float) -> torch.optim.Optimizer:
        factors = {id(value): self.rates.get(name, 1.0) for name, value in state.tensors(self.model).items()}
        groups: dict[float, list[Any]] = {}
        for value in parameters:
            groups.setdefault(factors[id(value)], []).append(value)
        return torch.optim.Adam([{"params": group, "lr": rate * factor, "factor": factor} for factor, group in groups.items()], rate)

    def _tensors(self, *kinds: str) -> list[Any]:
        """The tensors of some kinds. Tied ones occur once."""
        return list({id(value): value for name, value in state.tensors(self.model).items() if self.kinds[name] in kinds}.values())

    def _parameters(self, *kinds: str) -> list[Any]:
        return [value for value in self._tensors(*kinds) if value.requires_grad]


@functools.cache
def _log_local_round() -> None:
    print("consilium: a step has failed with joint statistics in BatchNorm, so such steps use this hospital's own", file=sys.stderr)


def sample_order(examples: int, seed: int) -> np.ndarray:
    """The order in which a batch takes examples. It is the same at all ranks, and after a restart."""
    return np.random.default_rng(seed).permutation(examples)


def sample_readable(examples: Examples, count: int) -> list[int]:
    """So many examples that can be read, or all of them."""
    order, found = sample_order(len(examples), 0).tolist(), list[int]()
    while order and len(found) < count:
        chosen, order = order[:count - len(found)], order[count - len(found):]
        for indices in torchrun.gather([i for batch in examples.batches(chosen, 0, 1) for i in batch.indices]):
            found += indices

    if not found:
        raise SystemExit("there are no examples to learn from")
    return found
