"""consilium.fit with differential privacy: the sum of the patients' clipped gradients, as in DP-SGD (Abadi et al., 2016).

The node draws the batch, clips the metrics and adds the noise. What is computed here for one patient must depend on no other
patient, and no patient may cause an error that the other hospitals see: whatever fails counts as zero. Where it is unknown whose the
examples are, each of them takes the place of a patient.
"""
import contextlib, functools, math, sys
from collections.abc import Iterator, Sequence
from typing import Any, NamedTuple, Optional, Union

import numpy as np
import torch

from .. import torchrun
from .._data.batches import Examples, describe_error
from .._model import state
from .._node import launch
from .._node.notes import noted
from .._node.start import Start
from .._node.task import Task, auc
from . import devices
from .learner import Learner, Mean, last_operation

MAX_VMAP_EXAMPLES = 64  # examples whose gradients torch.func computes at once, without a micro_batch
MAX_CPU_VALUES = 1 << 22  # of those gradients, on a CPU
GPU_PARTS = 16  # on a GPU they take one of so many parts of its memory, and another while they are joined
CPU_PIECE = 1 << 16  # values of a gradient that are widened to float64 at once, and so stay in the processor's cache
GPU_PIECE = 1 << 24  # the same on a GPU
LOGGED_FAILURES = 10
MIN_PROBED, MAX_PROBED = 10, 32  # patients who have to fail for an outage; with fewer, a few patients' files would decide it

Part = tuple[Any, int]  # a batch with some of one patient's examples, and their number


class Gradient(NamedTuple):
    """One patient's gradient, which is factor times the tensors. There is one for each weight, or None if the loss does not use it."""
    tensors: Sequence[Any]
    factor: float


