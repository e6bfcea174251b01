"""Tells a model that mixes the patients of a batch from a loss that does."""
import contextlib
from collections.abc import Callable
from typing import Optional

import torch

from .._fit.learner import Learner
from .._model import state
from .._model.calls import Call, recording
from .._node import findings
from . import rounding

MIXES_EXAMPLES = findings.differs(
    "batch", "The model's output for one patient depends on the other patients in the batch, so predictions change with the order "
    "of the rows, and the training will differ from the pooled one. Pass batch_first=True to an LSTM, GRU, Transformer "
    "or attention layer, and look for a mean, a softmax or a reshape across dimension 0.")
MAX_EXAMPLES = 7


def mixes_examples(learner: Learner, indices: list[int], precision: float, keeps_buffers: bool) -> bool:
    """Whether some examples' outputs change by more than the relative precision when the other examples are replaced. With
    keeps_buffers, every pass starts from the same buffers."""
    # The batch's dimension is recognised by its size, which another dimension can share for only one of two sizes.
    size = min(len(indices), MAX_EXAMPLES)

    def mixes() -> bool:
        return all(_mixes_batch(learner, indices[:count], precision, keeps_buffers) for count in (size - 1, size))

    try:
        return size > 2 and mixes() and rounding.in_float64(learner.model, mixes) is not False
    except Exception:  # the model does not accept such a batch
        return False


def _mixes_batch(learner: Learner, indices: list[int], precision: float, keeps_buffers: bool) -> bool:
    batch = learner.learn.load(indices, 0)
    with recording(learner.model) as calls:
        learner.loss(batch, len(indices))

    # A recurrent layer passes values on in one direction only, so each half is kept once.
    first_half = torch.arange(len(indices), device="cpu") < len(indices) // 2
    restored = learner.model if keeps_buffers else None
    return any(_depends_on_others(call, kept, precision, restored) for call in calls for kept in (first_half, ~first_half))


def _depends_on_others(call: Call, kept: torch.Tensor, precision: float, restored: Optional[torch.nn.Module]) -> bool:
    def replay(alter: Callable[[torch.Tensor], torch.Tensor] = lambda x: x) -> list[torch.Tensor]:
        with contextlib.nullcontext() if restored is None else state.unchanged(restored):
            return call.replay(alter)

    size = len(kept)
    rows = torch.where(kept, torch.arange(size, device="cpu"), kept.nonzero()[0])
    altered = replay(lambda x: x[rows] if x.shape[:1] == (size,) else x)

    for before, again, after in zip(replay(), replay(), altered):
        if before.shape[:1] != (size,) or before.shape == (size, size):  # a matrix of pairs belongs to a contrastive loss
            continue
        noise = (before - again).norm()  # of an output that is drawn at random
        if (before - after)[kept].norm() > precision * before[kept].norm() + 10 * noise:
            return True
    return False
