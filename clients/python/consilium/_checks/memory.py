"""Finds the state that a step keeps beside the model's tensors, such as a counter or an average of the weights.

The nodes do not keep such state. A hospital calls the step once for each micro-batch, misses rounds and restarts, and the lines after
consilium.fit run in a new process. State that is only logged does no harm, so each finding needs an effect in a trial.
"""
import contextlib, copy, inspect, itertools, random
from collections import deque
from collections.abc import Iterator
from typing import Any, Optional

import numpy as np
import torch

from .._data import generators
from .._fit import loop_schedule
from .._fit.learner import Learner
from .._fit.loop import Loop
from .._model import loss_modules, state
from .._node import findings
from .._node.findings import Finding
from .pooling import DIFFERS, flat_gradient, tolerance_of

COUNTS_CALLS = findings.differs(
    "state",
    f"The step's gradient depends on its earlier calls, as with a counter, {DIFFERS}. A hospital calls it for every micro-batch, and "
    "starts anew after a restart. Use a fixed value, or current_epoch in a LightningModule.")
READS_SCHEDULER = findings.differs(
    "state",
    "The step reads the scheduler or the learning rate, which do not advance at the hospitals, so the training %s differ from the pooled "
    "one. Use a fixed value, or current_epoch in a LightningModule.")
AVERAGES_WEIGHTS = findings.differs(
    "state",
    "The step keeps an average or a copy of the weights outside the model. The lines after consilium.fit find that untrained. If they use "
    "it, their result will differ from the pooled one. Use the model itself, with best= or a rate that decays.")

LATE_CALL = 1_000_003  # by which every warm-up has ended
SAMPLE = 1024  # values of a tensor that show whether it has changed

Variable = tuple[int, Any]  # the identity of a dict, list or cell, and a key in it


