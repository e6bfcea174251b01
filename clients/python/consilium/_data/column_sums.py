"""The moments of a script's own columns over all hospitals. node/trainer/scaler.go has the sums."""
import hashlib, multiprocessing
from typing import Any, Optional

import numpy as np

from . import scaler_rules
from .._node.notes import noted
from .._node.start import Start

MAX_COLUMNS = 5000  # of all calls, whose summaries have to fit the header of a frame
MAX_VALUE = 1e20


def announce(caller: str, x: np.ndarray, names: list[str],
             bounds: Optional[tuple[np.ndarray, np.ndarray]]) -> Optional[list[dict[str, Any]]]:
    """Announces some columns to the node, and returns their joint figures once it has summed them. bounds are the lows and the highs."""
    from .._node import launch  # only here, since importing it may take over standard output
    if multiprocessing.parent_process():
        raise SystemExit(f"{caller} is used in a worker process: use it in the main one, without n_jobs")
    study = Start.of(launch.first_frame())
    if not study.pools_scalers:
        raise SystemExit(f"{caller} needs hospital-node 0.15.0 or later: upgrade the node")
    if noted.is_described:
        raise SystemExit(f"{caller} gets its values after the training has begun, when the hospitals can no longer sum them: move "
                         "that above consilium.fit or run, and use only the result from there on")

    fits = noted.scaler_inputs
    if len(names) + sum(len(fit["columns"]) for fit in fits) > MAX_COLUMNS:
        raise SystemExit(f"{caller} takes at most {MAX_COLUMNS} columns in all: scale the others by fixed numbers")
    if len(huge := np.flatnonzero((np.abs(x) > MAX_VALUE).any(0))):
        raise ValueError(f"the scaler's column {names[huge[0]] or huge[0]} has a value beyond {MAX_VALUE:g}: replace it by NaN")

    own, digest = [], hashlib.sha256()
    for name, column in zip(names, x.T):
        values = np.sort(column[~np.isnan(column)] + 0.0)  # neither the rows' order nor the sign of zero matters
        digest.update(values.tobytes())
        own.append(_summarise(name, values))
    if bounds is not None:
        for summary, bounded in zip(own, _sum_bounded(x, *bounds)):
            summary.update(bounded)
    fits.append({"columns": own, "rows": len(x), "digest": digest.hexdigest()})

    if not study.scalers:  # the rules are checked before there are any figures
        noted.scaled_columns += scaler_rules.check(x, fits[-1], noted.scaled_columns, study.rows)

    joint = study.scalers[len(fits) - 1:]
    return joint[0] if joint and len(joint[0]) == len(own) else None  # the node refuses other columns before any round


def _sum_bounded(x: np.ndarray, low: np.ndarray, high: np.ndarray) -> list[dict[str, Any]]:
    """Each column's bounds, and its sums of 1, u and 2u² − 1, where u from −1 to 1 is a value's position between them."""
    u = np.clip((x - (low + high) / 2) / ((high - low) / 2), -1, 1)
    sums = np.stack([(~np.isnan(u)).sum(0), np.nansum(u, 0), np.nansum(2 * u * u - 1, 0)], 1)
    return [{"bounds": [low[i], high[i]], "bounded": sums[i].tolist()} for i in range(x.shape[1])]


def _summarise(name: str, values: np.ndarray) -> dict[str, Any]:
    uncommon = scaler_rules.count_uncommon(values)
    mean, variance = (values.mean(), values.var()) if uncommon else (values[:1].sum(), 0)
    return {"name": name, "count": len(values), "mean": float(mean), "variance": float(variance), "uncommon": uncommon}
