"""consilium.patients: the hospital's table as rows for a Dataset."""
import functools
from typing import Any, Optional

from .._node import launch
from .._node.notes import noted
from .._node.start import Start

Row = dict[str, Any]


def patients() -> tuple[list[Row], list[Row]]:
    """The rows to learn from and the rows to test on, each {variable: value}. All rows of one patient are on the same side.

    A number is a float, and a category the index of its level in the dictionary, whichever levels occur at this hospital. A file is
    its absolute path, a date is "2026-05-31", free text is a string, and a missing value is None."""
    study, cells = launch.start(), launch.cells()
    if not cells:
        raise SystemExit("the program gets no table: name a table or a folder of images, and in a study its dictionary")

    columns = [[_value(study, name, cell) for cell in column] for name, column in cells.items()]
    rows = [dict(zip(cells, values)) for values in zip(*columns)]
    learn, test = divide(len(rows))
    noted.has_divided_patients = True
    return [rows[i] for i in learn], [rows[i] for i in test]


def _value(study: Start, name: str, cell: str) -> Any:
    if not cell:
        return None
    if name in study.levels:
        return study.levels[name].index(cell)
    return float(cell) if name in study.ranges else cell


def divide(rows: int) -> tuple[list[int], list[int]]:
    """The numbers of the training rows and of the test rows, as the node has marked them."""
    # The node sends "1" for each test row and "0" for each other. A table for predictions has no marks.
    marks = launch.start().test.ljust(rows, "0")
    return [i for i in range(rows) if marks[i] != "1"], [i for i in range(rows) if marks[i] == "1"]


def patient_of(row: int) -> int:
    return patients_of([row])[0]


def patients_of(rows: list[int]) -> list[int]:
    """For each row, a number that the rows of one patient share. Where no column identifies patients, each row is one."""
    serials = launch.start().patients
    return [serials[row] if serials else row for row in rows]


@functools.cache
def patients_of_rows() -> tuple[Optional[list[int]], Optional[list[int]]]:
    """The patient of each row that patients() returns, or None where the program gets no table."""
    study = launch.start()
    if not study.rows:
        return None, None
    learn, test = divide(len(study.test))
    return patients_of(learn), patients_of(test)
