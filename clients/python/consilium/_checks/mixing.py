"""Tells a model that mixes the patients of a batch from a loss that does."""
import torch

from .._fit.learner import Learner
from .._model.calls import Call, recording
from .._node import findings

MIXES_EXAMPLES = findings.differs(
    "The model's output for one patient depends on the other patients in the batch, so predictions change with the order "
    "of the rows, and the training will differ from the pooled one. Pass batch_first=True to an LSTM, GRU, Transformer "
    "or attention layer, and look for a mean, a softmax or a reshape across dimension 0.")
MAX_EXAMPLES = 7


def mixes_examples(learner: Learner, indices: list[int], precision: float) -> bool:
    """Whether some examples' outputs change by more than the relative precision when the other examples are replaced."""
    # The batch's dimension is recognised by its size, which another dimension can share for only one of two sizes.
    size = min(len(indices), MAX_EXAMPLES)
    try:
        return size > 2 and all(_mixes_batch(learner, indices[:count], precision) for count in (size - 1, size))
    except Exception:  # the model does not accept such a batch
        return False


def _mixes_batch(learner: Learner, indices: list[int], precision: float) -> bool:
    batch = learner.learn.load(indices, 0)
    with recording(learner.model) as calls:
        learner.loss(batch, len(indices))

    # A recurrent layer passes values on in one direction only, so each half is kept once.
    first_half = torch.arange(len(indices)) < len(indices) // 2
    return any(_depends_on_others(call, kept, precision) for call in calls for kept in (first_half, ~first_half))


def _depends_on_others(call: Call, kept: torch.Tensor, precision: float) -> bool:
    size = len(kept)
    rows = torch.where(kept, torch.arange(size), kept.nonzero()[0])
    altered = call.replay(lambda x: x[rows] if x.shape[:1] == (size,) else x)

    for before, again, after in zip(call.replay(), call.replay(), altered):
        if before.shape[:1] != (size,) or before.shape == (size, size):  # a matrix of pairs belongs to a contrastive loss
            continue
        noise = (before - again).norm()  # of an output that is drawn at random
        if (before - after)[kept].norm() > precision * before[kept].norm() + 10 * noise:
            return True
    return False