class Clipper:
    """Computes gradients and metrics patient by patient. Tied weights occur once in a gradient."""

    def __init__(self, learner: Learner, study: Start) -> None:
        self._learner, self._failures = learner, 0
        knows_patients = learner.learn.patients is not None and learner.test.patients is not None
        # A scaler does not know whose rows it has. What was chosen when the program was packed holds at every hospital.
        per_example = study.per_example and not (study.inspect and knows_patients and not noted.scaler_inputs)
        if per_example:
            for part in learner.learn, learner.test:
                part.patients = range(len(part))

        # _tied maps each further name of a shared tensor to its first name.
        first: dict[int, str] = {}
        weights = {name: value for name, value in state.tensors(learner.model).items() if learner.kinds[name] == "weight"}
        self._tied = {name: first[id(value)] for name, value in weights.items() if first.setdefault(id(value), name) != name}
        self._weights = {name: value for name, value in weights.items() if name not in self._tied}
        self._size = sum(value.numel() for value in self._weights.values())
        self._max_examples = learner.micro_batch or MAX_VMAP_EXAMPLES  # that are mapped together; it falls if they exhaust the memory

        # None until torch.func has been compared with a backward pass. In 16 bits the two differ by more than the node allows for.
        # torch.func substitutes only the model's own parameters, and would find no gradient for those of the loss.
        can_map = hasattr(torch, "func") and not devices.has_narrow_weights(learner.model) and not state.adopted(learner.model)
        self._vectorises: Optional[bool] = None if can_map else False

        # The fields of the model's frame which say whether the program can train with differential privacy. See _checks/per_patient.py, too.
        self.description: dict[str, Any] = {
            "per_patient": "yes" if knows_patients or per_example else "unknown patients",
            "per_example": [len(learner.learn), len(learner.test)] if per_example else None,
            "tied": self._tied}

    @functools.cached_property
    def _learn(self) -> dict[int, list[int]]:
        return indices_by_patient(self._learner.learn)

    @functools.cached_property
    def _test(self) -> dict[int, list[int]]:
        return indices_by_patient(self._learner.test)

    def answer(self, task: Task) -> None:
        """Sends the sum over the node's sample, and each test patient's metrics, as far as the task asks for either."""
        if any(torchrun.gather(self._fails_on_all(task.entropy))):
            task.answer_clipped(np.zeros(0), np.zeros((0, 0)), {}, 0, fails_on_all=True)
            return

        request, failures = task.private, self._failures
        rows, own = self.measure(request["metrics"], task.entropy) if task.evaluate else (np.zeros((0, 0)), {})
        total = self.clipped_sum(request["sample"], request["clip"], task.entropy) if task.train else np.zeros(0)
        unreadable = sum(len(set().union(*torchrun.gather(part.unreadable))) for part in (self._learner.learn, self._learner.test))
        task.answer_clipped(total, rows, own, sum(torchrun.gather(self._failures - failures)), unreadable=unreadable)

    def _fails_on_all(self, seed: int) -> bool:
        """Whether none of some patients from all over the Dataset has a gradient, so that the hospital would add only noise.

        The node's sample must not decide that: if only samples with a readable patient were sent, the last such patient would be in
        every one."""
        patients, cause = list(self._learn.values()), ""
        if len(patients) < MIN_PROBED:
            return False

        self._learner.train_mode()
        count = min(len(patients), MAX_PROBED)
        for i in range(count):
            try:
                part = next(self.parts(self._learner.learn, patients[i * len(patients) // count], seed), None)
                if part and all(found is None or found.isfinite().all() for found in self.gradient([part]).tensors):
                    return False
                cause = "the gradient is not finite" if part else self._learner.learn.why_no_batch
            except (Exception, SystemExit) as error:
                cause = describe_error(error)
        print(f"consilium: the program fails on all {count} patients that were tried, such as this one: {cause}", file=sys.stderr)
        return True

    def clipped_sum(self, sample: Sequence[int], clip: float, seed: int) -> np.ndarray:
        """The sum of these patients' gradients, each shortened to the norm clip if it is longer, at every rank."""
        self._learner.train_mode()
        total = _ClippedSum(list(self._weights.values()), clip)

        # The number of patients in a group decides the kernels. With TF32's rounding, one patient would change the others' gradients.
        with devices.without_tf32():
            for found in self._gradients([self._learn[p] for p in sample[torchrun.RANK::torchrun.COUNT] if p in self._learn], seed):
                if skipped := total.add(found) if isinstance(found, Gradient) else total.add_rows(found):
                    self._log_failure("the gradient is not finite", skipped)
        return functools.reduce(np.add, torchrun.gather(devices.to_host(total.values)))

    def _gradients(self, patients: list[list[int]], seed: int) -> Iterator[Union[Gradient, torch.Tensor]]:
        """The patients' gradients, singly or as the rows of a matrix. Patients wait until enough of them with batches of one form can go
        together."""
        waiting: dict[Any, list[Part]] = {}
        max_gradients = _most_values(next(iter(self._weights.values())).device) // self._size

        for indices in patients:
            # room is how many examples may wait for vmap. A patient who would fill more than half of it takes a backward pass instead.
            room = min(self._max_examples, max_gradients)
            parts = self.parts(self._learner.learn, indices, seed)
            if self._vectorises is False or 2 * len(indices) > room:
                yield from self._by_backward(parts)
                continue

            try:
                for part in parts:  # at most one
                    waiting.setdefault(_batch_structure(part[0]), []).append(part)
            except (Exception, SystemExit) as error:
                self._log_failure(repr(error))
            # When another patient of this size would not fit, the largest group is computed.
            if sum(examples for group in waiting.values() for _, examples in group) > room - len(indices):
                yield from self._by_vmap(waiting.pop(max(waiting, key=lambda form: len(waiting[form]))))

        for group in waiting.values():
            yield from self._by_vmap(group)

    def parts(self, examples: Examples, indices: list[int], seed: int) -> Iterator[Part]:
        """One patient's readable examples, in batches of at most micro_batch."""
        size = self._learner.micro_batch or len(indices)
        for first in range(0, len(indices), size):
            chosen = indices[first:first + size]
            if (batch := examples.load(chosen, seed)) is not None:
                yield batch, max(len(set(chosen) - examples.unreadable), 1)

    def _by_backward(self, parts: Any) -> Iterator[Any]:
        try:
            gradient = self.gradient(parts)
        except (Exception, SystemExit) as error:
            self._log_failure(repr(error))
        else:
            yield gradient

    def gradient(self, parts: Any) -> Gradient:
        """The gradient of one patient's mean loss. Class weights multiply its terms, since a weighted mean would cancel them."""
        weights = list(self._weights.values())
        total: list[Any] = [None] * len(weights)
        terms, unit = 0, 0.0
        for batch, examples in parts:
            loss = self._learner.loss(batch, examples)
            terms += loss.terms
            if not loss.denominator:  # all targets are ignored, and the mean is NaN
                continue

            unit = unit or loss.denominator  # so that the tensors of a patient with one part need no arithmetic
            for i, found in enumerate(torch.autograd.grad(loss.mean, weights, allow_unused=True)):
                if found is not None:
                    found = found.to_dense() if loss.denominator == unit else found.to_dense().double() * (loss.denominator / unit)
                    total[i] = found if total[i] is None else total[i].double() + found
        # total is Σ (denominator/unit)·∇mean over the parts, so this factor gives Σ denominator·∇mean / terms.
        return Gradient(total, unit / terms if unit else 0.0)

    def flatten(self, gradient: Gradient) -> torch.Tensor:
        """A copy as one vector."""
        tensors = (torch.zeros_like(weight) if found is None else found for found, weight in zip(gradient.tensors, self._weights.values()))
        return torch.cat([found.reshape(-1) for found in tensors]).double() * gradient.factor

    def _by_vmap(self, group: list[Part]) -> Iterator[Any]:
        """The gradients of patients with batches of one form: by torch.func, which maps the step over them, or else one by one."""
        try:
            if self._vectorises is None:
                self._vectorises = self._equals_backward(group[0])
            gradients = self._vmap_gradients(group) if self._vectorises and len(group) > 1 else None
        except (Exception, SystemExit) as error:  # one patient's fault, or a step that torch.func cannot map
            if isinstance(error, torch.cuda.OutOfMemoryError):
                self._max_examples = min(self._max_examples, sum(examples for _, examples in group) // 2)
            # None becomes False: a step that fails its first trial is not mapped again. One that has passed it stays True.
            self._vectorises, gradients = bool(self._vectorises), None

        if gradients is not None:
            yield gradients
            return
        for part in group:
            yield from self._by_backward([part])

    def _equals_backward(self, part: Part) -> bool:
        """Whether torch.func finds the gradient of a backward pass, with dropout switched off."""
        self.gradient([part])  # a step may learn from its first call in each mode how the model ends
        if self._learner.has_used_autocast:  # one patient's gradients may agree in 16 bits by chance
            return False
        self._learner.model.eval()
        try:
            expected = self.flatten(self.gradient([part]))
            return bool((self._vmap_gradients([part, part]) - expected).norm() <= 1e-4 * expected.norm())
        finally:
            self._learner.train_mode()

    def _vmap_gradients(self, group: list[Part]) -> Any:
        functional, step = getattr(torch, "func"), _Step(self._learner)

        def loss(weights: dict[str, Any], tensors: list[Any]) -> Any:
            return functional.functional_call(step, weights, (_replace_tensors(group[0][0], iter(tensors)),))

        weights = {"model." + name: value.detach() for name, value in self._weights.items()}
        stacked = [torch.stack(tensors) for tensors in zip(*(_tensors(batch) for batch, _ in group))]
        found = functional.vmap(functional.grad(loss), (None, 0), randomness="different")(weights, stacked)
        return torch.cat([found[name].reshape(len(group), -1) for name in weights], 1)

    def measure(self, names: list[str], seed: int) -> tuple[np.ndarray, dict[str, float]]:
        """A row with these metrics for each test patient, and all metrics of this hospital, exact, for its own curve.

        The seed has to be secret. Random numbers that follow from a patient's position alone would all change if one patient were
        added before them."""
        self._learner.model.eval()
        mine = []
        for indices in list(self._test.values())[torchrun.RANK::torchrun.COUNT]:
            try:
                # seed + 1 keeps these random numbers apart from those of the training examples with the same indices.
                mine.append(_combine([self._learner.measure(*part) for part in self.parts(self._learner.test, indices, seed + 1)]))
            except (Exception, SystemExit) as error:
                self._log_failure(repr(error))

        patients = [patient for found in torchrun.gather(mine) for patient in found if patient]
        rows = np.array([[patient.get(name, math.nan) for name in names] for patient in patients], float)
        return rows, _own_metrics(patients)

    def _log_failure(self, cause: str, patients: int = 1) -> None:
        """Logs the first few causes. They may quote a patient's values, so the node learns only the count."""
        if self._failures < LOGGED_FAILURES:
            print(f"consilium: a patient counts as zero: {cause}", file=sys.stderr)
        self._failures += patients


class _ClippedSum:
    """A sum of gradients, each shortened to the norm clip if it is longer. One that is not finite adds nothing.

    Norms and sums are in float64, whose errors are far within what the node sets aside for them. In float32 the norm of millions of
    values can be too small by a thousandth, and the error of a sum depends on the other patients."""

    def __init__(self, weights: list[Any], clip: float) -> None:
        sizes, device = [weight.numel() for weight in weights], weights[0].device
        self.values, self._clip = torch.zeros(sum(sizes), dtype=torch.float64, device=device), clip
        self._by_weight = self.values.split(sizes)
        self._buffer = self.values.new_empty(min(max(*sizes, 1), CPU_PIECE if device.type == "cpu" else GPU_PIECE))

    def add_rows(self, gradients: torch.Tensor) -> int:
        """Adds each row of a matrix, and returns how many are not finite."""
        width = max(GPU_PIECE // len(gradients), 1)  # of the pieces that are widened; a CPU's matrix is a single one
        norms = torch.stack([piece.double().norm(dim=1) for piece in gradients.split(width, 1)]).norm(dim=0)
        if not (finite := norms.isfinite()).all():
            gradients, norms = gradients[finite], norms[finite]

        factors = self._clip / norms.clamp(min=self._clip)  # min(1, clip/norm)
        for piece, target in zip(gradients.split(width, 1), self.values.split(width)):
            target += factors @ piece.double()
        return int((~finite).sum())

    def add(self, gradient: Gradient) -> int:
        """Adds one gradient without a copy of it, and returns 1 if it is not finite."""
        square = sum(torch.dot(piece, piece) for piece, _ in self._pieces(gradient))
        norm = abs(gradient.factor) * math.sqrt(square)
        if not math.isfinite(norm):
            return 1

        for piece, target in self._pieces(gradient):
            target.add_(piece, alpha=gradient.factor * self._clip / max(norm, self._clip))
        return 0

    def _pieces(self, gradient: Gradient) -> Iterator[tuple[torch.Tensor, torch.Tensor]]:
        """The gradient's tensors in pieces of float64, each valid until the next, with their places in the sum."""
        for found, target in zip(gradient.tensors, self._by_weight):
            if found is not None:
                for piece, place in zip(found.reshape(-1).split(len(self._buffer)), target.split(len(self._buffer))):
                    yield self._buffer[:len(piece)].copy_(piece), place


class _Step(torch.nn.Module):
    """The loss of one patient, as a module into which torch.func can put weights."""

    def __init__(self, learner: Learner) -> None:
        super().__init__()
        self.model, self._step = learner.model, functools.partial(learner.step, learner.model)

    def forward(self, batch: Any) -> Any:
        loss = self._step(batch)
        if isinstance(loss, Mean):
            return loss.mean.reshape(()) * loss.denominator / loss.terms
        if isinstance(loss, tuple):  # the caller then takes the patients one by one, and skips the NaN of a count of zero
            raise TypeError("a pair (mean, count) is not mapped")

        node = last_operation(loss, skipping=("Mean",))  # as Mean.of, whose denominator cannot be mapped as a float
        # Cross-entropy with reduction="mean" (1) has divided by the sum of the class weights. The patient's loss is divided by the number
        # of targets instead, as in Clipper.gradient.
        if type(node).__name__.startswith("NllLoss") and node._saved_reduction == 1:
            loss = loss * node._saved_total_weight.detach() / node._saved_target.numel()
        return loss.reshape(())


def _most_values(device: torch.device) -> int:
    """The limit on the values of all gradients that are mapped together, at four bytes each."""
    return torch.cuda.get_device_properties(device).total_memory // GPU_PARTS // 4 if device.type == "cuda" else MAX_CPU_VALUES


def indices_by_patient(examples: Examples, most: Optional[int] = None) -> dict[int, list[int]]:
    """With most, it looks only at the examples before the first of a further patient."""
    found: dict[int, list[int]] = {}
    for index, patient in enumerate(examples.patients or ()):
        if len(found) == most and patient not in found:
            break
        found.setdefault(patient, []).append(index)
    return found


def _batch_structure(batch: Any) -> Any:
    """A key that two batches share only if they differ in nothing but the values of their tensors."""
    if isinstance(batch, torch.Tensor):
        return type(batch), batch.dtype, batch.shape
    if type(batch) is dict:
        return dict, *((key, _batch_structure(value)) for key, value in batch.items())
    if type(batch) in (list, tuple):
        return type(batch), *map(_batch_structure, batch)
    # A new object equals no other key, so a batch with anything but tensors is never grouped.
    return None if batch is None else object()


def _tensors(batch: Any) -> list[Any]:
    if type(batch) in (dict, list, tuple):
        return [tensor for item in (batch.values() if type(batch) is dict else batch) for tensor in _tensors(item)]
    return [batch] if isinstance(batch, torch.Tensor) else []


def _replace_tensors(batch: Any, tensors: Iterator[Any]) -> Any:
    if type(batch) is dict:
        return {key: _replace_tensors(value, tensors) for key, value in batch.items()}
    if type(batch) in (list, tuple):
        return type(batch)(_replace_tensors(item, tensors) for item in batch)
    return next(tensors) if isinstance(batch, torch.Tensor) else batch


def _combine(parts: list[dict[str, Any]]) -> dict[str, Any]:
    """One patient's metrics, from those of the batches with the patient's examples."""
    patient: dict[str, Any] = {}
    for name in dict.fromkeys(name for part in parts for name in part):
        found = [part[name] for part in parts if name in part]
        if name in ("scores", "labels"):
            patient[name] = np.concatenate(found)
        elif total := sum(part.denominator for part in found):
            patient[name] = sum(part.mean * part.denominator for part in found if part.denominator) / total

    if "scores" in patient and launch.start().confusion and len(patient["labels"]):
        labels = patient["labels"].reshape(-1)
        # A negative label stands for an unknown outcome.
        if (known := labels >= 0).any():
            patient.setdefault("accuracy", float(np.mean(patient["scores"].argmax(1)[known] == labels[known])))
    return patient


def _own_metrics(patients: list[dict[str, Any]]) -> dict[str, float]:
    """The means over the patients, and the AUC of each binary outcome over their examples."""
    study, found = launch.start(), {}
    for name in study.metrics:
        if values := [patient[name] for patient in patients if math.isfinite(patient.get(name, math.nan))]:
            found[name] = sum(values) / len(values)

    if study.scores and (scored := [patient for patient in patients if len(patient.get("scores", ()))]):
        with contextlib.suppress(ValueError, IndexError):  # shapes that differ between patients
            scores, labels = (np.concatenate([p[name].reshape(len(p[name]), -1) for p in scored]) for name in ("scores", "labels"))
            outcomes = labels.shape[1]
            for k in range(outcomes):  # of one outcome, the last column has the probability of label 1
                found[f"auc_{k + 1}" if outcomes > 1 else "auc"] = auc(scores[:, k - outcomes], labels[:, k])
    return found
