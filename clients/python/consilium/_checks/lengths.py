"""Finds a Dataset whose length does not follow from its patients. The nodes weight each hospital by that length."""
from collections.abc import Iterator
from typing import Any, Optional

import torch

from .._data import generators, split
from .._node import findings, seeds
from .._node.findings import Finding

SAMPLE = 12  # indices that are compared
FIXED_LENGTH = findings.differs(
    "rows", "The Dataset %s, so its length need not follow from its patients. Hospitals count by that length, and the training will "
    "differ from the pooled one. Let __len__ return a multiple of len(patients), and let the index choose the patient.")


def find_faults(data: Any) -> list[Finding]:
    """Findings for the program's author."""
    for dataset in _of_stated_length(data):
        name, period = type(dataset).__name__[:60], _period(dataset)
        if _ignores_index(dataset):
            return [FIXED_LENGTH % f"{name} ignores its index"]
        if period and len(dataset) % period:
            return [FIXED_LENGTH % f"{name} repeats its examples up to a stated length"]
    return []


def periods(data: Any) -> list[tuple[Any, int]]:
    """Each Dataset that repeats its examples, with their number. Only another hospital can show that a multiple of it is a fixed one."""
    return [(dataset, period) for dataset in _of_stated_length(data) if (period := _period(dataset))]


def _of_stated_length(data: Any) -> Iterator[Any]:
    """The data and the Datasets within them, apart from those whose __len__ visibly counts something."""
    for dataset in generators.reachable(data):
        code = getattr(getattr(type(dataset), "__len__", None), "__code__", None)
        if code and (dataset is data or issubclass(type(dataset), torch.utils.data.Dataset)):
            names = set(code.co_names)
            if not names & {"len", "shape", "size", "cumulative_sizes"} or names & {"min", "max"}:
                yield dataset


def _read(dataset: Any, index: int, seed: int = 0) -> Optional[bytes]:
    """An example's numbers, drawn with the same random numbers for every index."""
    seeds.seed(seed)
    for generator in generators.find(dataset):
        generators.seed(generator, seed)
    try:
        return split.numbers(dataset[index])
    except Exception:  # the training reports examples that cannot be read
        return None


def _ignores_index(dataset: Any) -> bool:
    """Whether the seed decides on an example, and the index does not."""
    if (first := _read(dataset, 0)) is None:
        return False
    spread = (i * (len(dataset) - 1) // SAMPLE for i in range(1, SAMPLE + 1))
    return (len(dataset) > 1 and all(_read(dataset, index) == first for index in spread)
            and any(_read(dataset, 0, seed) != first for seed in range(1, SAMPLE)))


def _period(dataset: Any) -> int:
    """The n of a Dataset that reads example index % n, or 0."""
    divisors: list[int] = []

    class Index(int):
        def __mod__(self, divisor: int) -> int:
            divisors.append(divisor)
            return int(self) % divisor

    first = _read(dataset, Index(0))
    if first is None or not divisors or not 1 < (period := int(divisors[0])) < len(dataset) - 1:
        return 0
    second = _read(dataset, 1)
    return period if first != second and (_read(dataset, period), _read(dataset, period + 1)) == (first, second) else 0
