"""Lets BatchNorm normalise by the statistics of all hospitals, without a further secure sum.

For each channel, a layer keeps moving averages of four figures of a batch. With the batch's mean m and variance v, the gradient g at the
layer's output, its scale γ and the normalised values x̂ = (x − μ) / σ, these are

    m,   q = v + (m − μ)²,   a = γ Σ g,   b = γ Σ g x̂.

Each has a joint average J, which the nodes sum in every round, and the hospital's own average O, which stays in this process. J lags
behind the weights, and a training on J alone diverges. So a hospital adds the part κ of what its batch differs from O, as a control
variate:

    μ = m_J + κ (m − m_O),   u = q_O + κ (q − q_O),   σ² = q_J u / q_O.

At fixed weights and batches, the joint gradient converges to that of the pooled batch. Where the hospitals are alike, the lag only
costs accuracy. A layer therefore normalises by the hospital's batch until the evidence is positive that O differs more from J than a
batch differs from O. From then on it is joint.
"""
import contextlib, functools
from collections.abc import Callable, Iterator, Sequence
from typing import Any, NamedTuple, Optional

import torch
from torch.nn import functional

from . import compiled

CONTROL = 0.4  # κ of a pack that records none; model/batchnorm has that of a new one, and its reasons
RATE = 0.25  # of the moving averages, after the first rounds
MAX_GAP = 3  # rounds after which a hospital's own averages are too old to be compared with the joint ones
MAX_VARIANCE = 1e7  # the sum clips larger changes, and the lag of J would then pass for evidence
MEAN, VARIANCE, SHIFT, SCALE = range(4)  # the rows with m, q, a and b


class _Own(NamedTuple):
    """A hospital's own averages after a round, and how many rounds they cover."""
    round: int
    averages: torch.Tensor
    age: int


class _Layer:
    """The averages of one BatchNorm. They stay the same within a round, however many batches that has."""

    def __init__(self, module: Any) -> None:
        self.module = module
        self._history: list[_Own] = []  # the last two, since a round that is repeated has to begin as it did before
        self.eps = module.eps  # as the module has passed it

    def begin(self, number: int, values: torch.Tensor) -> None:
        """values has the joint averages and then the evidence. end changes them in place."""
        self.joint, self._evidence = values[:-1].view(4, -1), values[-1:]
        self.joint_variance = self.joint[VARIANCE].clamp(min=self.eps)  # the nodes' rounding may have left less

        self._history = [own for own in self._history if 0 < number - own.round <= MAX_GAP][-1:]
        self.is_joint = bool(self._evidence > 0)
        self.own = self._history[0].averages if self._history and self.is_joint else None  # None: it normalises by the batch

        self.totals = torch.zeros_like(self.joint)
        self.forward_examples = self.backward_examples = 0
        self.retained = 1.0  # of the running statistics, by a plain BatchNorm after the same calls

    def end(self, number: int, batches: int) -> None:
        """Moves the joint averages towards this hospital's batch. Their mean over the hospitals has then moved towards the joint batch."""
        if not self.forward_examples or not self.totals.isfinite().all():
            return
        batch = torch.cat([self.totals[:SHIFT] / self.forward_examples, self.totals[SHIFT:] / max(self.backward_examples, 1)])

        _, own, age = self._history[0] if self._history else _Own(number, batch, 0)
        if age and self._evidence <= 0 and torch.maximum(own[VARIANCE], self.joint_variance).max() <= MAX_VARIANCE:
            self._evidence += RATE * (self._distance(own, self.joint) - self._distance(batch, own) - self._evidence)
        self._history.append(_Own(number, own.lerp(batch, max(RATE, 1 / (age + 1))), age + 1))
        self.joint.lerp_(batch, max(RATE, 1 / number) if self.joint[VARIANCE].any() else 1.0)

        # A joint layer's running statistics move as for one micro-batch, or a hospital with more of them would count for more.
        if self.is_joint:
            momentum = 1 / number if self.module.momentum is None else 1 - self.retained**(1 / max(batches, 1))
            self.move_running(batch[MEAN], (batch[VARIANCE] - self.eps).clamp(min=0), momentum)

    def move_running(self, mean: torch.Tensor, variance: torch.Tensor, momentum: float) -> None:
        """As in PyTorch, autograd does not notice the change."""
        for running, value in (self.module.running_mean, mean), (self.module.running_var, variance):
            running.data.lerp_(value.to(running), momentum)

    def _distance(self, first: torch.Tensor, second: torch.Tensor) -> torch.Tensor:
        """The squared Fisher distance between two nearby normal distributions, summed over the channels."""
        ratio = first[VARIANCE] / second[VARIANCE].clamp(min=self.eps)
        return ((first[MEAN] - second[MEAN])**2 / self.joint_variance + ratio.log()**2 / 2).sum()


