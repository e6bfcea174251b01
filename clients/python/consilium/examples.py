"""Turns the rows of a hospital's table into the examples that consilium.fit learns from."""
import importlib, math
from collections.abc import Sequence
from typing import Any, Optional

import numpy as np
import torch


class Table:
    """The inputs and the outcome of each row. Every input that is a file becomes an argument of the model, and all other inputs
    form one last argument: numbers scaled from their range in the dictionary to [-1, 1], and categories one-hot."""

    def __init__(self, study: dict[str, Any], cells: dict[str, list[str]], inputs: Sequence[str], outcome: str) -> None:
        for name in (*inputs, outcome):
            if name not in cells:
                raise SystemExit(f"the table has no variable {name!r}; it has {', '.join(cells)}" if cells else
                                 "the program gets no table: name a table or a folder of images, and in a study its dictionary")

        self._cells, self._levels, self._ranges = cells, study.get("levels", {}), study.get("ranges", {})
        self._inputs, self._outcome = inputs, outcome
        self._files = [name for name in inputs if name in study.get("files", ())]
        for name in {*inputs, outcome} - {*self._files, *self._levels, *self._ranges}:
            raise SystemExit(f"variable {name!r} is neither a number nor a category, and cannot be learnt from or predicted")

        self.rows = len(cells[outcome])
        self.classes: list[str] = self._levels.get(outcome, [])  # none for a number

    def has_inputs(self, row: int) -> bool:
        return all(self._cells[name][row] for name in self._inputs)

    def is_complete(self, row: int) -> bool:
        return self.has_inputs(row) and self._cells[self._outcome][row] != ""

    def scale(self, name: Optional[str] = None) -> tuple[float, float]:
        """The middle and half the width of a number's range; by default the outcome's."""
        low, high = self._ranges[name or self._outcome]
        return ((low + high) / 2, (high - low) / 2) if high > low else (0.0, 1.0)

    def _encode(self, name: str, row: int) -> list[float]:
        cell = self._cells[name][row]
        if name in self._levels:
            return [float(cell == level) for level in self._levels[name]]
        middle, half = self.scale(name)
        return [(float(cell) - middle) / half]

    def arguments(self, row: int, reader: "Reader") -> list[torch.Tensor]:
        numbers = [x for name in self._inputs if name not in self._files for x in self._encode(name, row)]
        return [reader(self._cells[name][row]) for name in self._files] + ([torch.tensor(numbers)] if numbers else [])

    def target(self, row: int) -> torch.Tensor:
        """A class is its index among the dictionary's levels, so it is the same at a hospital that lacks other classes."""
        cell = self._cells[self._outcome][row]
        if self.classes:
            return torch.tensor(self.classes.index(cell) if cell else -1)  # a new patient has no outcome yet
        return torch.tensor(self._encode(self._outcome, row)[0] if cell else math.nan)


class Rows(torch.utils.data.Dataset):
    """Some rows of a table, each as the model's arguments followed by the target."""

    def __init__(self, table: Table, rows: list[int], reader: "Reader") -> None:
        self.table, self.rows, self.reader = table, rows, reader

    def __len__(self) -> int:
        return len(self.rows)

    def __getitem__(self, i: int) -> tuple[torch.Tensor, ...]:
        return (*self.table.arguments(self.rows[i], self.reader), self.table.target(self.rows[i]))


class Reader:
    """Reads a file as a tensor. The transform gets a picture as a PIL image, and any other file as a tensor with channels first."""

    def __init__(self, model: Any, transform: Any) -> None:
        first = next((layer for layer in model.modules() if isinstance(layer, torch.nn.Conv2d)), None)
        self._mode = {1: "L", 3: "RGB"}.get(first.in_channels) if first else None
        self._transform = transform or (lambda image: image)

    def __call__(self, path: str) -> torch.Tensor:
        return _tensor(self._transform(self._open(path)))

    def _open(self, path: str) -> Any:
        name = path.lower()
        if name.endswith(".npy"):
            return _tensor(np.load(path, allow_pickle=False))
        if name.endswith((".nii", ".nii.gz")):
            volume = _needed("nibabel").load(path).get_fdata()
            return _tensor(volume[None] if volume.ndim < 4 else np.moveaxis(volume, -1, 0))
        if name.endswith((".dcm", ".dicom")):
            file = _needed("pydicom").dcmread(path)
            values = file.pixel_array * float(file.get("RescaleSlope", 1)) + float(file.get("RescaleIntercept", 0))
            return _tensor(np.moveaxis(values, -1, 0) if file.get("SamplesPerPixel", 1) > 1 else values[None])

        with _needed("PIL.Image").open(path) as image:
            if image.mode.startswith(("I", "F")):  # more than 8 bits, which a conversion would clip
                return image.copy()
            return image.convert(self._mode or ("L" if image.mode in ("1", "L") else "RGB"))


def _needed(module: str) -> Any:
    try:
        return importlib.import_module(module)
    except ImportError:
        raise SystemExit(f"reading the table's files needs the Python module {module}: install it at this hospital") from None


def _tensor(value: Any) -> torch.Tensor:
    """A PIL image becomes channels × height × width, with integers scaled to [0, 1]. An array keeps its shape and its values."""
    if isinstance(value, torch.Tensor):
        return value

    values = np.array(value, np.float32)
    if hasattr(value, "getbands"):
        values /= {"I": 65535, "F": 1}.get(value.mode[0], 255)
        values = values[None] if values.ndim == 2 else np.moveaxis(values, -1, 0)
    return torch.from_numpy(values)
