"""Checks, while a program is packed, that its model gives one patient one prediction."""
import contextlib
from collections.abc import Iterator

import torch

from .._model.calls import Call, recording
from .._node import findings
from .._node.findings import Finding

RANDOM_OUTPUT = findings.warning(
    "The model's output is random when it is evaluated, so one patient gets different predictions, and the metrics are noisy. "
    "Unless that is intended, pass training=self.training to functional.dropout, create each Dropout layer in __init__, "
    "and call model.eval() in an evaluate of your own.")


@contextlib.contextmanager
def noting_random_output(model: torch.nn.Module, faults: list[Finding]) -> Iterator[None]:
    """Adds a fault if the model is random in the way in which the block calls it. Noise that a step draws itself, as for a diffusion
    model, is none."""
    with recording(model) as calls:
        yield
    if RANDOM_OUTPUT not in faults and any(map(_is_random, calls)):
        faults.append(RANDOM_OUTPUT)


def _is_random(call: Call) -> bool:
    """Whether two passes with the same arguments differ by more than rounding."""
    try:
        return any((a - b).norm() > 0.01 * a.norm() for a, b in zip(call.replay(), call.replay()))
    except Exception:  # the call cannot be repeated outside the block
        return False
