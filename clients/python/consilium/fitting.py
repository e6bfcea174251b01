"""consilium.fit: trains a PyTorch model as if the hospitals' data were pooled.

In each round every hospital computes the gradient on its share of one batch. The secure sum of these, weighted by the hospitals'
examples, is an unbiased gradient of the pooled loss, however differently the patients are distributed. The nodes take a step of Adam.
"""
import math
from collections.abc import Iterator, Sequence
from typing import Any, Optional

import numpy as np
import torch
from torch.nn import functional

from . import pytorch, training
from .examples import Reader, Rows, Table

MIN_SHARE = 10  # examples of one hospital in a batch
TEST_FRACTION = 0.2  # of a Dataset that comes without a test set
EVALUATION_BATCH = 64


def fit(model: Any, data: Any = None, loss: Any = None, *, inputs: Any = None, outcome: Optional[str] = None, transform: Any = None,
        test_transform: Any = None, test: Any = None, norm: Optional[str] = None, own: Sequence[str] = ()) -> None:
    """Trains a model on the hospital's table, or on a Dataset.

    inputs and outcome name variables of the table. transform prepares an image; if it augments, give a test_transform too.
    data and test are Datasets instead, whose items are the model's arguments followed by the target.

    loss(output, target) returns the mean over a batch. The default is cross-entropy for classes, and squared error for a number.
    norm="group" replaces BatchNorm. own has patterns, such as "head.*", of tensors that each hospital trains for itself."""
    if (data is None) == (inputs is None) or (inputs is None) != (outcome is None):
        raise TypeError("consilium.fit takes inputs and outcome, which name variables of the table, or a Dataset")
    study = training.start()
    if not study.get("kinds"):
        raise SystemExit("consilium.fit needs hospital-node 0.3.0 or later")

    pytorch.replace_norm(model, norm)
    learner = Learner(model, loss, pytorch.kinds(model, own))
    if outcome is not None:
        learner.table = Table(study, training.cells(), [inputs] if isinstance(inputs, str) else list(inputs), outcome)
        reader, test_reader = Reader(model, transform), Reader(model, test_transform or transform)
        data, test = _divide_table(learner.table, study.get("test", ""), reader, test_reader)
    elif test is None:
        data, test = _divide_dataset(data)

    metrics, classes = learner.choose_metrics(data) if study.get("inspect") else (study["metrics"], study.get("confusion", 0))
    for task in training.rounds(pytorch.tensors(model).items(), metrics, learner.kinds, "auc" in metrics, "fit", classes, outcome or ""):
        joint = task.received()
        pytorch.assign(model, joint)
        if task.predict:
            learner.predict(task, test)
            continue

        values = learner.evaluate(test, metrics) if task.evaluate and len(test) else {}
        arrays = learner.train(data, joint, task.fit, study["parties"]) if task.train else {}
        if all(np.isfinite(arrays[name]).all() for name in arrays if name in joint):
            task.answer(list(arrays.values()), len(data), len(test), values)
        else:
            task.fail("the gradient is not finite: look for missing or extreme inputs, or lower the rate")


def _divide_table(table: Table, marks: str, reader: Reader, test_reader: Reader) -> tuple[Rows, Rows]:
    """The complete rows, as the node has marked them for training and for testing."""
    complete = [row for row in range(table.rows) if table.is_complete(row)]
    return (Rows(table, [row for row in complete if marks[row:row + 1] != "1"], reader),
            Rows(table, [row for row in complete if marks[row:row + 1] == "1"], test_reader))


def _divide_dataset(data: Any) -> tuple[Any, Any]:
    """The same division after every restart."""
    order, tested = np.random.RandomState(0).permutation(len(data)).tolist(), round(TEST_FRACTION * len(data))
    return torch.utils.data.Subset(data, order[tested:]), torch.utils.data.Subset(data, order[:tested])


