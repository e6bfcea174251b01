"""Describes the untrained model to the node, and yields its tasks."""
import hashlib, json, math
from collections.abc import Iterable, Iterator
from typing import Any, Optional

from .. import torchrun, version
from . import channel, corrections, frozen, launch, lookups, seeds
from .arrays import array, stored_type
from .notes import noted
from .task import Task, Tensor, floats, shape_of


def rounds(named: Iterable[tuple[str, Any]], metrics: Iterable[str] = (), kinds: Optional[dict[str, str]] = None,
           scores: bool = False, method: str = "", classes: int = 0, outcome: str = "", **fields: Any) -> Iterator[Task]:
    """Yields a Task for each round. named: [(name, array)], the untrained model; metrics: names. kinds says of a tensor that it is
    a "weight", a "statistic", "fixed" or the hospital's "own". With scores, the metric auc is that of all hospitals' scores.
    With the number of classes, from 3 to 32, the study has their confusion matrix; outcome is the variable that is predicted.
    fields are further ones of the frame that describes the model."""
    if launch.is_worker():
        raise SystemExit('a worker process has imported the program and begun to train: put that below `if __name__ == "__main__":`')

    scores, metrics = scores and not classes, list(metrics)
    # Scores imply the metric auc, and classes accuracy. fit has named its AUCs itself, one for each outcome.
    metrics += [name for name, follows in (("auc", scores and method != "fit"), ("accuracy", classes)) if follows and name not in metrics]

    tensors = _describe_model(list(named), kinds or {}, {"type": "model", "metrics": metrics, "scored": scores, "method": method,
                                                   "confusion": classes, "outcome": outcome, **fields})
    while True:
        task = Task(*channel.receive_frame(), tensors, scores, classes)
        # Ranks get different seeds, or they would all draw the same dropout masks.
        seeds.seed_from_entropy(task.entropy + torchrun.RANK)
        yield task


def _describe_model(named: list[tuple[str, Any]], kinds: dict[str, str], head: dict[str, Any]) -> list[Tensor]:
    """Sends the frame that describes the untrained model, and returns its tensors."""
    study = launch.start()
    kinds = kinds if study.kinds else {}  # a study that was packed without kinds shares all tensors
    sizes = {name: math.prod(shape_of(value)) for name, value in named}
    # Frozen tensors travel only as a hash if the study was packed so, or if the model has too many values for the node with them.
    hashes = study.hash_fixed or study.local_frozen or sum(sizes.values()) > study.max_values

    tensors, described, untrained = [], [], []
    for name, value in named:
        kind = kinds.get(name, "")
        if kind == "fixed" and hashes and name not in study.sent_frozen:
            tensors.append(Tensor(name, "", shape_of(value), kind, frozen.Frozen(value, hashed=True)))
            continue

        values, stored = array(value), stored_type(value)
        t = Tensor(name, "F32" if values.dtype.kind == "f" else "I64", list(values.shape), kind,
                    frozen.Frozen(value, hashed=False) if kind == "fixed" else None)
        tensors.append(t)
        described.append(dict(name=name, dtype=t.dtype, shape=t.shape, kind=kind, stored="" if stored == t.dtype else stored))
        untrained.append(floats(values))

    hashed = [(t.name, t.fixed.value) for t in tensors if t.fixed and t.fixed.hashed]
    if hashed and study.local_frozen:
        head["frozen_hashes"] = frozen.hashes(hashed)
        head["fixed_hash"] = hashlib.sha256(json.dumps(head["frozen_hashes"]).encode()).hexdigest()
        if seeds.SHIFTED:
            head["frozen_sizes"] = {name: sizes[name] for name, _ in hashed}
    elif hashed:
        head["fixed_hash"] = frozen.digest(hashed)
    head["hashed_values"] = sum(sizes[name] for name, _ in hashed)
    head["corrections"] = corrections.applied(study)
    head["scalers"] = noted.scaler_inputs
    noted.is_described = True
    lookups.report()

    channel.write_frame({**head, "tensors": described, "loads_fixed": True, "pooled": noted.pooled_variables, "library": version.RELEASE}, untrained)
    return tensors
