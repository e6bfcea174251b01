"""A round: the joint model comes in, and this hospital's answer goes out."""
import functools, math, sys
from collections.abc import Mapping, Sequence
from typing import Any, NamedTuple, Optional

import numpy as np

from . import channel, frozen
from .arrays import array

MAX_CLASSES = 32  # of a confusion matrix


class Tensor(NamedTuple):
    name: str
    dtype: str  # F32 or I64; "" for a fixed one that the node knows only by a hash
    shape: list[int]
    kind: str  # weight, statistic, fixed or own; "" leaves it to the node
    fixed: Optional[frozen.Frozen]  # if its values never change


class FrozenChanged(ValueError):
    def __init__(self, name: str) -> None:
        super().__init__(f"{name} was frozen when the program began, and has changed: let it require a gradient from the beginning, or "
                         "name it in run(averaged=[…])")
        self.name = name


def _frame_order(tensors: list[Tensor]) -> list[int]:
    """The indices of the tensors that travel in a round: the shared ones, then the hospital's own."""
    return sorted((i for i, t in enumerate(tensors) if t.kind != "fixed"), key=lambda i: tensors[i].kind == "own")


def shape_of(value: Any) -> list[int]:
    return list(value.shape if hasattr(value, "shape") else np.shape(value))


def floats(values: Any) -> np.ndarray:
    return np.ascontiguousarray(array(values), "<f4").reshape(-1)


def _unpack(tensors: list[Tensor], body: Any, copy: bool = True) -> dict[str, np.ndarray]:
    """The tensors with which a frame's body begins."""
    # A frame carries every tensor as float32, so integers are rounded back.
    flat, found, at = np.frombuffer(body, "<f4"), {}, 0
    for t in tensors:
        size = math.prod(t.shape)
        values = flat[at:at + size].reshape(t.shape)
        found[t.name] = np.rint(values).astype("i8") if t.dtype != "F32" else values.copy() if copy else values
        at += size
    return found


