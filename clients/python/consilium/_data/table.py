"""Turns the rows of a hospital's table into the examples that the short form of consilium.fit learns from."""
import math
from collections.abc import Sequence
from typing import Optional

import torch

from .._node import corrections, findings
from .._node.findings import Finding
from .._node.start import Start
from .images import Reader
from .pooled import pooled


class Table:
    """The inputs and the outcome of each row. Every input that is a file becomes an argument of the model, and all other inputs
    form one last argument: numbers scaled from their range in the dictionary to [-1, 1], and categories one-hot. After standardise,
    numeric inputs and a numeric outcome are scaled by their pooled mean and standard deviation instead.

    With indicates_missing, a missing number is 0 on its scale, and each number is followed by an indicator, which is then 1. Each
    category has a last level for a missing value. Both are there whether or not a value is missing, so the shape is the same everywhere."""

    def __init__(self, study: Start, cells: dict[str, list[str]], inputs: Sequence[str], outcome: str,
                 indicates_missing: bool = False) -> None:
        for name in (*inputs, outcome):
            if name not in cells:
                raise SystemExit(f"the table has no variable {name!r}; it has {', '.join(cells)}" if cells else
                                 "the program gets no table: name a table or a folder of images, and in a study its dictionary")

        self._cells, self._levels, self._ranges = cells, study.levels, study.ranges
        self.inputs, self._outcome, self._indicates_missing = inputs, outcome, indicates_missing
        # The file variables whose DICOM files are scaled to [0, 1], like the pictures among which they may stand.
        self._unit_scale = study.unit_scale
        self._files = [name for name in inputs if name in study.files]
        # The loop raises for the first variable that is no file, category or number.
        for name in {*inputs, outcome} - {*self._files, *self._levels, *self._ranges}:
            raise SystemExit(f"variable {name!r} is neither a number nor a category, and cannot be learnt from or predicted: "
                             "prepare it yourself, from consilium.patients()")

        self.standardised: dict[str, tuple[float, float]] = {}  # the mean and the standard deviation, by input
        self.standardised_outcome: Optional[tuple[float, float]] = None  # likewise
        self.has_raw_outcome = False  # it is a number that is not scaled at all
        self.rows = len(cells[outcome])
        self.classes: list[str] = self._levels.get(outcome, [])  # none for a number
        # A new patient has no outcome yet.
        self._labels = {level: torch.tensor(i, device="cpu") for i, level in enumerate(["", *self.classes], -1)}

    def standardise(self, study: Start) -> None:
        """Asks for the pooled statistics of the numeric variables. A constant one is only centred."""
        numbers = [name for name in self.inputs if name in self._ranges and name != self._outcome]
        if self.scales_outcome() and corrections.request(study, corrections.STANDARDISED_OUTCOME):
            numbers.append(self._outcome)
        if not numbers:
            raise SystemExit("standardise=True applies to numeric variables, and there are none: leave it out")

        for name, found in pooled(*numbers).items():
            half = self.scale(name)[1]
            self.standardised[name] = found.mean, found.sd if found.sd > 1e-9 * half else half
        self.standardised_outcome = self.standardised.pop(self._outcome, None)

    def scales_outcome(self) -> bool:
        return self._outcome in self._ranges and not self.classes and not self.has_raw_outcome

    def find_faults(self) -> list[Finding]:
        """Findings for the program's author."""
        if self._outcome not in self.inputs:
            return []
        return [findings.warning(f"The outcome {self._outcome[:100]} is also among the inputs, so the model can simply copy it, and its "
                                 "metrics mean nothing. Remove it from inputs.")]

    def has_inputs(self, row: int) -> bool:
        return all(self._cells[name][row] for name in (self._files if self._indicates_missing else self.inputs))

    def is_complete(self, row: int) -> bool:
        return self.has_inputs(row) and self._cells[self._outcome][row] != ""

    def check_outputs(self, outputs: int) -> None:
        """Refuses a model whose number of outputs does not fit the outcome."""
        classes = len(self.classes)
        if outputs != max(classes, 1) and (classes, outputs) != (2, 1):
            hint = "If this table lacks some, name the study's dictionary with --dictionary"
            wanted = f"{classes} classes. {hint}" if classes else "one number"
            raise SystemExit(f"the model has {outputs} outputs, and the outcome has {wanted}")

    def scale(self, name: Optional[str] = None) -> tuple[float, float]:
        """The centre and the unit of a number, by default the outcome: its mean and standard deviation, or else the middle and half
        the width of its range."""
        name = name or self._outcome
        if name == self._outcome and self.has_raw_outcome:
            return 0.0, 1.0
        if joint := self.standardised_outcome if name == self._outcome else self.standardised.get(name):
            return joint
        low, high = self._ranges[name]
        return ((low + high) / 2, (high - low) / 2) if high > low else (0.0, 1.0)

    def _encode(self, name: str, row: int) -> list[float]:
        cell = self._cells[name][row]
        values = [float(cell == level) for level in self._levels[name]] if name in self._levels else [self._scaled(name, cell) if cell else 0.0]
        return [*values, float(not cell)] if self._indicates_missing else values

    def _scaled(self, name: str, cell: str) -> float:
        centre, unit = self.scale(name)
        return (float(cell) - centre) / unit

    def arguments(self, row: int, reader: Reader) -> list[torch.Tensor]:
        numbers = [x for name in self.inputs if name not in self._files for x in self._encode(name, row)]
        files = [reader(self._cells[name][row], name in self._unit_scale) for name in self._files]
        return files + ([torch.tensor(numbers, device="cpu")] if numbers else [])

    def target(self, row: int) -> torch.Tensor:
        """A class is its index among the dictionary's levels, so it is the same at a hospital that lacks other classes."""
        cell = self._cells[self._outcome][row]
        if self.classes:
            return self._labels[cell]
        return torch.tensor(self._scaled(self._outcome, cell) if cell else math.nan, device="cpu")


class Rows(torch.utils.data.Dataset):
    """Some rows of a table, each as the model's arguments followed by the target."""

    def __init__(self, table: Table, rows: list[int], reader: Reader) -> None:
        self.table, self.rows, self.reader = table, rows, reader

    def __len__(self) -> int:
        return len(self.rows)

    def __getitem__(self, i: int) -> tuple[torch.Tensor, ...]:
        return (*self.table.arguments(self.rows[i], self.reader), self.table.target(self.rows[i]))
