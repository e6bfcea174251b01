"""consilium.pooled: statistics over the training patients of all hospitals, in place of those of one hospital's rows."""
import dataclasses, math, os
from typing import Any, Union

from .._model import file
from .._node.notes import noted


@dataclasses.dataclass(frozen=True)
class Statistics:
    """A variable, over the training rows that have a value.

    count is the number of these rows. A number has its mean, and its standard deviation sd with the divisor n − 1. A category has
    counts instead, one for each level, in the order in which consilium.patients numbers them.

    With differential privacy, se is the standard error that the noise gives the mean, or each of the counts. rough says that the
    noise is large beside these figures, of which the results warn; sd can then be many times too large."""
    count: float
    mean: float = math.nan
    sd: float = math.nan
    counts: tuple[float, ...] = ()
    se: float = 0.0
    rough: bool = False


def pooled(*names: str, results: Union[str, os.PathLike, None] = None) -> dict[str, Statistics]:
    """The Statistics of some variables over the training patients of all hospitals, by name.

        age = consilium.pooled("age")["age"]
        x = (row["age"] - age.mean) / age.sd

    Call it before fit or run. The nodes sum the figures once, before the program starts, and store them with the model. With
    differential privacy they are noisy, and count patients. While a program is packed they are stand-ins that follow from the
    dictionary, so they must not enter the model's state_dict.

    Outside a node, results names a folder of results or a model's file, whose figures are returned."""
    if results is not None:
        known, lack = file.preprocessing(results).get("pooled", {}), f"the model in {results} was trained without them"
    else:
        from .._node import launch  # only here, since importing it may take over standard output
        study = launch.start()
        known, lack = study.pooled, "they were not asked for when the program was packed: call consilium.pooled before fit"
        if not study.rows:
            raise SystemExit("the program gets no table for consilium.pooled: name a table, and in a study its dictionary. A script that "
                             "reads a folder has consilium.StandardScaler and consilium.counts")
        for name in names:
            if name not in study.levels and name not in study.ranges:
                raise SystemExit(f"variable {name!r} is neither a number nor a category of the table, so consilium.pooled cannot sum it")
        noted.pooled_variables.extend(name for name in dict.fromkeys(names) if name not in noted.pooled_variables)

    for name in names:
        if name not in known:
            raise SystemExit(f"there are no pooled statistics of {name!r}, because {lack}")
    return {name: _statistics(known[name]) for name in names}


def _statistics(figures: dict[str, Any]) -> Statistics:
    found = Statistics(**figures)
    return dataclasses.replace(found, mean=math.nan, sd=math.nan, counts=tuple(found.counts)) if found.counts else found
