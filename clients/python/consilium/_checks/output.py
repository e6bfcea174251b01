"""Finds out, while a program is packed, whether its model's output is bounded, as probabilities are.

torch.compile, TorchScript and checkpointing hide a final sigmoid from autograd, and an ensemble may average its members' probabilities. Such
outputs are recognised by staying within [0, 1] whatever the weights are, which logits do not.
"""
import contextlib
from collections.abc import Callable, Iterator
from typing import Any

import torch

from .._fit.learner import Learner, last_operation, sample_readable
from .._fit.short_form import Supervised, ends_in_probabilities
from .._model import state
from .._node import corrections, findings, launch
from .._node.findings import Finding

WARM_UP = 3  # passes, after which TorchScript has replaced its operations by one node
NOISE = (0.1, 1.0, 1.0, 10.0) * 4  # standard deviations, one for each random model
ROUNDING = 1e-6
BOUNDED = findings.warning("The model ends in %s, so it cannot predict a standardised outcome, which spreads far to both sides of 0. "
                           "Remove that activation.")


def find_bounded_regression(learner: Learner, supervised: Supervised) -> list[Finding]:
    """Warns of a final activation that keeps a model from reaching a standardised outcome."""
    if not len(learner.learn):
        return []
    batch = learner.learn.load(sample_readable(learner.learn, min(learner.micro_batch or 2, 2)), 0)
    with torch.enable_grad(), learner.precision():
        last = type(last_operation(supervised.forward(learner.model.eval(), batch)[0])).__name__

    return [BOUNDED % name for name in ("Tanh", "Sigmoid", "ReLU", "Softplus") if last.startswith(name.capitalize())]


def find_probabilities(learner: Learner, supervised: Supervised) -> None:
    """Tells supervised in which of the model's modes the output has hidden probabilities, and has the node record that."""
    examples = learner.learn if len(learner.learn) else learner.test
    if not len(examples):
        return
    indices = sample_readable(examples, min(learner.micro_batch or 2, 2))

    def forward() -> tuple[Any, Any]:
        with torch.enable_grad(), learner.precision():
            return supervised.forward(learner.model, examples.load(indices, 0))

    for is_training, correction in corrections.PROBABILITIES.items():
        learner.train_mode() if is_training else learner.model.eval()
        with state.unchanged(learner.model), contextlib.suppress(Exception):  # the other checks report a model that fails
            if _hides_probabilities(learner.model, forward) and corrections.request(launch.start(), correction):
                supervised.is_probability[is_training] = True


def _hides_probabilities(model: torch.nn.Module, forward: Callable[[], tuple[Any, Any]]) -> bool:
    is_evident = True
    for _ in range(WARM_UP):
        output, target = forward()
        if target.is_floating_point() or _leaves_unit_interval(output):
            return False
        is_evident &= ends_in_probabilities(output)
    if is_evident:
        return False

    # A deep network may overflow with random weights, and its NaN is no evidence either way.
    generator = torch.Generator().manual_seed(0)
    finite = 0
    for deviation in NOISE:
        with _perturbed(model, deviation, generator):
            output = forward()[0].detach()
        if _leaves_unit_interval(output):
            return False
        finite += bool(output.isfinite().all())
    return 4 * finite >= len(NOISE)


def _leaves_unit_interval(output: torch.Tensor) -> bool:
    return bool(((output < -ROUNDING) | (output > 1 + ROUNDING)).any())


@contextlib.contextmanager
def _perturbed(model: torch.nn.Module, deviation: float, generator: torch.Generator) -> Iterator[None]:
    """Adds noise to the trainable parameters and to frozen biases, which move even a frozen head. Frozen matrices may be too large."""
    saved = [(value, value.detach().clone()) for value in model.parameters()
             if value.is_floating_point() and (value.requires_grad or value.ndim < 2)]
    try:
        for value, _ in saved:
            value.data.add_(torch.randn(value.shape, generator=generator, device="cpu").to(value.device, value.dtype), alpha=deviation)
        yield
    finally:
        for value, before in saved:
            value.data.copy_(before)
