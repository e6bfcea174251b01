"""Checks, while a program is packed, that each metric is a mean over the examples. Only then do batches and hospitals combine exactly."""
import functools, math
from typing import Any, Optional

import torch

from .._data.batches import Examples
from .._fit import devices
from .._fit.learner import Learner, Mean, sample_readable
from .._model import state
from .._node import findings
from .._node.findings import Finding
from . import rounding
from .pooling import MAX_EXAMPLES

BATCHES = 4
MODELS = 3  # the untrained one, and random neighbours: F1 is 0 in every batch of a model that never predicts the event
MAX_NAMED = 5

NO_MEAN = findings.differs(
    "metric", "The metric %s is not a mean over the examples, so its figure is an average over batches, and differs from the pooled one. "
    'Return "scores" and "labels" for the AUC or a confusion matrix, and (mean, count) for a ratio such as precision. For F1 or '
    "RMSE, return the means from which it follows.")
UNVERIFIED = findings.unverified("the metrics are means over the examples", "measure raised %s on parts of a batch.")


def find_faults(learner: Learner) -> list[Finding]:
    """Findings for the program's author."""
    examples = max(learner.learn, learner.test, key=len) if len(learner.test) < MAX_EXAMPLES else learner.test
    size = min(max(learner.micro_batch or MAX_EXAMPLES, 2), MAX_EXAMPLES)
    indices = sample_readable(examples, BATCHES * size)
    batches = [batch for first in range(0, len(indices), size) if len(batch := indices[first:first + size]) > 1]

    learner.model.eval()
    names: list[str] = []
    errors: list[str] = []
    for number in range(MODELS):
        with state.unchanged(learner.model), devices.full_precision(learner.model):
            _perturb(learner, number)
            for batch in batches:
                try:
                    trial = functools.partial(_no_means, learner, examples, batch)
                    if found := [name for name in trial() if name not in names]:  # a score may be rounded across a threshold
                        confirmed = rounding.in_float64(learner.model, trial)
                        names += [name for name in found if confirmed is None or name in confirmed]
                except Exception as error:  # such as an AUC of a part with one class
                    errors.append(type(error).__name__)

    # With micro_batch=1, measure need not accept two examples, such as bags of unequal size.
    if batches and len(errors) == MODELS * len(batches) and learner.micro_batch != 1:
        return [UNVERIFIED % errors[0]]
    return [NO_MEAN % name for name in list(dict.fromkeys(names))[:MAX_NAMED]]


def _perturb(learner: Learner, number: int) -> None:
    """Makes model number 1 and 2 by adding and subtracting the same noise, so that their predictions tend to be opposite."""
    generator = torch.Generator().manual_seed(0)
    for value in learner.parameters() if number else ():
        scale = 1 / math.sqrt(value[0].numel() or 1) if value.ndim > 1 and len(value) else 0.5
        value.data.add_(torch.randn(value.shape, generator=generator, device="cpu").to(value.device, value.dtype), alpha=scale * (-1)**number)


def _no_means(learner: Learner, examples: Examples, batch: list[int]) -> list[str]:
    """The metrics of a batch that differ from the weighted mean over two unequal parts of it."""
    def measure(indices: list[int], seed: int) -> dict[str, Any]:
        data = examples.load(indices, 0, hook_seed=seed)
        torch.manual_seed(seed)
        return learner.measure(data, len(indices))

    # Weights of 16 bits round so coarsely that the comparison needs a wider tolerance.
    tolerance = 0.05 if devices.has_narrow_weights(learner.model) else 0.001
    cut = max(len(batch) // 3, min(len(batch) // 2, 2))
    whole, again = measure(batch, 0), measure(batch, 1)
    parts = [measure(part, 0) for part in (batch[:cut], batch[cut:])]

    def is_close(value: Optional[float], to: Mean) -> bool:
        return value is not None and math.isclose(value, to.mean, rel_tol=tolerance, abs_tol=1e-6)

    # A metric that differs between two seeds draws random numbers, and cannot be compared.
    comparable = [name for name, value in whole.items()
                  if isinstance(value, Mean) and value.denominator and math.isfinite(value.mean) and again[name].mean == value.mean]
    if learner.micro_batch == 1:  # measure may read only the first example, since it never gets another
        comparable = [name for name in comparable if name not in parts[0] or not is_close(parts[0][name].mean, whole[name])]
    return [name for name in comparable if not is_close(_combine([part[name] for part in parts if name in part]), whole[name])]


def _combine(parts: list[Mean]) -> Optional[float]:
    total = sum(part.denominator for part in parts)
    return sum(part.mean * part.denominator for part in parts if part.denominator) / total if total else None
