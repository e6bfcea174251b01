"""Checks, while a program is packed, that its inputs do not contain the target."""
from typing import Any

import torch

from .._fit.constant import MIN_UNCOMMON
from .._node import findings
from .._node.findings import Finding

COPIES_TARGET = findings.warning(
    "One of the model's inputs equals the target, up to its scale, in all examples that were tried. If it is the outcome, the "
    "model can simply copy it, and its metrics mean nothing. Remove it from the inputs.")


def find_faults(batch: Any) -> list[Finding]:
    """Findings for the program's author. The batch is that of the short form: the model's arguments, and then the target."""
    if not isinstance(batch, (list, tuple)) or not all(isinstance(part, torch.Tensor) and part.ndim for part in batch):
        return []
    *arguments, target = batch
    tabular = [x.cpu().double().reshape(len(x), -1) for x in arguments if x.ndim <= 2 and x.numel() and len(x) == len(target)]
    if not tabular or target.numel() != len(target):
        return []

    # A target that hardly varies agrees with some input by chance. A single input is there on purpose.
    inputs, target = torch.cat(tabular, 1), target.cpu().double().reshape(-1, 1)
    if len(target) - target.unique(return_counts=True)[1].max() < MIN_UNCOMMON or inputs.shape[1] < 2:
        return []

    correlations = torch.cosine_similarity(inputs - inputs.mean(0), target - target.mean(), dim=0)
    return [COPIES_TARGET] if (correlations.abs() > 1 - 1e-6).any() else []
