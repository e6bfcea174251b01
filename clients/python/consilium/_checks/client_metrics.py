"""Checks that a client's metrics describe the model that it has received, since the results show them as those of the joint model.

The client plays a few rounds with invented models, none of which reaches the node. In PyTorch its gradients can be set to zero, which
must not change a metric. In any framework, a metric must differ between a trained model and useless ones.
"""
import contextlib, math, re, sys
from collections.abc import Generator, Iterator, Mapping
from typing import Any

import numpy as np

from .._node import findings, seeds
from .._node.arrays import array
from .._node.findings import Finding

IGNORES_MODEL = findings.warning(
    "The metric %s ignores the model that the client receives, or is measured after its local training, so it does not "
    "describe the joint model. Load the received model and measure it before training, or leave the metric out of --metrics.")
MAX_NAMED = 5

_LOSS = re.compile("loss|mse|mae|r2", re.IGNORECASE)  # any change of the weights changes these
_ACCURACY = re.compile("acc|auc", re.IGNORECASE)

Model = dict[str, np.ndarray]


class _Trial:
    """Takes the place of a Task, and keeps the answer."""
    evaluate = True

    def __init__(self, number: int, model: Model, train: bool) -> None:
        self.number, self.model, self.train = number, model, train
        self.metrics: dict[str, float] = {}

    def arrays(self) -> list[np.ndarray]:
        return [values.copy() for values in self.model.values()]

    def _completed(self, named: Mapping[str, Any]) -> list[Any]:
        return [named.get(name, values) for name, values in self.model.items()]

    def answer(self, arrays: Any, examples: float, tested: float, metrics: Mapping[str, Any], **_: Any) -> None:
        self.metrics = {name: math.nan if value is None else float(value) for name, value in metrics.items()}
        if self.train:
            self.model = _copy(dict(zip(self.model, arrays)))


def try_metrics(model: Mapping[str, Any], metrics: list[str], kinds: dict[str, str]) -> Generator[_Trial, None, list[Finding]]:
    """Yields tasks for the client, and returns findings for its author."""
    def play(number: int, received: Model, train: bool = False) -> Generator[_Trial, None, _Trial]:
        seeds.seed_from_entropy(0)
        task = _Trial(number, received, train)
        yield task
        return task

    # The rounds without gradients come first, while the client's optimiser has no momentum.
    untrained = _copy(model)
    with _zero_gradients():
        idle = yield from play(1, untrained)
        repeated = yield from play(2, untrained)
    learning = yield from play(3, untrained, train=True)

    # The trained model is compared with zero, with a faint opposite that any training overcomes, and with a strong opposite.
    scaled: list[dict[str, float]] = []
    with _zero_gradients():
        for number, factor in enumerate((1, 0, -0.01, -10), 4):
            scaled.append((yield from play(number, _scale(learning.model, factor, kinds))).metrics)

    def follows_training(name: str) -> bool:
        change, noise = (abs(task.metrics[name] - idle.metrics[name]) for task in (learning, repeated))
        return change > max(10 * noise, 0.01 * abs(idle.metrics[name]))

    # For a PyTorch module, follows_training is exact, so a mere insensitivity to weak models need not count.
    is_module = "weight" in kinds.values()
    found = [name for name in metrics if follows_training(name) or _is_flat(name, [values[name] for values in scaled], is_module)]
    return [IGNORES_MODEL % name for name in found[:MAX_NAMED]]


def _is_flat(name: str, values: list[float], needs_all: bool) -> bool:
    """Whether a metric is the same for the scaled models. Others than these two kinds, such as Dice, may rightly be."""
    trained = values[0]
    if _LOSS.search(name):
        return all(math.isclose(value, trained, rel_tol=1e-5) for value in values)

    beats_chance = 0.6 < trained <= 1 or trained > 60  # as a share, or in per cent
    compared = values if needs_all else values[:-1]
    return bool(_ACCURACY.search(name)) and beats_chance and all(math.isclose(value, trained, rel_tol=0.03) for value in compared)


def _copy(model: Mapping[str, Any]) -> Model:
    return {name: np.array(array(values)) for name, values in model.items()}


def _scale(model: Model, factor: float, kinds: dict[str, str]) -> Model:
    return {name: np.asarray(values * factor, values.dtype) if kinds.get(name, "weight") == "weight" and values.dtype.kind == "f" else values
            for name, values in model.items()}


@contextlib.contextmanager
def _zero_gradients() -> Iterator[None]:
    """Keeps a PyTorch client from learning. Many scripts for NVFlare train even when they are asked only to evaluate."""
    torch = sys.modules.get("torch")
    if torch is None:
        yield
        return

    backward = torch.Tensor.backward
    torch.Tensor.backward = lambda loss, *arguments, **options: backward(loss * 0, *arguments, **options)
    try:
        yield
    finally:
        torch.Tensor.backward = backward
