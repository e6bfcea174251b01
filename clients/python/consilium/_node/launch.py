"""The first frame of this launch, with the hospital's table. Importing this module may take over standard input and output."""
import copy, csv, io
from typing import Any, Optional

from . import channel, seeds, workers
from .notes import noted
from .start import Start

_frame: Optional[dict[str, Any]] = None
_parents_frame: Optional[tuple[dict[str, Any], bytes]] = None  # in a worker process, the first frame of the program that started it


def first_frame() -> dict[str, Any]:
    """The dict that the program gets, and may change. It does not seed, which would undo a script's own seed."""
    global _frame
    if _frame is None:
        head, rows = _parents_frame or channel.receive_first_frame()
        workers.call_first(_become_worker, copy.deepcopy(head), rows)  # the program may change its settings, and will do so again there
        _frame = {**head, "rows": rows.decode()}
    return _frame


def start() -> Start:
    """The first frame, as the program has left it. The first call seeds the random numbers."""
    study = Start.of(first_frame())
    if not noted.is_seeded:
        noted.is_seeded = True
        seeds.seed(study.seed)
    return study


def start_if_received() -> Start:
    """Is start for code that also runs without a node."""
    return Start.of(_frame or {})


def is_worker() -> bool:
    return _parents_frame is not None


def _become_worker(head: dict[str, Any], rows: bytes) -> None:
    global _parents_frame
    _parents_frame = head, rows


def cells() -> dict[str, list[str]]:
    """The hospital's table as text: {variable: cells}. A missing value is ""."""
    noted.has_read_table = True
    rows = start().rows
    csv.field_size_limit(max(len(rows), csv.field_size_limit()))  # free text may be long
    lines = [line or [""] for line in csv.reader(io.StringIO(rows))]  # a table of one column has empty lines
    return {name: list(column) for name, *column in zip(*lines)}
