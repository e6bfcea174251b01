"""Finds out how a Dataset's index and its random numbers choose an example.

An augmentation may change a label too, as mixup or the prediction of a rotation does. So a label that follows the seed proves nothing by
itself, and each verdict also needs evidence that the index has no example of its own.
"""
import functools, hashlib, math
from collections.abc import Iterator, Mapping
from typing import Any, NamedTuple, Optional

import numpy as np
import torch

from .._data import generators, split
from .._node import seeds
from .._node.arrays import array

SEEDS = 24
SAMPLE = 12  # indices that are compared
MIN_PATIENTS = 10  # an index that chooses among fewer things chooses no patient, since no hospital trains on so few


class Reading(NamedTuple):
    """An example, as far as it can be compared."""
    digest: bytes
    labels: tuple[bytes, ...]  # the fields that may be a class: a whole number, or a row of zeros and ones
    cycles: tuple[int, ...]  # for each % that the index went through, the distance of two indices with the same remainder


class Probe:
    """Reads a Dataset with the same random numbers for every index."""

    def __init__(self, dataset: Any) -> None:
        self.dataset, self.length = dataset, len(dataset)
        self._generators = generators.find(dataset)
        self._first = range(min(self.length, SAMPLE))
        self._spread = sorted({*self._first[:2], *(i * (self.length - 1) // SAMPLE for i in range(SAMPLE + 1))})
        self.read = functools.cache(self._read)

    def _read(self, index: int, seed: int = 0) -> Optional[Reading]:
        cycles: list[int] = []
        for given in _Index(index, 1, cycles), index:  # a Dataset may insist on the type
            seeds.seed(seed)
            for generator in self._generators:
                generators.seed(generator, seed)
            try:
                item = self.dataset[given]
                return Reading(hashlib.sha256(split.numbers(item)).digest(), tuple(_labels(item)), tuple(cycles))
            except Exception:  # the training reports examples that cannot be read
                cycles.clear()
        return None

    def ignores_index(self) -> bool:
        """Whether the seed decides on an example, and the index does not: always, or with some probability."""
        seeds_of_examples = self._by_seed().values()
        if len(seeds_of_examples) < 2:
            return False
        alike = [seed for seed in seeds_of_examples if self._is_alike(seed)]

        # A crop may be blank for all patients, but then the index has still been used, and one beyond the end fails or wraps around.
        unused = [seed for seed in alike if (far := self._read_beyond_end(seed)) == self.read(0, seed) and not far.cycles]
        return len(alike) == len(seeds_of_examples) or len(unused) > 1

    def period(self) -> int:
        """The n of a Dataset that reads example index % n, or 0."""
        first, second = self.read(0, 0), self.read(1, 0)
        if not first or not first.cycles or first == second:
            return 0
        return period if 1 < (period := first.cycles[0]) and self._repeats(0, 0, period) and self._repeats(1, 0, period) else 0

    def balances_classes(self) -> bool:
        """Whether the share of a class follows from the Dataset's code, and not from the examples that it has."""
        return self.length > 1 and (self._draws_labelled_example() or self._cycles_within_classes() or self._chooses_class_first())

    def _by_seed(self) -> dict[Reading, int]:
        """The different examples at the first index, each with a seed that gives it."""
        return {reading: seed for seed in reversed(range(SEEDS)) if (reading := self.read(0, seed))}

    def _read_beyond_end(self, seed: int) -> Any:
        return self.read(2 * self.length + 1, seed)

    def _is_alike(self, seed: int) -> bool:
        """Whether all indices give one example."""
        first = self.read(0, seed)
        return self.length > 1 and first is not None and all(self.read(index, seed) == first for index in self._spread)

    def _repeats(self, index: int, seed: int, cycle: int) -> bool:
        return 0 < cycle < self.length - index and self.read(index + cycle, seed) == self.read(index, seed)

    def _draws_labelled_example(self) -> bool:
        """As by random.choice(random.choice(members)), which cannot be told from a draw among all examples."""
        readings = (self.read(index, seed) for index in self._spread for seed in range(SEEDS))
        return self.ignores_index() and len({reading.labels for reading in readings if reading}) > 1

    def _cycles_within_classes(self) -> bool:
        """As by members[label][index % len(members[label])], whether the label is drawn or follows the index."""
        if not any(reading.cycles for reading in (*self._by_seed(), self.read(1, 0)) if reading):
            return False
        places = [*((index, 0) for index in (*self._first, *self._spread)), *((0, seed) for seed in self._by_seed().values())]
        readings = {place: reading for place in places if (reading := self.read(*place))}

        pairs = {(reading.cycles, reading.labels) for reading in readings.values()}
        has_cycle_by_class = 1 < len({cycles for cycles, _ in pairs}) and any(
            len({(cycles, labels[field]) for cycles, labels in pairs}) == len({labels[field] for _, labels in pairs}) <= len(readings) / 2
            for field in range(min(len(labels) for _, labels in pairs)))
        has_drawn_cycle = len({reading.cycles for reading in self._by_seed()}) > 1  # the class need not be among the example's fields
        return (has_cycle_by_class or has_drawn_cycle) and any(
            self._repeats(*place, math.lcm(*reading.cycles)) for place, reading in readings.items() if reading.cycles)

    def _chooses_class_first(self) -> bool:
        """Whether the index chooses only the class, or the seed alone does, in a Dataset whose index is no position in its data."""
        drawn = self._by_seed()
        if len(drawn) < 2 or not self._read_beyond_end(0):
            return False

        def examples(seed: int) -> set[Reading]:
            return {reading for index in (*self._first, *self._spread) if (reading := self.read(index, seed))}

        seeds_of_classes = {reading.labels: seed for reading, seed in drawn.items()}.values()
        cycles = next(iter(drawn)).cycles
        if len(seeds_of_classes) == 1:  # then the member of the class is drawn
            classes, members = {reading.labels for reading in examples(0)}, {reading.digest for reading in examples(0)}
            return 1 < len(classes) == len(members) and max((len(classes), *cycles)) < MIN_PATIENTS

        # A Dataset may go through all its patients several times, and draw a label for each, such as a rotation.
        if cycles and cycles[0] * len(seeds_of_classes) != self.length:
            return False
        return all(len({reading.labels for reading in examples(seed)}) == 1 for seed in seeds_of_classes)


class _Index(int):
    """An index that notes its cycles. It grows by 1 in stride indices of the Dataset."""
    _stride: int
    _cycles: list[int]

    def __new__(cls, value: int, stride: int, cycles: list[int]) -> "_Index":
        index = super().__new__(cls, value)
        index._stride, index._cycles = stride, cycles
        return index

    def _derive(self, value: Any, divisor: Any = 1) -> Any:
        return _Index(value, self._stride * int(divisor), self._cycles) if type(value) is int else value

    def __add__(self, other: Any) -> Any:
        return self._derive(int(self) + other)

    def __sub__(self, other: Any) -> Any:
        return self._derive(int(self) - other)

    def __floordiv__(self, divisor: Any) -> Any:
        return self._derive(int(self) // divisor, divisor)

    def __mod__(self, divisor: Any) -> Any:
        self._cycles.append(self._stride * int(divisor))
        return int(self) % divisor

    def __divmod__(self, divisor: Any) -> Any:
        return self // divisor, self % divisor


def _labels(item: Any) -> Iterator[bytes]:
    if isinstance(item, (Mapping, list, tuple)):
        for part in item.values() if isinstance(item, Mapping) else item:
            yield from _labels(part)
    elif isinstance(item, (torch.Tensor, np.ndarray, np.number, np.bool_, int, float)) and (values := array(item)).dtype.kind in "biuf":
        is_label = (values == values.round()).all() if values.size == 1 else values.ndim == 1 and np.isin(values, (0, 1)).all()
        yield values.astype(float).tobytes() if is_label else b""
