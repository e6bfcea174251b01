"""The tensors of a model that never change. The node gets their values or, if they stay at the hospitals, only their hashes."""
import hashlib, json, math, zlib
from collections.abc import Iterable
from typing import Any, Optional

import numpy as np

from .arrays import array, stored_type

SAMPLE = 1024  # values of a tensor that are compared in each round


class Frozen:
    """Remembers a tensor, to notice if the program changes it.

    A body can be far larger than what trains, so most rounds compare only a sample. A tensor that is not hashed is also compared
    in full, at the 1st, 4th, 16th, … comparison, which finds a change to a few values. Any tensor is compared in full when
    PyTorch has counted a write to it."""

    def __init__(self, value: Any, hashed: bool) -> None:
        self.hashed = hashed
        # A hashed tensor is too large to copy, so value is the program's own, and only _sampled remembers how it was.
        self.value = value if hashed else array(value).copy()
        self._sampled = self._sample(value).copy()
        self._comparisons, self._next_full = 0, 1
        self._writes = _count_writes(value)
        self._checksum = _checksum(value) if hashed and self._writes is not None else None

    def equals(self, value: Any) -> bool:
        self._comparisons += 1
        if not self.hashed and self._comparisons == self._next_full:
            self._next_full *= 4
            return _equal(array(value), self.value)

        writes = _count_writes(value)
        if writes in (None, self._writes) or self._writes is None:
            return _equal(self._sample(value), self._sampled)
        is_equal = _checksum(value) == self._checksum if self.hashed else _equal(array(value), self.value)
        if is_equal:
            self._writes = writes
        return is_equal

    def replace(self, values: np.ndarray) -> bool:
        """Takes the study's values, and reports whether they differ at the precision of a frame."""
        differs = not np.array_equal(values.astype("f4"), self.value.astype("f4"), equal_nan=True)
        if differs:
            self.value = values.astype(self.value.dtype)
            self._sampled = self._sample(self.value).copy()
        return differs

    @staticmethod
    def _sample(value: Any) -> np.ndarray:
        values = value if hasattr(value, "reshape") else np.asarray(value)
        size = math.prod(values.shape)
        stride = max(size // SAMPLE, 1) | 1  # an odd stride does not stay in one column of a usual layer

        is_contiguous = values.is_contiguous() if hasattr(values, "is_contiguous") else getattr(values, "flags", {"C": True})["C"]
        if is_contiguous:
            return array(values.reshape(-1)[::stride])
        return array(values[np.unravel_index(np.arange(0, size, stride), values.shape)])  # reshape would copy all of it


def _count_writes(value: Any) -> Optional[int]:
    """PyTorch's count of the in-place operations on a tensor, which misses those through .data. None if there is no such count."""
    return None if not hasattr(value, "is_inference") or value.is_inference() else value._version


def _checksum(value: Any) -> int:
    return zlib.crc32(np.ascontiguousarray(array(value)).data)


def _equal(a: np.ndarray, b: np.ndarray) -> bool:
    """Treats NaN as equal to itself. That is several times slower, and so comes second."""
    return np.array_equal(a, b) or a.dtype.kind == "f" and np.array_equal(a, b, equal_nan=True)


def hashes(named: Iterable[tuple[str, Any]]) -> dict[str, str]:
    """A hash of 128 bits for each tensor."""
    return {name: digest([(name, value)])[:32] for name, value in named}


def digest(named: Iterable[tuple[str, Any]]) -> str:
    """The SHA-256 of tensors with their names, types and shapes. Only one at a time is brought into the host's memory."""
    hashed = hashlib.sha256()
    for name, value in named:
        values = array(value)
        hashed.update(json.dumps([name, stored_type(value), values.shape]).encode())
        hashed.update(np.ascontiguousarray(values, values.dtype.newbyteorder("<")).reshape(-1).view("u1").data)
    return hashed.hexdigest()
