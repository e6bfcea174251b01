"""Checks, while a program is packed, that its loss suits the model's last layer and the outcome that it gets."""
import math
from typing import Any, Optional

import torch

from .._data.table import Table
from .._fit import own_step
from .._fit.learner import Learner, Mean, skip_reshaping
from .._fit.short_form import Supervised
from .._node import findings
from .._node.findings import Finding
from .weights import nodes_of

TAKES_LOGITS = findings.warning(
    "The model's output passes through %s, but its loss expects logits, so the predicted probabilities will be wrong. Remove "
    "that activation.")
TAKES_LOGARITHMS = findings.warning(
    "The negative log-likelihood loss expects log-probabilities, but gets %s. End the model in LogSoftmax, or give logits "
    "to CrossEntropyLoss.")
SCALED_OUTCOME = findings.warning(
    "The loss gets a scaled outcome, which can be negative, and it changes if output and target are shifted together. If it "
    "needs the outcome in its own unit, use the general form of consilium.fit, with a Dataset of consilium.patients().")

# By the autograd node of a loss: the fault, and the preceding nodes that cause it.
_ACTIVATIONS = {"Sigmoid": "a sigmoid", "Softmax": "a softmax"}
_MISMATCHES = {
    "BinaryCrossEntropyWithLogits": (TAKES_LOGITS, {**_ACTIVATIONS, "Relu": "a ReLU", "LogSoftmax": "a log-softmax"}),
    "LogSoftmax": (TAKES_LOGITS, _ACTIVATIONS),
    "NllLoss": (TAKES_LOGARITHMS, {"Sigmoid": "probabilities", "Softmax": "probabilities", "Addmm": "logits"}),
    "NllLoss2D": (TAKES_LOGARITHMS, {"Sigmoid": "probabilities", "Softmax": "probabilities", "Convolution": "logits"}),
}


def find_faults(learner: Learner, supervised: Optional[Supervised], table: Optional[Table], batch: Any, examples: int) -> list[Finding]:
    """Findings for the program's author. supervised is None unless the step is that of the short form."""
    try:
        learner.train_mode()
        if mismatch := _find_mismatch(learner.loss(batch, examples).mean) or _find_hidden_mismatch(supervised):
            return [mismatch]
        has_own_loss = supervised and (supervised.loss or supervised.own_step)
        if has_own_loss and supervised and table and table.scales_outcome() and _depends_on_origin(learner, supervised, batch):
            return [SCALED_OUTCOME]
    except Exception:  # the other checks report a step that fails, and a loss need not take invented outputs
        pass
    return []


def _find_mismatch(loss: torch.Tensor) -> Optional[Finding]:
    """Reads from autograd what each cross-entropy within a loss is applied to."""
    def name_of(node: Any) -> str:
        return type(node).__name__.partition("Backward")[0]

    for node in nodes_of(loss):
        if name_of(node) in _MISMATCHES:
            fault, causes = _MISMATCHES[name_of(node)]
            if cause := causes.get(name_of(skip_reshaping(node.next_functions[0][0]))):
                return fault % cause
    return None


def _find_hidden_mismatch(supervised: Optional[Supervised]) -> Optional[Finding]:
    """Where torch.compile or TorchScript hides the last layer from autograd, output.py has recognised its probabilities."""
    takes_logits = (torch.nn.BCEWithLogitsLoss, torch.nn.CrossEntropyLoss)
    if supervised and supervised.is_probability.get(True) and type(supervised.loss) in takes_logits:
        return TAKES_LOGITS % "a sigmoid or a softmax"
    return None


def _depends_on_origin(learner: Learner, supervised: Supervised, batch: Any) -> bool:
    """Whether the loss changes if outputs and targets are shifted together. Of several outputs, such as a mean and a variance, shifting
    one may be enough. The values are invented, so that the answer is the same at every hospital."""
    with torch.no_grad():
        like = supervised.forward(learner.model, batch)[0]
    width = like.numel() // len(batch[-1])
    targets = torch.tensor([-0.6, -0.1, 0.3, 0.8], device=like.device)
    outputs = torch.tensor([0.2, 0.4, 0.9, 0.1], device=like.device)[:, None].repeat(1, width)

    def loss_of(output: torch.Tensor, target: torch.Tensor) -> Any:
        if supervised.own_step:
            return own_step.loss_at(supervised.own_step, learner.model, batch, output, target)
        return supervised.loss_of(learner.model, output, target)

    def loss_at(shift: float, columns: Any) -> float:
        shifted = outputs.clone()
        shifted[:, columns] += shift
        with torch.no_grad():
            return float(Mean.of(loss_of(shifted.reshape(-1, *like.shape[1:]), targets + shift), 4).mean)

    unshifted = loss_at(0, 0)
    if math.isfinite(unshifted) and loss_at(0, 0) != unshifted:  # it draws random numbers
        return False
    return not any(math.isclose(loss_at(0.7, columns), unshifted, rel_tol=1e-3, abs_tol=1e-6) for columns in (slice(None), *range(width)))
