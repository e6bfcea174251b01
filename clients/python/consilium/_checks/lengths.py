"""Finds a Dataset whose length does not follow from its patients, or whose classes do not. The nodes weight each hospital by that length."""
import types
from collections.abc import Iterator
from typing import Any

import torch
from torch.utils.data import ConcatDataset, Subset

from .._data import generators
from .._data.table import Rows
from .._node import findings
from .._node.findings import Finding
from .indexing import Probe

FIXED_LENGTH = findings.differs(
    "rows", "The Dataset %s, so its length need not follow from its patients. Hospitals count by that length, and the training will "
    "differ from the pooled one. Let __len__ return a multiple of len(patients), and let the index choose the patient.")
BALANCES = findings.differs(
    "rows", "The Dataset %s draws or repeats examples by their class, or ignores its index. If it balances classes, each hospital does so "
    "by its own counts, unlike a pooled training. Let the index alone choose the example. To balance, write counts = "
    "consilium.counts(labels, classes), and WeightedRandomSampler((1 / counts)[labels], len(labels)), or "
    "CrossEntropyLoss(weight=torch.tensor(counts.mean() / counts)).")
DRAWS = findings.unverified("the Dataset draws all its examples alike", "it ignores its index. If it favours some, each hospital does so by "
                            "its own counts. Let the index choose the patient, which [privacy] also needs.")


def find_faults(data: Any) -> list[Finding]:
    """Findings for the program's author."""
    probes = list(_probes(data))
    for probe in probes:
        name, is_counted = _name(probe), _is_counted(probe.dataset)
        if probe.balances_classes():
            return [BALANCES % name]
        if not is_counted and probe.ignores_index():
            return [FIXED_LENGTH % f"{name} ignores its index"]
        if not is_counted and (period := probe.period()) and probe.length % period:
            return [FIXED_LENGTH % f"{name} repeats its examples up to a stated length"]
    return [DRAWS] * any(probe.ignores_index() for probe in probes)


def find_test_faults(data: Any) -> list[Finding]:
    """The test examples count once each, so their classes must not be balanced either."""
    return [BALANCES % _name(probe) for probe in _probes(data) if probe.balances_classes()][:1]


def periods(data: Any) -> list[tuple[str, int, int]]:
    """The class, the length and the number of examples of each Dataset that repeats these up to a stated length. Only another hospital
    can show that a multiple of their number is a fixed one."""
    return [(type(probe.dataset).__name__, probe.length, period) for probe in _probes(data)
            if not _is_counted(probe.dataset) and (period := probe.period())]


def _name(probe: Probe) -> str:
    return type(probe.dataset).__name__[:60]


def _probes(data: Any) -> Iterator[Probe]:
    """Of the data and the Datasets within them, if the program has written their __getitem__."""
    reached = [] if isinstance(data, Rows) else generators.reachable(data)
    indexed = [data, *(value.dataset for value in reached if issubclass(type(value), Subset)),
               *(part for value in reached if issubclass(type(value), ConcatDataset) for part in value.datasets)]
    for dataset in reached:
        is_dataset = issubclass(type(dataset), torch.utils.data.Dataset) or any(dataset is other for other in indexed)
        module = getattr(getattr(type(dataset), "__getitem__", None), "__module__", "torch.utils")
        if is_dataset and hasattr(type(dataset), "__len__") and not str(module).startswith("torch.utils"):
            try:
                yield Probe(dataset)
            except (TypeError, NotImplementedError):  # it has no length after all
                continue


def _is_counted(dataset: Any) -> bool:
    """Whether __len__ visibly counts something. It may mention len in a branch that is not taken, or return an attribute named size."""
    method = type(dataset).__len__
    if not isinstance(method, types.FunctionType):
        return True
    counted: list[int] = []

    def count(value: Any) -> int:
        counted.append(len(value))
        return counted[-1]

    types.FunctionType(method.__code__, {**method.__globals__, "len": count}, None, method.__defaults__, method.__closure__)(dataset)
    names = set(method.__code__.co_names)
    has_shape = any(name in names and not isinstance(getattr(dataset, name, None), int) for name in ("shape", "size", "cumulative_sizes"))
    return bool(counted or has_shape) and not names & {"min", "max"}