class _Normalise(torch.autograd.Function):
    """Each pass over the activations is one of BatchNorm's own kernels, and only the input is saved, so it costs what BatchNorm does."""

    @staticmethod
    def forward(context: Any, x: Any, weight: Any, bias: Any, layer: _Layer, norms: "JointNorms", momentum: float) -> Any:
        dtype = torch.promote_types(x.dtype, torch.float32)
        gamma = x.new_ones(x.shape[1], dtype=dtype) if weight is None else weight.to(dtype)
        m, v = torch.batch_norm_update_stats(x, torch.zeros_like(gamma), torch.ones_like(gamma), 0.0)  # in the type of these arguments
        layer.retained *= 1 - momentum
        if not layer.is_joint:
            layer.move_running(m, v * x.numel() / (x.numel() - x.shape[1]), momentum)  # with Bessel's correction

        mean = m
        q = u = variance = v + layer.eps
        if layer.own is not None:
            mean = layer.joint[MEAN] + norms.control * (m - layer.own[MEAN])
            q = q + (m - mean)**2
            u = layer.own[VARIANCE] + norms.control * (q - layer.own[VARIANCE])
            variance = layer.joint_variance * u / layer.own[VARIANCE]

        layer.totals[:SHIFT] += norms.examples * torch.stack([m, q])
        layer.forward_examples += norms.examples
        context.save_for_backward(x)
        context.kept = layer, norms, gamma, m, mean, u, variance
        return _affine(x, mean, variance, gamma, None if bias is None else bias.to(dtype))

    @staticmethod
    def backward(context: Any, g: Any) -> Any:
        (x,), (layer, norms, gamma, m, mean, u, variance) = context.saved_tensors, context.kept
        if torch.is_grad_enabled() or not norms.loss_scale:
            raise RuntimeError("the step differentiates the model itself, as for a gradient penalty")

        inverse = variance.rsqrt()
        _, of_weight, of_bias = torch.ops.aten.native_batch_norm_backward(g, x, gamma, None, None, mean, inverse, True, 0.0, [False, True, True])
        a, b = figures = torch.stack([of_bias, of_weight]) * (gamma / norms.loss_scale)
        layer.totals[SHIFT:] += norms.examples * figures
        layer.backward_examples += norms.examples

        # The input's gradient is γ g / σ − (shift + slope (x − μ)) / N, for N values in a channel.
        shift, slope = a * inverse, b / variance
        if layer.own is not None:
            correction = norms.control * (b - layer.own[SCALE]) / u
            shift = (layer.joint[SHIFT] + norms.control * (a - layer.own[SHIFT])) * inverse - norms.control * correction * (m - mean)
            slope = layer.joint[SCALE] / variance + correction

        of_input = None
        if context.needs_input_grad[0]:
            factor = -norms.loss_scale * x.shape[1] / x.numel()
            of_input = _affine(x, mean, torch.ones_like(mean), factor * slope, factor * shift)
            of_input.addcmul_(g, (gamma * inverse).to(x.dtype).view(-1, *[1] * (x.ndim - 2)))
        of_parameters = [value if is_needed else None for value, is_needed in zip((of_weight, of_bias), context.needs_input_grad[1:])]
        return of_input, *of_parameters, None, None, None


def _affine(x: Any, mean: Any, variance: Any, weight: Any, bias: Any) -> Any:
    """weight (x − mean) / √variance + bias, by channel."""
    return torch.native_batch_norm(x, weight, bias, mean, variance, False, 0.0, 0.0)[0]


class JointNorms:
    """Some BatchNorm layers with running statistics. Their classes and their state_dict stay as they are."""

    def __init__(self, modules: Sequence[Any], control: float = CONTROL) -> None:
        self.control = control
        self._layers = [_Layer(module) for module in modules]
        self.channels = [int(module.num_features) for module in modules]
        self.sizes = [4 * channels + 1 for channels in self.channels]  # of each layer's part of the joint values

        self.examples = 1  # of the batch that is passing through the model
        self.loss_scale = 0.0  # during backward, that batch's loss over the mean loss of an example
        self._batches = 0  # of this round

    def backward(self, loss: torch.Tensor, scale: float) -> None:
        self.loss_scale = scale
        self._batches += 1
        try:
            loss.backward()
        finally:
            self.loss_scale = 0.0

    @contextlib.contextmanager
    def one_round(self, number: int, values: torch.Tensor) -> Iterator[None]:
        """Within the block the layers use the joint values. Afterwards these hold this hospital's contribution to the next ones."""
        self._batches = 0
        for layer, part in zip(self._layers, values.split(self.sizes)):
            layer.begin(number, part)

        # Every BatchNorm and its subclasses call this function, which is given the running mean, but not the module.
        self._by_running_mean = {id(layer.module.running_mean): layer for layer in self._layers}
        self._plain, functional.batch_norm = functional.batch_norm, self._replacement
        try:
            yield
        finally:
            functional.batch_norm = self._plain

        for layer in self._layers:
            layer.end(number, self._batches)

    @functools.cached_property
    def _replacement(self) -> Callable[..., Any]:
        """It is one object for all rounds, or torch.compile would compile the model again in each."""
        def batch_norm(input: Any, running_mean: Any, running_var: Any, weight: Any = None, bias: Any = None, training: bool = False,
                       momentum: float = 0.1, eps: float = 1e-5) -> Any:
            layer: Optional[_Layer] = self._by_running_mean.get(id(running_mean))
            if not layer or not training or input.numel() <= input.shape[1]:  # PyTorch refuses a single value in a channel
                return self._plain(input, running_mean, running_var, weight, bias, training, momentum, eps)
            layer.eps = eps
            return _Normalise.apply(input, weight, bias, layer, self, momentum)

        return compiled.never(batch_norm)  # the compiler could not trace the averages
