"""Chooses trial examples with different targets, since a loss may be a mean for as long as a batch has no event."""
import contextlib, itertools
from collections.abc import Mapping
from typing import Any

import torch

from .._data.batches import Examples
from .._fit.learner import sample_order

MAX_READ, MAX_READ_VALUES = 1000, 2**25  # examples, and numbers in them, among which different targets are sought
SMALL_BATCH, SMALL_BATCHES = 8, 3  # a smaller batch has room for few targets, so several are tried


def varied_batches(examples: Examples, size: int) -> list[list[int]]:
    """Batches that have the rare targets as often as the common ones. Each is sorted by target, so that its parts differ."""
    targets = _read_targets(examples, size)
    groups: dict[float, list[int]] = {}
    for index, target in targets.items():
        groups.setdefault(target, []).append(index)

    in_turn = [index for turn in itertools.zip_longest(*groups.values()) for index in turn if index is not None]
    count = min(SMALL_BATCHES if size < SMALL_BATCH else 1, len(in_turn) // size)
    return [sorted(in_turn[i * size:(i + 1) * size], key=targets.__getitem__) for i in range(count)]


def _read_targets(examples: Examples, fewest: int) -> dict[int, float]:
    """A number that stands for the target, by example. The target is taken to be the tensor that varies, but has the fewest values."""
    rows: dict[int, list[float]] = {}
    values = 0
    for index in sample_order(len(examples), 0).tolist():
        if len(rows) >= fewest and (len(rows) >= MAX_READ or values > MAX_READ_VALUES):
            break
        with contextlib.suppress(Exception):  # a collate that drops unusable examples fails on such a one alone
            if (batch := examples.collated([index])) is not None:
                rows[index] = signatures(batch)  # among equals, the last one is the target
                values += count_values(batch)

    varying = [column for column in zip(*rows.values()) if len(set(column)) > 1]
    return dict(zip(rows, min(varying, key=lambda column: len(set(column)), default=[0.0] * len(rows))))


def can_be_joined(examples: Examples, indices: list[int]) -> bool:
    """Whether collate makes a batch of several examples. It does not for bags of unequal size, or if it takes only the first."""
    with contextlib.suppress(Exception):
        return count_values(examples.collated(indices)) > count_values(examples.collated(indices[:1]))
    return False


def count_values(batch: Any) -> int:
    return sum(part.numel() for part in _tensors(batch))


def signatures(batch: Any) -> list[float]:
    """A number for each tensor of a batch, from the last to the first."""
    return [_signature(part) for part in reversed(_tensors(batch))]


def _tensors(batch: Any) -> list[torch.Tensor]:
    parts = batch.values() if isinstance(batch, Mapping) else batch if isinstance(batch, (list, tuple)) else ()
    return [batch] if isinstance(batch, torch.Tensor) else [tensor for part in parts for tensor in _tensors(part)]


def _signature(part: torch.Tensor) -> float:
    """A weighted sum, which also tells one-hot rows apart. It is 0 for a tensor that has none, such as a sparse one."""
    with contextlib.suppress(RuntimeError):
        flat = part.detach().cpu().reshape(-1).double().nan_to_num(-1)
        return float(flat @ torch.linspace(1, 2, len(flat), dtype=flat.dtype, device=flat.device))
    return 0.0
