"""class_auc=True of consilium.fit: each class against the rest is a binary outcome, and gets that outcome's joint AUC.

Such a program has no confusion matrix. The highest group of a class's scores can be just the examples that are predicted as that class,
and from that total of a column a suppressed cell would follow."""
from typing import Any

import torch

from .short_form import Supervised

MAX_CLASSES = 10  # each takes three rounds of every evaluation


def measure(supervised: Supervised, model: torch.nn.Module, batch: Any) -> dict[str, Any]:
    """The metrics of the short form, with a column of labels for each class. Two classes have one AUC, as they do anyway."""
    found = supervised.measure(model, batch)
    classes = found["scores"].shape[1] if "scores" in found else 0
    if not 2 <= classes <= MAX_CLASSES:
        raise SystemExit(f"class_auc=True needs an outcome of 2 to {MAX_CLASSES} classes, with one label for each example: leave it out")

    if classes > 2:
        found["labels"] = torch.nn.functional.one_hot(found["labels"], classes)
    return found
