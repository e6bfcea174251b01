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
    """It depends on patients' values, and stays in the hospital's home."""
    found = hashlib.sha256(repr(sorted(map(int, data.indices)) if isinstance(data, torch.utils.data.Subset) else len(data)).encode())

    # Augmentation by generators of the Dataset's own would look like another split.
    first, again = ([_read(data, index) for index in range(min(len(data), _MIN_EXAMPLES))] for _ in range(2))
    if first and first == again:
        affordable = _MAX_BYTES // max(1, *map(len, first))
        count = min(len(data), _MAX_EXAMPLES, max(affordable, _MIN_EXAMPLES))
        found.update(b"".join(sorted(hashlib.sha256(_read(data, i * len(data) // count)).digest() for i in range(count))))
    return found.hexdigest()


def _read(data: Any, index: int) -> bytes:
    seeds.seed(0)
    try:
        return _numbers(data[index])
    except Exception:  # the training reports examples that cannot be read
        return b""


def _numbers(item: Any) -> bytes:
    """Texts are left out, since a file's path may contain the working folder."""
    if isinstance(item, (Mapping, list, tuple)):
        return b"".join(map(_numbers, item.values() if isinstance(item, Mapping) else item))
    if not isinstance(item, (torch.Tensor, np.ndarray, np.number, int, float)):
        return b""

    values = array(item)
    return values.tobytes() if values.dtype.kind in "biuf" else b""
