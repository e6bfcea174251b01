"""consilium.fit with differential privacy: the sum of the patients' clipped gradients, as in DP-SGD (Abadi et al., 2016).

The node draws the batch, clips the metrics and adds the noise. What is computed here for one patient must depend on no other
patient, and no patient may cause an error that the other hospitals see: whatever fails counts as zero.
"""
import contextlib, functools, math, sys
from collections.abc import Iterator, Sequence
from typing import Any, Optional

import numpy as np
import torch

from . import model_tensors, torchrun, training
from .data_batches import Examples
from .fit_learner import Learner, Mean, last_operation

MAX_VMAP_EXAMPLES = 64  # examples whose gradients torch.func computes at once, without a micro_batch
MAX_VALUES = 1 << 22  # of those gradients
TRIAL_PATIENTS = 8  # whom a program is tried on while it is packed
LOGGED_FAILURES = 10

Part = tuple[Any, int]  # a batch with some of one patient's examples, and their number


class Clipper:
    """Computes gradients and metrics patient by patient. A gradient is one vector, in which tied weights occur once."""

    def __init__(self, learner: Learner) -> None:
        self._learner, self._failures = learner, 0
        self._learn, self._test = _indices_by_patient(learner.learn), _indices_by_patient(learner.test)

        first: dict[int, str] = {}
        weights = {name: value for name, value in model_tensors.tensors(learner.model).items() if learner.kinds[name] == "weight"}
        self._tied = {name: first[id(value)] for name, value in weights.items() if first.setdefault(id(value), name) != name}
        self._weights = {name: value for name, value in weights.items() if name not in self._tied}
        self._size = sum(value.numel() for value in self._weights.values())

        # None until torch.func has been compared with a backward pass. In 16 bits the two differ by more than the node allows for.
        is_exact = learner.autocast is None and all(value.element_size() >= 4 for value in learner.model.parameters())
        self._vectorises: Optional[bool] = None if hasattr(torch, "func") and is_exact else False

    def describe(self, inspect: bool) -> dict[str, Any]:
        """The fields of the model's frame which say whether the program can train with differential privacy."""
        if self._learner.learn.patients is None or self._learner.test.patients is None:
            verdict = "unknown patients"
        else:
            verdict = self._try_patients() if inspect else "yes"
        return {"per_patient": verdict, "tied": self._tied}

    def _try_patients(self) -> str:
        """It may change the model. A tensor that a forward pass changes would carry one patient into the gradients of others."""
        model = self._learner.train_mode()
        if any(isinstance(layer, torch.nn.modules.batchnorm._BatchNorm) and layer.training for layer in model.modules()):
            return "statistics"

        before = {name: value.detach().clone() for name, value in model_tensors.tensors(model).items()
                  if self._learner.kinds[name] != "fixed"}
        computed = 0
        for indices in list(self._learn.values())[:TRIAL_PATIENTS]:
            try:
                computed += bool(self._gradient(self._parts(self._learner.learn, indices, 0)).isfinite().all())
            except (Exception, SystemExit):
                continue

        after = model_tensors.tensors(model)
        if not all(torch.equal(value, after[name]) for name, value in before.items()):
            return "statistics"
        return "yes" if computed else "no gradient"

    def answer(self, task: training.Task) -> None:
        """Sends the sum over the node's sample, and each test patient's metrics, as far as the task asks for either."""
        request, failures = task.private, self._failures
        rows, own = self.measure(request["metrics"]) if task.evaluate else (np.zeros((0, 0)), {})
        total = self.clipped_sum(request["sample"], request["clip"], task.entropy) if task.train else np.zeros(0)
        unreadable = sum(len(set().union(*torchrun.gather(part.unreadable))) for part in (self._learner.learn, self._learner.test))
        task.answer_clipped(total, rows, own, sum(torchrun.gather(self._failures - failures)), unreadable=unreadable)

    def clipped_sum(self, sample: Sequence[int], clip: float, seed: int) -> np.ndarray:
        """The sum of these patients' gradients, each shortened to the norm clip if it is longer, at every rank."""
        self._learner.train_mode()
        total = torch.zeros(self._size, dtype=torch.float64, device=next(iter(self._weights.values())).device)

        for gradients in self._gradients([self._learn[p] for p in sample[torchrun.RANK::torchrun.COUNT] if p in self._learn], seed):
            gradients = gradients.double()
            norms = gradients.norm(dim=1)
            if not (finite := norms.isfinite()).all():
                self._log_failure("the gradient is not finite", int((~finite).sum()))
                gradients, norms = gradients[finite], norms[finite]
            total += (clip / norms.clamp(min=clip)) @ gradients
        return np.sum(torchrun.gather(model_tensors.array(total)), axis=0)

    def _gradients(self, patients: list[list[int]], seed: int) -> Iterator[Any]:
        """Matrices with a row for each patient. Patients wait until enough of them with batches of one form can go together."""
        waiting: dict[Any, list[Part]] = {}
        room = min(self._learner.micro_batch or MAX_VMAP_EXAMPLES, MAX_VALUES // self._size)

        for indices in patients:
            parts = self._parts(self._learner.learn, indices, seed)
            if self._vectorises is False or 2 * len(indices) > room:
                yield from self._by_backward(parts)
                continue

            try:
                for part in parts:  # at most one
                    waiting.setdefault(_batch_structure(part[0]), []).append(part)
            except (Exception, SystemExit) as error:
                self._log_failure(repr(error))
            if sum(examples for group in waiting.values() for _, examples in group) > room - len(indices):
                yield from self._by_vmap(waiting.pop(max(waiting, key=lambda form: len(waiting[form]))))

        for group in waiting.values():
            yield from self._by_vmap(group)

    def _parts(self, examples: Examples, indices: list[int], seed: int) -> Iterator[Part]:
        """One patient's readable examples, in batches of at most micro_batch."""
        size = self._learner.micro_batch or len(indices)
        for first in range(0, len(indices), size):
            chosen = indices[first:first + size]
            if (batch := examples.load(chosen, seed)) is not None:
                yield batch, max(len(set(chosen) - examples.unreadable), 1)

    def _by_backward(self, parts: Any) -> Iterator[Any]:
        try:
            gradient = self._gradient(parts)
        except (Exception, SystemExit) as error:
            self._log_failure(repr(error))
        else:
            yield gradient[None]

    def _gradient(self, parts: Any) -> Any:
        """The gradient of one patient's mean loss. Class weights multiply its terms, since a weighted mean would cancel them."""
        weights, total, terms = list(self._weights.values()), None, 0
        for batch, examples in parts:
            loss = self._learner.loss(batch, examples)
            terms += loss.terms
            if loss.denominator:  # otherwise all targets are ignored, and the mean is NaN
                found = torch.autograd.grad(loss.mean, weights, allow_unused=True)
                flat = torch.cat([(torch.zeros_like(w) if g is None else g.to_dense()).reshape(-1) for g, w in zip(found, weights)])
                flat = flat.double() * loss.denominator
                total = flat if total is None else total + flat
        return weights[0].new_zeros(self._size) if total is None else total / terms

    def _by_vmap(self, group: list[Part]) -> Iterator[Any]:
        """The gradients of patients with batches of one form: by torch.func, which maps the step over them, or else one by one."""
        try:
            if self._vectorises is None:
                self._vectorises = self._equals_backward(group[0])
            gradients = self._vmap_gradients(group) if self._vectorises and len(group) > 1 else None
        except (Exception, SystemExit):  # one patient's fault, or a step that torch.func cannot map
            self._vectorises, gradients = bool(self._vectorises), None

        if gradients is not None:
            yield gradients
            return
        for part in group:
            yield from self._by_backward([part])

    def _equals_backward(self, part: Part) -> bool:
        """Whether torch.func finds the gradient of a backward pass, with dropout switched off."""
        self._gradient([part])  # a step may learn from its first call in each mode how the model ends
        self._learner.model.eval()
        try:
            expected = self._gradient([part])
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

    def measure(self, names: list[str]) -> tuple[np.ndarray, dict[str, float]]:
        """A row with these metrics for each test patient, and all metrics of this hospital, exact, for its own curve."""
        self._learner.model.eval()
        mine = []
        for indices in list(self._test.values())[torchrun.RANK::torchrun.COUNT]:
            try:
                mine.append(_combine([self._learner.measure(*part) for part in self._parts(self._learner.test, indices, 0)]))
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


class _Step(torch.nn.Module):
    """The loss of one patient, as a module into which torch.func can put weights."""

    def __init__(self, learner: Learner) -> None:
        super().__init__()
        self.model, self._step = learner.model, functools.partial(learner.step, learner.model)

    def forward(self, batch: Any) -> Any:
        loss = self._step(batch)
        if isinstance(loss, Mean):
            return loss.mean.reshape(()) * loss.denominator / loss.terms

        node = last_operation(loss, skipping=("Mean",))  # as Mean.of, whose denominator cannot be mapped as a float
        if type(node).__name__.startswith("NllLoss") and node._saved_reduction == 1:
            loss = loss * node._saved_total_weight.detach() / node._saved_target.numel()
        return loss.reshape(())


def _indices_by_patient(examples: Examples) -> dict[int, list[int]]:
    found: dict[int, list[int]] = {}
    for index, patient in enumerate(examples.patients or ()):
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

    if "scores" in patient and training.start().get("confusion") and len(patient["labels"]):
        patient.setdefault("accuracy", float(np.mean(patient["scores"].argmax(1) == patient["labels"].reshape(-1))))
    return patient


def _own_metrics(patients: list[dict[str, Any]]) -> dict[str, float]:
    """The means over the patients, and the AUC of each binary outcome over their examples."""
    study, found = training.start(), {}
    for name in study.get("metrics", []):
        if values := [patient[name] for patient in patients if math.isfinite(patient.get(name, math.nan))]:
            found[name] = sum(values) / len(values)

    if study.get("scores") and (scored := [patient for patient in patients if len(patient.get("scores", ()))]):
        with contextlib.suppress(ValueError, IndexError):  # shapes that differ between patients
            scores, labels = (np.concatenate([p[name].reshape(len(p[name]), -1) for p in scored]) for name in ("scores", "labels"))
            outcomes = labels.shape[1]
            for k in range(outcomes):  # of one outcome, the last column has the probability of label 1
                found[f"auc_{k + 1}" if outcomes > 1 else "auc"] = training._auc(scores[:, k - outcomes], labels[:, k])
    return found
