"""What the disclosure rules have to know about the rows of a scaler. node/trainer/scaler_rules.go sums it over the hospitals."""
from __future__ import annotations

import collections, contextlib, csv, functools, io
from typing import Any

import numpy as np

MIN_DISTINCT_ROWS = 25  # from which equal rows count as copies
MIN_SINGLE_ROWS = 10  # that occur only once, likewise
MAX_LEVELS = 9  # of a column of flags or scores
SCORE_STEP = 0.25  # its multiples may be scores or doses that many patients share, such as 2.5 and 5
DOMINANCE = 1e6  # of one row's square over the sum of the others'
MAX_COMPARED = 8  # earlier columns for each column, so that wide scalers do not take quadratic time
MIN_SHARED_VALUES = 10  # distinct ones, by which two columns are recognised in any order of their rows
MIN_UNCOMMON = 5  # values, without which even the same order may be chance


def count_uncommon(values: np.ndarray) -> int:
    """Returns how many values differ from the commonest."""
    return len(values) - int(np.unique(values, return_counts=True)[1].max(initial=0))


class Column:
    """A column that a scaler was fitted to. is_original marks the rows that are no copies of earlier ones."""

    def __init__(self, cells: np.ndarray, is_original: np.ndarray) -> None:
        is_present = ~np.isnan(cells)
        self.cells, self.values, self.originals = cells, cells[is_present], cells[is_present & is_original]
        self.levels, self.counts = np.unique(self.values, return_counts=True)
        self.uncommon = len(self.values) - int(self.counts.max(initial=0))
        self.mean = self.values.sum() / max(len(self.values), 1)
        self.deciles = np.quantile(self.values if len(self.values) else [0], np.arange(1, 10) / 10)

    def is_dominated(self) -> bool:
        """Reports whether the totals are nearly one row's value. Beside rows that are all equal, that row is merely uncommon."""
        largest = np.abs(self.values).max(initial=0)
        others = self.values[np.abs(self.values) < largest]
        is_alone = np.count_nonzero(np.abs(self.originals) == largest) == 1
        return bool(is_alone and count_uncommon(others) and largest**2 > DOMINANCE * np.square(others).sum())

    def differing_rows(self, other: Column) -> int | None:
        """Returns by how many rows two columns differ, or None if they do not seem to describe the same patients.

        If a script scales its table, drops an outlier and scales the rest, the difference of the two totals is that patient's row."""
        # Lab values are recognised in any order: one column is a part of the other, as after a split, or they share most of their rows.
        shared, here, there = np.intersect1d(self.levels, other.levels, assume_unique=True, return_indices=True)
        common = np.minimum(self.counts[here], other.counts[there])
        fewer, more = sorted([self._surplus(here, common), other._surplus(there, common)])
        if len(shared) >= MIN_SHARED_VALUES:
            return more if not fewer or 2 * more <= common.sum() else None

        # Two flags often have nearly the same counts by chance, so they also need the same order: a few cells are changed, as by
        # clipping, or the shorter column is the longer one without some rows.
        short, long = sorted([self, other], key=lambda column: len(column.cells))
        if len(short.cells) == len(long.cells):
            changed = np.count_nonzero(~np.isclose(short.cells, long.cells, 0, 0, equal_nan=True))
            return more if MIN_UNCOMMON * changed <= short.uncommon else None
        if common.sum() < len(short.values) or short.uncommon < MIN_UNCOMMON:
            return None
        rest = iter(long.values.tolist())
        return more if all(value in rest for value in short.values.tolist()) else None

    def _surplus(self, shared: np.ndarray, common: np.ndarray) -> int:
        """Returns the rows that are left without the common counts of the shared levels, but no more than have such values as originals."""
        left = self.counts.copy()
        left[shared] -= common
        return int(min(left.sum(), np.isin(self.originals, self.levels[left > 0]).sum()))


