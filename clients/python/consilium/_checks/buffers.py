"""Checks, while a program is packed, that the mean of the hospitals' buffers is the buffer of a pooled training."""
import contextlib, functools

import torch

from .._fit.fingerprints import steady_mode
from .._fit.learner import Learner
from .._model import groupnorm, state
from .._node import findings
from .._node.findings import Finding
from . import rounding
from .pooling import DIFFERS, tolerance_of
from .weights import list_names

MAX_EXACT = 2**24  # of the integers in the float32 of a frame
GROWTH = 4  # the mean factor of the weights, at which a running maximum moves


def find_faults(learner: Learner, indices: list[int], has_micro_batches: bool) -> list[Finding]:
    """Findings for the program's author. The examples are one batch."""
    buffers, faults = _buffers(learner), list[Finding]()

    if rounded := [name for name, value in buffers.items()
                   if value.dtype in (torch.int32, torch.int64) and (value.float().to(value.dtype) != value).any()]:
        faults.append(findings.differs(
            "buffers",
            f"The nodes round integers above {MAX_EXACT:,}, {DIFFERS}: {list_names(rounded)}. Register such a buffer with persistent=False, "
            "and give it the same values at every hospital."))

    unlike: list[str] = []
    for is_grown in (False, True) if buffers and len(indices) > 1 else ():
        with contextlib.suppress(Exception):  # pooling.py reports a batch that fails
            trial = functools.partial(_compare_with_parts, learner, indices, is_grown, has_micro_batches)
            if not unlike and (unlike := trial()) and (confirmed := rounding.in_float64(learner.model, trial)) is not None:
                unlike = confirmed
    if unlike:
        faults.append(findings.differs(
            "buffers", f"The step changes buffers for each micro-batch, and the nodes average them over the hospitals, {DIFFERS}: "
            f"{list_names(unlike)}. Give them fixed values. Only a running mean or a count is exact, without micro_batch or a sampler."))
    return faults


def _buffers(learner: Learner) -> dict[str, torch.Tensor]:
    """Those of a BatchNorm within TorchScript have their own warning."""
    scripted = {id(value) for layer in groupnorm.scripted(learner.model) for value in layer.buffers()}
    return {name: value for name, value in state.tensors(learner.model).items()
            if learner.kinds.get(name) == "statistic" and id(value) not in scripted}


def _grow_weights(learner: Learner) -> None:
    """Each weight gets its own factor, since a common one would leave the converged power iteration of a spectral norm at rest."""
    generator = torch.Generator().manual_seed(0)
    for value in learner.parameters():
        value.data.mul_((GROWTH * (0.5 + torch.rand(value.shape, generator=generator, device="cpu"))).to(value.device))


def _compare_with_parts(learner: Learner, indices: list[int], is_grown: bool, has_micro_batches: bool) -> list[str]:
    """The buffers that are not the same after a whole batch as after two hospitals, or two micro-batches, with a half each."""
    def copies() -> dict[str, torch.Tensor]:
        return {name: value.double().clone() for name, value in _buffers(learner).items()}

    def after(*batches: list[int], seed: int = 0) -> dict[str, torch.Tensor]:
        with state.unchanged(learner.model):
            if is_grown:
                _grow_weights(learner)
            steady_mode(learner)  # in which BatchNorm, which has its own check, changes nothing
            for part in batches:
                batch = learner.learn.load(part, 0, hook_seed=0)
                torch.manual_seed(seed)
                learner.loss(batch, len(part))
            return copies()

    before, whole = copies(), after(indices)
    if not (changed := [name for name in before if not torch.equal(before[name], whole[name])]):
        return []

    cut = len(indices) // 2
    again, first, second = after(indices, seed=1), after(indices[:cut]), after(indices[cut:])
    joint = [{name: first[name].lerp(second[name], 1 - cut / len(indices)) for name in changed}]
    if has_micro_batches:
        joint.append(after(indices[:cut], indices[cut:]))
    if learner.learn.sampler:  # the nodes weight a hospital's buffers by its examples, and the sampler may nearly ignore it
        joint.append(first)

    def tolerance(name: str) -> torch.Tensor:
        noise = 10 * (again[name] - whole[name]).norm() + 1e-5 * whole[name].norm()
        return noise + tolerance_of(learner) * (whole[name] - before[name]).norm()

    return [name for name in changed if any((other[name] - whole[name]).norm() > tolerance(name) for other in joint)]
