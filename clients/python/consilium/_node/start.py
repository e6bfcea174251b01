"""What the node has said in its first frame. node/trainer/process_frames.go explains the fields."""
import dataclasses, math
from collections.abc import Mapping, Sequence
from typing import Any


def _no_entries() -> Any:
    return dataclasses.field(default_factory=dict)


@dataclasses.dataclass(frozen=True)
class Start:
    """A field has its default if the node is too old to know it."""
    study: str = ""
    hospital: str = ""
    number: int = 0  # of the hospital, from 1
    parties: int = 0
    rounds: int = 0
    seed: int = 0
    settings: Mapping[str, Any] = _no_entries()

    # The hospital's table.
    rows: str = ""  # as CSV
    test: str = ""  # "1" for each test row, and "0" for each other
    patients: Sequence[int] = ()  # a serial number for each row
    levels: Mapping[str, list[str]] = _no_entries()
    ranges: Mapping[str, Sequence[float]] = _no_entries()
    files: Sequence[str] = ()
    unit_scale: Sequence[str] = ()

    # Figures of all hospitals.
    pooled: Mapping[str, dict[str, Any]] = _no_entries()
    scalers: Sequence[list[dict[str, Any]]] = ()

    # What this launch is for.
    inspect: bool = False  # the program is only being packed: it is checked and described, and does not train
    validate: bool = False
    trained_by: str = ""
    max_values: float = math.inf

    # What was decided when the program was packed.
    corrections: Sequence[str] = ()
    metrics: Sequence[str] = ()
    scores: bool = False
    confusion: int = 0
    own_loss: bool = False
    epochs: bool = False
    per_example: bool = False  # while it is packed, the program may choose that
    loss_tensors: Sequence[str] = ()
    pooled_buffers: Sequence[str] = ()
    norm_control: float = 0  # κ of _fit/joint_norm.py
    hash_fixed: bool = False
    local_frozen: bool = False
    sent_frozen: Sequence[str] = ()

    # What the node is able to do.
    kinds: bool = False
    takes_options: bool = False
    pools_scalers: bool = False
    trains_alone: bool = False
    indicates_missing: bool = False
    takes_loop: bool = False
    takes_best: bool = False

    @classmethod
    def of(cls, frame: Mapping[str, Any]) -> "Start":
        return cls(**{name: value for name, value in frame.items() if name in cls.__dataclass_fields__ and value is not None})
