"""Finds a sampler whose weights follow from the hospital's own counts. Each hospital would then balance its classes by itself."""
import contextlib

import numpy as np

from .._data.batches import Examples
from .._node import findings
from . import targets

MAX_LEVELS = 100  # distinct weights; more are not those of classes
READ = 8  # examples of each weight
OWN_COUNTS = findings.differs(
    "rows", "The sampler's weights are the inverses of this hospital's own counts, so the training will differ from the pooled one. "
    "Take the counts of all hospitals from consilium.counts(labels, classes).")


def find_faults(examples: Examples) -> list[findings.Finding]:
    """Recognises weights of 1 / count, with which each class weighs exactly 1. Other formulas need a second hospital to show."""
    groups = _by_weight(examples)
    is_inverse = len(groups) > 1 and all(abs(weight * len(group) - 1) < 1e-5 for weight, group in groups.items())
    return [OWN_COUNTS] if is_inverse else []


def by_class(examples: Examples) -> dict[str, float]:
    """The weight of each class that this hospital has. Hospitals can be compared by these even if they lack some classes.

    Any field of an example is taken for a class if its values recur, and each has one weight. So weights that depend on anything else,
    such as the age, give nothing to compare."""
    rows = []
    for weight, group in _by_weight(examples).items():
        for index in np.random.default_rng(0).permutation(group)[:READ].tolist():
            with contextlib.suppress(Exception):  # the training reports examples that cannot be read
                if signatures := targets.signatures(examples.collated([index])):
                    rows.append([(signature, weight) for signature in signatures])

    found: dict[str, float] = {}
    for field, column in enumerate(zip(*rows)):
        pairs: set[tuple[float, float]] = set(column)
        if len(dict(pairs)) == len(pairs) <= min(len(rows) / 2, MAX_LEVELS):
            found |= {f"{field} {value:.9g}": weight for value, weight in sorted(pairs)}
    return found


def _by_weight(examples: Examples) -> dict[float, np.ndarray]:
    """The examples that can be drawn, by their weight in the precision of float32."""
    weights = examples.sampler.weights.astype(np.float32) if examples.sampler else np.zeros(0)
    levels = np.unique(weights[weights > 0]).tolist()
    return {level: np.flatnonzero(weights == level) for level in levels} if len(levels) <= MAX_LEVELS else {}
