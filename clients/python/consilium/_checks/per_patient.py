"""Tries a program on single patients while it is packed, to find out whether differential privacy would cover it.

The guarantee needs a gradient for each patient that depends on no other patient, and a training needs that gradient not to be zero.
"""
import contextlib, copy, itertools, zlib
from collections.abc import Sequence
from typing import Any, Optional

import numpy as np
import torch

from .._fit.dpsgd import Clipper, Part, indices_by_patient
from .._fit.learner import Learner
from .._node import seeds
from .._node.arrays import array
from .._node.notes import noted

MIN_PATIENTS = 8
MAX_PATIENTS = 128  # who are tried until one has a gradient
MAX_SCALED_ROWS = 1.5  # for each example; a script may drop some rows after it has scaled them
TOLERANCE = 1e-4  # relative; a GPU does not repeat its sums exactly


def try_patients(learner: Learner, clipper: Clipper, modules: Sequence[torch.nn.Module]) -> None:
    """Puts its verdict into the clipper's description. modules are the model and those that its loss refers to.

    It has to precede every other forward pass, since a layer may initialise itself from its first input. It may change the model."""
    # The node refuses differential privacy for every verdict but "yes", and words the reason (node/trainer/dpsgd.go).
    found, model = clipper.description, learner.train_mode()
    if found["per_patient"] != "yes":
        return
    if any(isinstance(layer, torch.nn.modules.batchnorm._BatchNorm) and layer.training for layer in model.modules()):
        found["per_patient"] = "statistics"
        return
    if any(fit["rows"] > MAX_SCALED_ROWS * (len(learner.learn) + len(learner.test)) for fit in noted.scaler_inputs):
        found["per_patient"] = "scaled parts"
        return

    before, trial = _checksums(modules), _Trial(learner, clipper)
    verdict = trial.run()
    found["per_patient"] = verdict if _checksums(modules) == before else "statistics"
    if found["per_patient"] == "error":
        found["per_patient_error"] = trial.errors[0]


class _Trial:
    def __init__(self, learner: Learner, clipper: Clipper) -> None:
        self._learner, self._clipper = learner, clipper
        self.errors: list[str] = []

    def run(self) -> str:
        patients = list(indices_by_patient(self._learner.learn, MAX_PATIENTS).values())
        negligible = TOLERANCE * self._norm_of_batch(patients[:MIN_PATIENTS])

        witness: Optional[tuple[list[int], list[Part], torch.Tensor]] = None  # a patient with a gradient, and that gradient
        finite = 0
        for tried, indices in enumerate(patients, 1):
            parts, gradient = self._attempt(indices)
            if gradient is not None and gradient.isfinite().all():
                finite += 1
                if witness is None and gradient.norm() > negligible:
                    witness = indices, parts, gradient
            # After MIN_PATIENTS the trial ends as soon as one of them has a gradient, or if all have raised an error.
            if tried >= MIN_PATIENTS and (witness or len(self.errors) == tried):
                break

        if len(self.errors) > finite:
            return "error"
        if witness is None:
            return "zero gradient" if finite else "no gradient"
        self._measure_some()
        return "yes" if self._repeats(*witness) else "carries state"

    def _attempt(self, indices: list[int]) -> tuple[list[Part], Optional[torch.Tensor]]:
        try:
            parts = list(self._clipper.parts(self._learner.learn, indices, 0))
            return parts, self._gradient(parts)
        except (Exception, SystemExit) as error:
            self.errors.append(f"{type(error).__name__}: {error}")
            return [], None

    def _gradient(self, parts: list[Part]) -> torch.Tensor:
        """With the same random numbers at every call."""
        self._learner.train_mode()
        seeds.seed_from_entropy(0)
        return self._clipper.flatten(self._clipper.gradient(copy.deepcopy(parts)))  # a step may change its batch

    def _norm_of_batch(self, patients: list[list[int]]) -> float:
        """The scale against which a single patient's gradient may be a mere error of rounding, or 0."""
        with contextlib.suppress(Exception, SystemExit):
            parts = self._clipper.parts(self._learner.learn, [indices[0] for indices in patients], 0)
            return float(self._gradient(list(parts)).norm().nan_to_num(0, 0))
        return 0

    def _measure_some(self) -> None:
        """Gives the metrics their chance to leave something behind."""
        self._learner.model.eval()
        for indices in indices_by_patient(self._learner.test, 2).values():
            with contextlib.suppress(Exception, SystemExit):
                for part in self._clipper.parts(self._learner.test, indices, 0):
                    self._learner.measure(*part)

    def _repeats(self, indices: list[int], parts: list[Part], before: torch.Tensor) -> bool:
        """Whether a patient has the same gradient after other patients. That finds a running mean in a plain variable."""
        try:
            if self._learner.learn.hooks:  # they are part of the model, and run as a batch is loaded
                parts = list(self._clipper.parts(self._learner.learn, indices, 0))
            return bool((self._gradient(parts) - before).norm() <= TOLERANCE * before.norm())
        except (Exception, SystemExit):
            return False


def _checksums(modules: Sequence[torch.nn.Module]) -> dict[Any, int]:
    """Of all parameters and buffers, also the non-persistent ones. A frozen body may be too large to copy."""
    return {(i, name): zlib.crc32(np.ascontiguousarray(array(value.to_dense())).reshape(-1).view(np.uint8).data)
            for i, module in enumerate(modules) for name, value in itertools.chain(module.named_parameters(), module.named_buffers())}
