"""The tensors of a model that never change. The node gets their values or, if they are too many for it, only their hash."""
import hashlib, json
from collections.abc import Iterable
from typing import Any

import numpy as np

from .model_tensors import array, stored_type

SAMPLE = 1024  # values of a hashed tensor that are compared in each round


class Frozen:
    """Remembers a tensor, to notice if the program changes it. Of a hashed one it copies only a sample."""

    def __init__(self, value: Any, hashed: bool) -> None:
        self.hashed = hashed
        # A hashed tensor is too large to copy, so value is the program's own, and only _compared remembers how it was.
        self.value = value if hashed else array(value).copy()
        self._compared = self._sample(value).copy() if hashed else self.value

    def equals(self, value: Any) -> bool:
        values = self._sample(value) if self.hashed else array(value)
        return np.array_equal(values, self._compared, equal_nan=values.dtype.kind == "f")

    def replace(self, values: np.ndarray) -> bool:
        """Takes the study's values, and reports whether they differ at the precision of a frame."""
        differs = not np.array_equal(values.astype("f4"), self.value.astype("f4"), equal_nan=True)
        if differs:
            self.value = self._compared = values.astype(self.value.dtype)
        return differs

    @staticmethod
    def _sample(value: Any) -> np.ndarray:
        flat = (value if hasattr(value, "reshape") else np.asarray(value)).reshape(-1)
        return array(flat[::max(len(flat) // SAMPLE, 1) | 1])  # an odd stride does not stay in one column of a usual layer


def digest(named: Iterable[tuple[str, Any]]) -> str:
    """The SHA-256 of tensors with their names, types and shapes. Only one at a time is brought into the host's memory."""
    hashed = hashlib.sha256()
    for name, value in named:
        values = array(value)
        hashed.update(json.dumps([name, stored_type(value), values.shape]).encode())
        hashed.update(np.ascontiguousarray(values, values.dtype.newbyteorder("<")).reshape(-1).view("u1").data)
    return hashed.hexdigest()
