"""What the library has noted about its program in this launch."""
import dataclasses
from typing import Any


@dataclasses.dataclass
class Notes:
    is_seeded: bool = False  # with the study's seed
    has_read_table: bool = False  # the program has called table or patients
    has_divided_patients: bool = False  # it has called patients
    has_loop: bool = False  # fit has taken the place of its loop
    has_untyped_autocast: bool = False  # fit has chosen the type of an autocast for a GPU
    is_described: bool = False  # the node has the untrained model
    requested_corrections: list[str] = dataclasses.field(default_factory=list)
    pooled_variables: list[str] = dataclasses.field(default_factory=list)  # that the program has named to consilium.pooled
    scaler_inputs: list[dict[str, Any]] = dataclasses.field(default_factory=list)  # a summary for each fit of a scaler
    scaled_columns: list[Any] = dataclasses.field(default_factory=list)  # of these fits, for the comparison with later ones


noted = Notes()
