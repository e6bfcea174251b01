"""The rounds of a client for Flower or NVFlare."""
import functools, os, re, sys
from collections.abc import Iterator
from typing import Any

import numpy as np

from .._checks import client_metrics
from .._node import findings
from .._node.arrays import array
from .._node.findings import Finding
from .._node.rounds import rounds as node_rounds

GUESSED = findings.note(
    "a list of arrays does not say which are weights. Those at the positions %s look like the running statistics of a BatchNorm, so "
    "they are averaged without the joint optimiser's momentum.")
MAX_LISTED = 8


def rounds(model: dict[str, Any], metrics: list[str], kinds: dict[str, str]) -> Iterator[Any]:
    """consilium.rounds for a client. kinds is empty unless the model is a PyTorch module."""
    faults: list[Finding] = []
    if not kinds:
        kinds = dict.fromkeys(statistics(model), "statistic")
        if kinds and "0" in model:
            faults.append(GUESSED % (", ".join(list(kinds)[:MAX_LISTED]) + " and others" * (len(kinds) > MAX_LISTED)))

    if os.environ.get("CONSILIUM_TRY_METRICS"):  # the node starts such a trial only for its findings
        faults += yield from client_metrics.try_metrics(model, metrics, kinds)
    yield from node_rounds(model.items(), metrics, kinds, tries_metrics=bool(metrics), **findings.describe(faults))


def statistics(model: dict[str, Any]) -> list[str]:
    """The running means and variances among plain arrays. Momentum would carry a variance below zero."""
    names = list(model)
    if names != [str(i) for i in range(len(names))]:
        return [name for name in names if re.search(r"moving_(mean|variance)\b|\bbatch_stats\b", name)]

    arrays = [array(values) for values in model.values()]
    found: list[str] = []
    for i in range(1, len(arrays)):
        if _is_variance(arrays, i) and names[i - 1] not in found:
            found += names[i - 1:i + 1]
    return found


def _is_variance(arrays: list[np.ndarray], i: int) -> bool:
    """Keras and PyTorch list a BatchNorm as vectors of one length: its scale and shift if it has them, its mean and its variance."""
    def is_alike(offset: int) -> bool:
        return 0 <= i + offset < len(arrays) and arrays[i + offset].shape == arrays[i].shape

    def is_positive(offset: int) -> bool:
        return is_alike(offset) and bool((arrays[i + offset] >= 0).all() and arrays[i + offset].any())

    if arrays[i].ndim != 1 or not (is_positive(0) and is_alike(-1)):
        return False
    if i + 1 < len(arrays) and arrays[i + 1].shape == () and arrays[i + 1].dtype.kind == "i":  # PyTorch's count of batches
        return True
    # Before another such vector, it is more likely a scale that precedes its shift, unless it is itself the third after a scale.
    return is_alike(-2) and (not is_alike(1) or is_positive(-3))


@functools.cache
def log_dropped(what: str) -> None:
    print(f"consilium: {what} are dropped. The learning curves show only the evaluation metrics that --metrics names.", file=sys.stderr)
