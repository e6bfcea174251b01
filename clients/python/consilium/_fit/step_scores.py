"""The accuracy and the AUC of a step that returns only its loss, from what that step hands to PyTorch's cross-entropy."""
import contextlib, inspect
from collections.abc import Iterator
from typing import Any, NamedTuple

import torch
from torch.nn import functional

from . import compiled
from .short_form import as_classes, classification_metrics, softmax

_LOSSES = functional.cross_entropy, functional.nll_loss, functional.binary_cross_entropy, functional.binary_cross_entropy_with_logits


class _Scored(NamedTuple):
    logits: torch.Tensor  # a row for each label
    labels: torch.Tensor  # −1 for one that is ignored


@contextlib.contextmanager
def watching(examples: int) -> Iterator[dict[str, Any]]:
    """Yields the metrics of the block's batch, which are filled in afterwards. They stay empty unless just one cross-entropy has a label
    for each example, or for some of them."""
    metrics: dict[str, Any] = {}
    with compiled.suspended(), _CrossEntropies() as calls:
        yield metrics

    # A step on a GPU is repeated if its operands have to be moved.
    found = [scored for scored in calls.found if len(scored.labels) <= examples]
    if found and all(all(map(torch.equal, scored, found[0])) for scored in found[1:]):
        metrics.update(classification_metrics(softmax(found[0].logits), as_classes(found[0].labels)))


class _CrossEntropies(torch.overrides.TorchFunctionMode):
    def __init__(self) -> None:
        super().__init__()
        self.found: list[_Scored] = []

    def __torch_function__(self, function: Any, types: Any, args: Any = (), kwargs: Any = None) -> Any:
        result = function(*args, **(kwargs or {}))
        if any(function is loss for loss in _LOSSES):
            given = inspect.signature(function).bind(*args, **(kwargs or {})).arguments
            output, target = given["input"].detach().float(), given["target"].detach()
            if function is functional.binary_cross_entropy:
                output = output.logit(1e-7)

            # Several outcomes, or the pixels of a mask, have several labels in a row. A batch of one may have lost its axis.
            if output.ndim <= 2 and 0 < target.numel() == len(torch.atleast_1d(target)):
                labels = target.reshape(-1).masked_fill(target.reshape(-1) == given.get("ignore_index", -1), -1)
                self.found.append(_Scored(output.reshape(len(labels), -1), labels))
        return result