class Task:
    """A round: the joint model comes in, this hospital's answer goes out."""

    def __init__(self, head: dict[str, Any], body: bytes, tensors: list[Tensor], scored: bool = False, classes: int = 0) -> None:
        self.number, self.train, self.evaluate = head["round"], head["train"], head["evaluate"]
        self.predict = head.get("predict", False)  # for each row of the table: answer with predictions
        self.is_result = head.get("result", False)  # the study has ended with this model, and consilium.fit returns
        self.history = head.get("history")  # with the result: the joint metrics by epoch
        self.fingerprints = head.get("fingerprints", 0)  # of at most so many examples, for the checks of consilium.fit
        self.test_fingerprints = head.get("test_fingerprints", False)  # of the test examples, too
        self.joint = head["joint"]  # the latest joint metrics
        self.seed = head["seed"]  # this hospital's own for the round, below 2**31
        self.entropy = int(head["entropy"], 16) if "entropy" in head else self.seed  # the same with 256 bits
        self.fit: Any = head.get("fit")  # the study's settings for consilium.fit
        self.constant: Any = head.get("constant")  # asks consilium.fit for a figure of the constant prediction
        self.mean_output: Any = head.get("mean_output")  # likewise
        self.private: Any = head.get("private")  # with differential privacy: the sample, the clipping norm and the joint metrics
        self._tensors, self._body, self._scored, self._classes = tensors, body, scored, classes
        self._replaced = self._replace_fixed() if head.get("fixed") else {}

        # The joint averages of consilium.fit's BatchNorm layers follow the tensors. They go back with the answer, changed or not.
        count, offset = head.get("norms", 0), 4 * sum(math.prod(t.shape) for t in tensors if t.kind != "fixed")
        self.norms = np.frombuffer(body, "<f4", count, offset).copy() if count else np.zeros(0, "<f4")

    def _replace_fixed(self) -> dict[str, np.ndarray]:
        """Takes the study's fixed tensors from the end of the frame, and returns those that the program had made otherwise."""
        fixed = [t for t in self._tensors if t.fixed and not t.fixed.hashed]
        sent = _unpack(fixed, memoryview(self._body)[len(self._body) - 4 * sum(math.prod(t.shape) for t in fixed):])
        return {t.name: sent[t.name] for t in fixed if t.fixed and t.fixed.replace(sent[t.name])}

    def arrays(self) -> list[np.ndarray]:
        """The joint model: arrays in the order and with the shapes that rounds was given."""
        received = self.received()
        return [received[t.name] if not t.fixed else array(t.fixed.value) if t.fixed.hashed else t.fixed.value.copy()
                for t in self._tensors]

    def received(self, copy: bool = True) -> dict[str, np.ndarray]:
        """The joint model by name. It has fixed tensors only in the first task, and only those that the study has other values for.
        Without copy, the arrays are read-only views of the frame."""
        return {**_unpack([self._tensors[i] for i in _frame_order(self._tensors)], self._body, copy), **self._replaced}

    def _completed(self, named: Mapping[str, Any]) -> list[Any]:
        """The arrays for answer, from a client that returns only some tensors by name. The others stay as they were received."""
        names = [t.name for t in self._tensors]
        if unknown := [name for name in named if name not in names]:
            raise SystemExit(f"the client returns a tensor {unknown[0]!r}, which the model of --model lacks: expected names such as "
                             f"{names[-1]!r}")
        if not named:
            raise SystemExit("the client returns no tensors: expected at least those that it has trained")

        received = self.received(copy=False)
        return [named[t.name] if t.name in named else t.fixed.value if t.fixed else received[t.name] for t in self._tensors]

    def answer(self, arrays: Optional[Sequence[Any]] = None, examples: float = 0, tested: float = 0,
               metrics: Optional[Mapping[str, Any]] = None, steps: bool = False, **fields: Any) -> None:
        """arrays: the new model, if it trained; examples: how many it learnt from. metrics: {name: value} of the joint model as it
        came, on so many examples as tested says; NaN or None where a metric is undefined. With rounds(scores=True), metrics has
        "scores", the probabilities of label 1, and "labels"; with rounds(classes=…), a row of scores for each label. steps says that
        the two counts are of the optimiser's steps. fields are further ones of the frame."""
        values = self._checked_update(arrays) if self.train else []

        metrics = dict(metrics or {})
        scores, labels = metrics.pop("scores", ()), metrics.pop("labels", ())
        scores, labels = (_one_score_per_example(scores, self._classes), floats(labels)) if self._scored or self._classes else ((), ())
        if len(scores) != len(labels):
            raise ValueError(f"the metrics have {len(scores)} scores and {len(labels)} labels: give each example the probability of "
                             "label 1, or a row with a score for each class")
        if len(scores):
            values += [scores, labels]
            if self._classes:
                known = labels >= 0
                if "accuracy" not in metrics and known.any():
                    metrics["accuracy"] = np.mean(scores[known] == labels[known])
                    fields["denominators"] = {**fields.get("denominators", {}), "accuracy": float(known.mean())}
            else:
                metrics["auc"] = auc(scores, labels)  # of this hospital; the node computes the joint one from the scores

        if len(self.norms):
            values.append(self.norms)
            fields["norms"] = len(self.norms)

        numbers = {name: float(value) for name, value in metrics.items() if value is not None}
        for name, number in numbers.items():
            if not math.isfinite(number) and tested and not name.startswith("auc"):  # the joint AUC comes from the scores
                _log_undefined(name)
        channel.write_frame({"type": "update", "round": self.number, "examples": int(examples) if self.train else 0, "tested": int(tested),
              "steps": steps, "scores": len(scores), "metrics": {name: x for name, x in numbers.items() if math.isfinite(x)},
              **fields}, values)

    def answer_clipped(self, gradient: np.ndarray, rows: np.ndarray, metrics: dict[str, float], skipped: int, **fields: Any) -> None:
        """The answer with differential privacy: the sum of the sample's clipped gradients, a row of joint metrics for each test patient,
        this hospital's exact metrics, and the number of patients who count as zero."""
        channel.write_frame({"type": "update", "round": self.number, "tested": len(rows), "skipped": skipped, **fields,
              "metrics": {name: x for name, x in metrics.items() if math.isfinite(x)}},
             [np.ascontiguousarray(values, "<f8").reshape(-1) for values in (gradient, rows)])

    def _checked_update(self, arrays: Any) -> list[np.ndarray]:
        """Checks a trained model, and returns the values that go to the node."""
        if arrays is None or len(arrays) != len(self._tensors):
            raise ValueError(f"the answer has {0 if arrays is None else len(arrays)} arrays, but the model has {len(self._tensors)}: "
                             "return them all, in the order that rounds was given")

        for values, t in zip(arrays, self._tensors):
            if shape_of(values) != t.shape:
                raise ValueError(f"the answer's {t.name} has the shape {shape_of(values)}, but {t.shape} was expected")
            if t.fixed and not t.fixed.equals(values):
                raise FrozenChanged(t.name)
        return [floats(arrays[i]) for i in _frame_order(self._tensors)]

    def answer_fingerprints(self, values: Any, examples: int, of_tests: Sequence[Any] = ()) -> None:
        """The fingerprints of the training examples, of which there are none if the examples are too many, their number, and the
        fingerprints of the test examples."""
        channel.write_frame({"type": "prediction", "examples": examples, "tested": len(of_tests)}, [floats([*values, *of_tests])])

    def predictions(self, values: Any, classes: Sequence[str] = ()) -> None:
        """A number for each row of the table; with classes, a row of their probabilities."""
        channel.write_frame({"type": "prediction", "classes": list(classes)}, [floats(values)])

    def fail(self, why: object) -> None:
        """This hospital has no update in this round; why goes to the program's log."""
        channel.write_frame({"type": "error", "why": str(why)})


@functools.cache
def _log_undefined(metric: str) -> None:
    print(f"consilium: the metric {metric} is not finite here, so its joint value leaves this hospital out. If it is undefined for some "
          "examples, average over the others; the measure of consilium.fit then returns (mean, count).", file=sys.stderr)


def _one_score_per_example(scores: Any, classes: int) -> np.ndarray:
    """What the node gets of each example: the class with the highest score or, of two classes, the probability of the second."""
    scores = array(scores)
    if not classes or not scores.size:
        return floats(scores[:, 1] if scores.shape[1:] == (2,) else scores)
    if scores.shape[1:] != (classes,):
        raise ValueError(f"the scores have the shape {list(scores.shape)}: give each example a row of {classes}, one for each class")
    return floats(np.where(np.isnan(scores).any(1), math.nan, scores.argmax(1)))


def auc(scores: np.ndarray, labels: np.ndarray) -> float:
    """The Mann-Whitney statistic, with ties counted half."""
    negative, positive = np.sort(scores[labels == 0]), scores[labels == 1]
    if not len(negative) or not len(positive) or np.isnan(scores).any():
        return math.nan
    # For each positive score, the two positions add up to twice the negative scores below it, plus those equal to it.
    below = np.searchsorted(negative, positive, "left") + np.searchsorted(negative, positive, "right")
    return float(below.mean() / 2 / len(negative))
