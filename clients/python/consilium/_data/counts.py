"""consilium.counts: the sizes of the classes over all hospitals, for a script that has no table."""
from typing import Any

import numpy as np

from . import column_sums
from .._node.arrays import array
from .._node.notes import noted

_NAME = "consilium.counts"  # by which the node knows these columns from a scaler's


def counts(labels: Any, classes: int) -> np.ndarray:
    """How many examples of all hospitals are in each class, as an array of float32.

        counts = consilium.counts(train_set.targets, 3)
        criterion = nn.CrossEntropyLoss(weight=torch.tensor(counts.mean() / counts))

    labels has a number from 0 to classes − 1 for each of this hospital's examples. Negative labels and NaN are left out. An empty class
    counts as 1, so that you can divide by it.

    Call it before consilium.fit or run. The nodes sum the counts as they do a StandardScaler's figures: under the disclosure rules, or
    with noise. Until then it returns stand-ins, so the counts must not enter the model's state_dict, except within a loss."""
    values = np.asarray(array(labels))
    if values.dtype.kind not in "biuf" or values.shape[1:] not in ((), (1,)) or not values.ndim:
        raise SystemExit("consilium.counts needs one number for each example: number the classes from a fixed list, and call it once "
                         "for each of several outcomes")
    known = values.reshape(-1)[values.reshape(-1) >= 0]
    indicators = (known[:, None] == np.arange(classes)).astype(float)
    if classes < 1 or not indicators.any(1).all():
        raise SystemExit(f"consilium.counts has got a label that is no whole number below {classes}: pass the number of all classes, "
                         "also of those that this hospital lacks")

    columns = column_sums.announce(_NAME, indicators, [_NAME] * classes, (np.zeros(classes), np.ones(classes)))
    # For a scaler, the rules count the rows that differ from their hospital's majority. Here the rest of a column is other classes, which
    # are checked too, so the rules can count each class itself.
    for own, members in zip(noted.scaler_inputs[-1]["columns"], indicators.sum(0)):
        own["uncommon"] = int(members)

    if columns is None:
        # The stand-ins are the same at all hospitals. They are unequal, since equal class weights would hide a loss that is no mean.
        return np.linspace(397, 101, classes).round().astype(np.float32)
    return np.array([max(round(column["count"] * column["mean"]), 1) for column in columns], np.float32)