class Memory:
    """The variables that a step can reach. It has to be made before the first forward pass, to know their first values."""

    def __init__(self, learner: Learner) -> None:
        self._learner = learner
        self._holders: dict[int, Any] = {}
        self._first: dict[Variable, Any] = {}
        self._generators: list[Any] = []
        with contextlib.suppress(Exception):  # a lazy proxy may raise anything
            self._find_holders()
            self._first = {variable: value for variable, value in self._values().items() if _is_number(value)}

    def _find_holders(self) -> None:
        for value in generators.reachable(self._learner.step, *self._learner.model.modules()):
            if isinstance(value, generators.KINDS):
                self._generators.append(value)
            elif inspect.isfunction(value):
                self._holders.update((id(holder), holder) for holder in (value.__globals__, *(value.__closure__ or ())))
            elif not inspect.ismodule(value) and not inspect.isclass(value):
                holder = value if isinstance(value, (dict, list)) else getattr(value, "__dict__", None)
                self._holders[id(holder)] = holder

    def _values(self) -> dict[Variable, Any]:
        return {(identity, key): value for identity, holder in self._holders.items() for key, value in _items(holder) if key != "training"}

    def _assign(self, values: dict[Variable, Any]) -> None:
        for (identity, key), value in values.items():
            holder = self._holders[identity]
            if isinstance(holder, (dict, list)):
                holder[key] = value
            else:
                holder.cell_contents = value

    def _changed_numbers(self) -> dict[Variable, Any]:
        """The first values of the numbers that have others now."""
        return {variable: self._first[variable] for variable, value in self._values().items()
                if variable in self._first and _is_number(value) and value != self._first[variable]}

    def rewind(self) -> None:
        """Gives the numbers and flags their first values again."""
        with contextlib.suppress(Exception):  # find_faults reports it
            self._assign(self._changed_numbers())

    def _tensors(self) -> dict[Variable, torch.Tensor]:
        """The dense tensors of floats that are neither the model's, nor computed from its weights within a forward pass."""
        known = set(map(id, state.tensors(self._learner.model).values()))
        return {variable: value for variable, value in self._values().items() if issubclass(type(value), torch.Tensor)
                and id(value) not in known and value.grad_fn is None and value.layout == torch.strided and not value.is_complex()}

    def _lengths(self) -> list[int]:
        return [len(value) for value in self._values().values() if type(value) in (list, dict, deque)]

    def find_faults(self, indices: list[int], loop: Optional[Loop]) -> list[Finding]:
        """Findings for the program's author. The examples are one batch."""
        try:
            batch = self._learner.learn.load(indices, 0)
            has_moved, is_average = self._try_step(batch, len(indices))
            return [AVERAGES_WEIGHTS] * is_average + self._try_values(batch, len(indices), has_moved, loop)
        except (Exception, SystemExit) as error:
            return [findings.unverified("the step keeps no state", f"a trial batch raised {type(error).__name__}.")]

    def _try_step(self, batch: Any, examples: int) -> tuple[bool, bool]:
        """Whether a step changes a tensor or a list, and whether it moves a tensor towards a weight. The weights are doubled, since
        their average begins equal to them."""
        learner = self._learner
        before, lengths = {variable: _sample(value) for variable, value in self._tensors().items()}, self._lengths()
        with state.unchanged(learner.model):
            for value in learner.parameters():
                value.data.mul_(2)
            weights = [(value.shape, _sample(value)) for value in learner.parameters() if value.numel() > 2]  # two may agree by chance
            with contextlib.suppress(Exception):  # these weights may be outside the model's domain
                learner.train_mode()
                learner.loss(copy.deepcopy(batch), examples)

        moved = [(value.shape, before[variable], _sample(value)) for variable, value in self._tensors().items() if variable in before]
        moved = [(shape, old, new) for shape, old, new in moved if not torch.equal(old, new)]
        is_average = any(_lies_between(old, new, weight) for shape, old, new in moved for other, weight in weights if other == shape)
        return bool(moved) or lengths != self._lengths(), is_average

    def _try_values(self, batch: Any, examples: int, has_moved: bool, loop: Optional[Loop]) -> list[Finding]:
        """Compares the gradient of a first call with that of a late one, and with that at another point of the schedule."""
        first = self._changed_numbers()
        late = {variable: not value if isinstance(value, bool) else value + LATE_CALL for variable, value in first.items()}
        trials = [(COUNTS_CALLS, late)] if late else []
        if loop and loop.scheduler:
            is_plateau = bool(loop_schedule.describe_plateau(loop.scheduler))  # which may never lower the rate
            trials.append((READS_SCHEDULER % ("may" if is_plateau else "will"), first | self._other_epoch(loop, is_plateau)))
        if not trials and not has_moved:
            return []

        usual = self._gradient(batch, examples, first)
        noise = (self._gradient(batch, examples, first) - usual).norm()  # of a GPU, or of a generator that nothing seeds
        if noise > tolerance_of(self._learner) * usual.norm():
            return [COUNTS_CALLS] * has_moved

        faults: list[Finding] = []
        for fault, values in trials:
            with contextlib.suppress(Exception):  # a counter may be an index
                if (self._gradient(batch, examples, values) - usual).norm() > 1e-4 * usual.norm() + 10 * noise:
                    faults.append(fault)
        return faults

    def _other_epoch(self, loop: Loop, is_plateau: bool) -> dict[Variable, Any]:
        """Other values for what a step might read. A schedule has been played to its end by now, while a plateau is at its start."""
        groups = loop.optimizer.param_groups
        rates = [group["lr"] / 10 if is_plateau else max(played, key=lambda rate: abs(rate - group["lr"]))
                 for group, played in zip(groups, loop.rates)]
        changes = [(group, "lr", rate) for group, rate in zip(groups, rates)]
        for part in map(vars, loop_schedule.parts_of(loop.scheduler)):
            changes += [(part, "last_epoch", LATE_CALL if is_plateau else 0), (part, "_step_count", 1), (part, "_last_lr", rates)]

        self._holders.update((id(holder), holder) for holder, _, _ in changes)
        return {(id(holder), key): value for holder, key, value in changes if key in holder}

    def _gradient(self, batch: Any, examples: int, values: dict[Variable, Any]) -> torch.Tensor:
        """The gradient with these values, and always with the same random numbers."""
        learner, present = self._learner, self._values()
        random.seed(0)
        np.random.seed(0)
        torch.manual_seed(0)
        for generator in self._generators:
            generators.seed(generator, 0)

        try:
            self._assign(values)
            with state.unchanged(learner.model):
                learner.train_mode()
                learner.zero_grad()
                if (loss := learner.loss(copy.deepcopy(batch), examples).mean).requires_grad:
                    loss.backward()
            return flat_gradient(learner)
        finally:
            self._assign({variable: present[variable] for variable in values})


def _items(holder: Any) -> Iterator[tuple[Any, Any]]:
    """The entries of a dict, list or cell. Of a long one, which may hold data, only the first."""
    if isinstance(holder, dict):
        yield from itertools.islice(holder.items(), generators.MAX_OBJECTS)
    elif isinstance(holder, list):
        yield from enumerate(holder[:loss_modules.MAX_ITEMS])
    else:
        with contextlib.suppress(AttributeError, ValueError):  # it is no cell, or an empty one
            yield None, holder.cell_contents


def _lies_between(old: torch.Tensor, new: torch.Tensor, goal: torch.Tensor) -> bool:
    """Whether the line from old through new goes on to the goal."""
    if old.shape != new.shape:
        return False
    part = (new - old).norm() / (goal - old).norm()
    return bool(part <= 1.01 and (old + (new - old) / part - goal).norm() <= 0.03 * goal.norm())


def _is_number(value: Any) -> bool:
    return type(value) in (bool, int, float) and value == value


def _sample(value: torch.Tensor) -> torch.Tensor:
    return value.detach()[:SAMPLE].flatten()[:SAMPLE].cpu().double().nan_to_num() if value.ndim else _sample(value[None])