def find_originals(x: np.ndarray, table: str = "") -> np.ndarray:
    """Marks the first of equal rows, or all rows where different patients have equal ones. table is the hospital's, as CSV.

    Oversampling turns the only patient with a dose into nine rows, which would pass for nine patients and let that dose be summed."""
    rows = np.ascontiguousarray(np.where(np.isnan(x), np.inf, x + 0.0))  # as bytes, NaN and 0 have several forms
    _, first, counts = np.unique(rows.view(f"V{rows.itemsize * rows.shape[1]}"), return_index=True, return_counts=True)

    # Rows with an age or a lab value hardly agree by chance, so equal ones are copies. So they are if every row occurs, say, 12 or 24
    # times, although counts that are all equal may be those of a balanced design.
    is_multiplied = np.gcd.reduce(counts) > 1 and np.ptp(counts) > 0
    has_many_rows = len(first) >= MIN_DISTINCT_ROWS and (is_multiplied or not _agree_by_chance(rows))
    is_varied = has_many_rows or np.count_nonzero(counts == 1) >= MIN_SINGLE_ROWS

    # Otherwise patients can share scores such as 0, 2.5 and 5, and doses such as 0.1 and 0.2 if the table has these as often.
    is_original = np.full(len(x), not is_varied and _are_shared(rows, table))
    is_original[first] = True
    return is_original


def _are_shared(rows: np.ndarray, table: str) -> bool:
    """Reports whether each column has only scores, or has no value more often than one variable of the table has it."""
    others = [_count_values(cells) for cells in rows.T if not np.array_equal(cells / SCORE_STEP, np.round(cells / SCORE_STEP))]
    variables = _count_variables(table) if others else []
    return all(any(not counts - variable for variable in variables) for counts in others)


def _count_values(cells: np.ndarray) -> collections.Counter[float]:
    return collections.Counter(_rounded(cells[np.isfinite(cells)]).tolist())


@functools.lru_cache(1)
def _count_variables(table: str) -> list[collections.Counter[float]]:
    """Counts the values of each numeric variable."""
    csv.field_size_limit(max(len(table), csv.field_size_limit()))  # free text may be long
    found = []
    for _, *cells in zip(*filter(None, csv.reader(io.StringIO(table)))):
        with contextlib.suppress(ValueError):
            found.append(_count_values(np.array([cell for cell in cells if cell], float)))
    return found


def _rounded(values: np.ndarray) -> np.ndarray:
    """Values are compared as float32, to which a script may have converted some of them for PyTorch."""
    return values.astype(np.float32).astype(float)


def _agree_by_chance(rows: np.ndarray) -> bool:
    """Reports whether the columns are flags or scores, such as a category's dummies, in which a row would have a twin if they were
    independent."""
    shares = [np.unique(cells, return_counts=True)[1] / len(rows) for cells in rows.T]
    return all(len(share) <= MAX_LEVELS for share in shares) and bool(len(rows) * np.prod([share @ share for share in shares]) >= 1)


def check(x: np.ndarray, fit: dict[str, Any], earlier: list[Column], table: str = "") -> list[Column]:
    """Adds its findings to the summary of a fit to x, and returns the columns. The frame's header is limited, so zeros are left out."""
    is_original = find_originals(x, table)
    columns = [Column(_rounded(cells), is_original) for cells in x.T]
    fit.update(checked=True, copies=int(np.count_nonzero(~is_original)))

    deciles, means = np.array([other.deciles for other in earlier]).reshape(-1, 9), np.array([other.mean for other in earlier])
    for column, summary in zip(columns, fit["columns"]):
        if copies := column.uncommon - count_uncommon(column.originals):
            summary["copies"] = copies
        if column.is_dominated():
            summary["dominated"] = True

        nearest = np.lexsort([np.abs(means - column.mean), np.abs(deciles - column.deciles).sum(1)])[:MAX_COMPARED]
        if differing := [rows for i in nearest if (rows := column.differing_rows(earlier[i])) is not None]:
            summary["differing"] = min(differing)
    return columns
