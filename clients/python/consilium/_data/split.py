"""A digest of a script's training examples, by which the node notices that two launches have split the data differently."""
import hashlib
from collections.abc import Mapping
from typing import Any

import numpy as np
import torch

from .._node import seeds
from .._node.arrays import array

# These bound the examples that are read. The digest of a Dataset that is read whole does not depend on its order.
_MIN_EXAMPLES, _MAX_EXAMPLES, _MAX_BYTES = 8, 10_000, 32 << 20


def digest(data: Any) -> str:
    """It depends on patients' values, and stays in the hospital's home. It is empty during an outage, which would look like another
    split."""
    found = hashlib.sha256(repr(sorted(map(int, data.indices)) if isinstance(data, torch.utils.data.Subset) else len(data)).encode())
    reader = _Reader(data)

    # Augmentation by generators of the Dataset's own would look like another split, too.
    first, again = ([reader.read(index) for index in range(min(len(data), _MIN_EXAMPLES))] for _ in range(2))
    if first and first == again:
        affordable = _MAX_BYTES // max(1, *map(len, first))
        count = min(len(data), _MAX_EXAMPLES, max(affordable, _MIN_EXAMPLES))
        found.update(b"".join(sorted(hashlib.sha256(reader.read(i * len(data) // count)).digest() for i in range(count))))
    return "" if reader.has_met_outage() else found.hexdigest()


class _Reader:
    """Reads examples, and tells a few damaged ones from a file server that is away."""

    def __init__(self, data: Any) -> None:
        self.data = data
        self.readable: list[int] = []
        self.unreadable: list[int] = []

    def read(self, index: int) -> bytes:
        seeds.seed(0)
        try:
            found = numbers(self.data[index])
        except Exception:  # the training reports examples that cannot be read
            self.unreadable.append(index)
            return b""
        self.readable.append(index)
        return found

    def has_met_outage(self) -> bool:
        """Reports whether most reads have failed, or an outage has begun or ended among them."""
        if len(self.unreadable) >= len(self.readable):
            return True
        if self.unreadable:
            for index in self.readable[0], self.unreadable[0], self.unreadable[-1]:
                self.read(index)
        return not set(self.readable).isdisjoint(self.unreadable)


def numbers(item: Any) -> bytes:
    """Texts are left out, since a file's path may contain the working folder."""
    if isinstance(item, (Mapping, list, tuple)):
        return b"".join(map(numbers, item.values() if isinstance(item, Mapping) else item))
    if not isinstance(item, (torch.Tensor, np.ndarray, np.number, int, float)):
        return b""

    values = array(item)
    return values.tobytes() if values.dtype.kind in "biuf" else b""