class Learner:
    """A model with its loss, on a GPU if there is one."""

    def __init__(self, model: Any, loss: Any, kinds: dict[str, str]) -> None:
        if torch.cuda.is_available():
            model.cuda()
        self.model, self.loss, self.kinds = model, loss or _default_loss, kinds
        self.table: Optional[Table] = None
        self._own_optimiser: Any = None

    def forward(self, data: Any, indices: Any) -> tuple[Any, Any]:
        """The model's output for some examples, and their targets."""
        like = next(self.model.parameters())
        *arguments, target = torch.utils.data.dataloader.default_collate([data[int(i)] for i in indices])
        output = self.model(*(a.to(like.device, like.dtype if a.is_floating_point() else a.dtype) for a in arguments))
        return output, target.to(like.device, torch.float32 if target.is_floating_point() else torch.int64)

    def _batches(self, data: Any) -> Iterator[tuple[Any, Any]]:
        self.model.eval()
        for first in range(0, len(data), EVALUATION_BATCH):
            with torch.no_grad():
                batch = self.forward(data, range(first, min(first + EVALUATION_BATCH, len(data))))
            yield batch

    def choose_metrics(self, data: Any) -> tuple[list[str], int]:
        """The metrics that suit the outcome, and the classes of its confusion matrix, or 0. It refuses a model whose output does not
        fit the outcome."""
        if not len(data):
            raise SystemExit("there are no examples to learn from")
        output, target = next(self._batches(data))
        if not isinstance(output, torch.Tensor) or target.ndim != 1 or output.ndim > 2:
            return ["loss"], 0

        outputs = output[0].numel()
        if self.table:
            classes = len(self.table.classes)
            if outputs != max(classes, 1) and (classes, outputs) != (2, 1):
                hint = "If this table lacks some, name the study's dictionary with --dictionary"
                wanted = f"{classes} classes. {hint}" if classes else "one number"
                raise SystemExit(f"the model has {outputs} outputs, and the outcome has {wanted}")
        if target.is_floating_point():
            return ["loss", "absolute_error"] if self.table else ["loss"], 0
        if outputs <= 2:
            return ["loss", "accuracy", "auc"], 0
        return ["loss", "accuracy"], outputs if outputs <= training.MAX_CLASSES else 0

    def evaluate(self, data: Any, metrics: list[str]) -> dict[str, Any]:
        totals, scores, labels = dict.fromkeys(set(metrics) - {"auc"}, 0.0), [], []
        for output, target in self._batches(data):
            totals["loss"] += float(self.loss(output, target)) * len(target)
            if "accuracy" in totals:
                totals["accuracy"] += float((_probabilities(output).argmax(1) == target).sum())
                scores.append(_probabilities(output))
                labels.append(target)
            if "absolute_error" in totals and self.table:
                totals["absolute_error"] += float((output.reshape(-1) - target).abs().sum()) * self.table.scale()[1]

        means: dict[str, Any] = {name: total / len(data) for name, total in totals.items()}
        return {**means, "scores": torch.cat(scores), "labels": torch.cat(labels)} if scores else means

    def train(self, data: Any, joint: dict[str, np.ndarray], settings: dict[str, Any], parties: int) -> dict[str, np.ndarray]:
        """The hospital's answer to the joint model: that model less the gradient, or the model after its local steps."""
        if len(data) < MIN_SHARE:  # the node leaves this hospital out
            return pytorch.trained(self.model, joint)

        everybody = settings["examples"] or len(data) * parties
        share = min(max(round(settings["batch"] * len(data) / everybody), MIN_SHARE), len(data))
        sums_gradients = settings["local_steps"] == 1
        optimiser = self._optimiser_of_own(settings["rate"]) if sums_gradients else self._adam(("weight", "own"), settings["rate"])

        self.model.train()
        for _ in range(settings["local_steps"]):
            self.model.zero_grad(set_to_none=True)
            self.loss(*self.forward(data, np.random.choice(len(data), share, replace=False))).backward()
            if optimiser:
                optimiser.step()

        arrays = pytorch.trained(self.model, joint)
        for name, value in pytorch.tensors(self.model).items():
            if sums_gradients and self.kinds[name] == "weight" and value.grad is not None:
                arrays[name] = joint[name] - pytorch.array(value.grad.to_dense() if value.grad.is_sparse else value.grad)
        return arrays

    def _adam(self, kinds: Sequence[str], rate: float) -> Any:
        """An optimiser for the parameters of some kinds, or None without any."""
        chosen = {id(value): value for name, value in pytorch.tensors(self.model).items()
                  if self.kinds[name] in kinds and value.requires_grad}
        return torch.optim.Adam(list(chosen.values()), rate) if chosen else None

    def _optimiser_of_own(self, rate: float) -> Any:
        """The hospital's own parameters take no joint step, so their moments are kept here from round to round."""
        self._own_optimiser = self._own_optimiser or self._adam(("own",), rate)
        return self._own_optimiser

    def predict(self, task: training.Task, test: Any) -> None:
        """Answers with the probability of the second of two classes, those of all of more classes, or the number. A row that lacks an
        input gets NaN."""
        table = self.table
        if table is None:
            task.fail("a model that learnt from a Dataset does not predict for a table: use consilium.load")
            return

        rows = [row for row in range(table.rows) if table.has_inputs(row)]
        outputs = [output for output, _ in self._batches(Rows(table, rows, test.reader))]
        predictions = np.full((table.rows, max(len(table.classes), 1)), math.nan)
        if outputs and table.classes:
            predictions[rows] = pytorch.array(_probabilities(torch.cat(outputs)))
        elif outputs:
            middle, half = table.scale()
            predictions[rows] = middle + half * pytorch.array(torch.cat(outputs)).reshape(-1, 1)

        if len(table.classes) > 2:
            task.predictions(predictions, table.classes)
        else:
            task.predictions(predictions[:, -1])


def _probabilities(logits: Any) -> Any:
    """A row of probabilities for each example. A single logit is that of the second class."""
    logits = logits.float().reshape(len(logits), -1)
    return (torch.cat([torch.zeros_like(logits), logits], 1) if logits.shape[1] == 1 else logits).softmax(1)


def _default_loss(output: Any, target: Any) -> Any:
    output = output.float()
    if target.is_floating_point():
        return functional.mse_loss(output.reshape(target.shape), target)
    if output.numel() == target.numel():
        return functional.binary_cross_entropy_with_logits(output.reshape(target.shape), target.float())
    return functional.cross_entropy(output, target)
