"""Takes a script's DataLoader apart, since the nodes decide when a batch is drawn, and how large each hospital's share is."""
import hashlib
from typing import Any, NamedTuple, Optional

import numpy as np
import torch
from torch.utils.data import (DataLoader, IterableDataset, RandomSampler, SequentialSampler, SubsetRandomSampler, TensorDataset,
                              WeightedRandomSampler)

from .._node.refusal import CannotHonour
from .sampler import Sampler

_MAX_COLUMNS = 9  # tensors of a full batch; a longer tuple has enough items to be a Dataset
_PLAIN_LOADER = "write DataLoader(dataset, batch_size=…, shuffle=True)"


class Source(NamedTuple):
    dataset: Any
    loader: Any = None  # the DataLoader, if there is one
    is_full_batch: bool = False
    sampler: Optional[Sampler] = None  # if the loader's is weighted


def is_full_batch(data: Any) -> bool:
    """Whether the data are a few arrays with a row for each example, such as (x, y)."""
    return isinstance(data, tuple) and 0 < len(data) <= _MAX_COLUMNS and all(getattr(part, "ndim", 0) > 0 for part in data)


def unwrap(data: Any, name: str) -> Source:
    """name is that of fit's argument."""
    if is_full_batch(data):
        tensors = [part if isinstance(part, torch.Tensor) else torch.tensor(np.asarray(part), device="cpu") for part in data]
        if len(set(map(len, tensors))) > 1:
            raise CannotHonour(f"tensors of different lengths in {name}", "give each a row for every example")
        return Source(TensorDataset(*tensors), is_full_batch=True)

    dataset = data.dataset if isinstance(data, DataLoader) else data
    is_indexed = hasattr(dataset, "__getitem__") and hasattr(dataset, "__len__") and not isinstance(dataset, IterableDataset)
    if data is not None and not is_indexed:
        raise CannotHonour(f"the {type(dataset).__name__} in {name}, whose examples have no index",
                           f"make a list or a Dataset of single examples, and {_PLAIN_LOADER}")
    if not isinstance(data, DataLoader):
        return Source(data)

    _check_loader(data, name)
    sampler = _weighted_sampler(data, name)
    return Source(dataset, data, data.batch_size == len(dataset) == len(data.sampler), sampler)


def digest_classes(*datasets: Any) -> str:
    """A digest of how Datasets such as ImageFolder have numbered the classes that they found, or "" if they do not say."""
    numberings = sorted({numbering for dataset in datasets for numbering in _numberings(dataset)})
    return hashlib.sha256(repr(numberings).encode()).hexdigest() if numberings else ""


def _numberings(dataset: Any, depth: int = 3) -> list[str]:
    """Those of a Dataset, or of the ones that it wraps, as a Subset does."""
    if isinstance(getattr(dataset, "class_to_idx", None), dict):
        return [repr(sorted((str(name), str(number)) for name, number in dataset.class_to_idx.items()))]

    parts = dataset.datasets if isinstance(dataset, torch.utils.data.ConcatDataset) else getattr(dataset, "__dict__", {}).values()
    return [found for part in parts if depth and isinstance(part, torch.utils.data.Dataset) for found in _numberings(part, depth - 1)]


def _check_loader(loader: Any, name: str) -> None:
    sampler = loader.sampler
    if type(loader).__iter__ is not DataLoader.__iter__:
        raise CannotHonour(f"the {type(loader).__name__} in {name}, which makes its own batches", _PLAIN_LOADER)
    if not loader.batch_size:
        raise CannotHonour(f"a batch_sampler, or batch_size=None, in {name}", _PLAIN_LOADER)
    if type(sampler) is SubsetRandomSampler:
        raise CannotHonour(f"the SubsetRandomSampler in {name}",
                           "write DataLoader(torch.utils.data.Subset(dataset, indices), batch_size=…, shuffle=True)")
    is_plain = type(sampler) in (RandomSampler, SequentialSampler) and len(sampler) == len(loader.dataset)
    if not is_plain and type(sampler) is not WeightedRandomSampler:
        raise CannotHonour(f"the {type(sampler).__name__} in {name}", f"{_PLAIN_LOADER}. To balance classes, train with a "
                           "WeightedRandomSampler whose weights follow from consilium.counts(labels, classes)")


def _weighted_sampler(loader: Any, name: str) -> Optional[Sampler]:
    sampler = loader.sampler
    if type(sampler) is not WeightedRandomSampler:
        return None
    if name != "data":
        raise CannotHonour(f"the WeightedRandomSampler in {name}, since each test example counts once", _PLAIN_LOADER)
    if not sampler.replacement:
        raise CannotHonour("a WeightedRandomSampler without replacement", "leave out replacement=False")

    weights = sampler.weights.detach().cpu().double().numpy()
    if weights.shape != (len(loader.dataset),) or not len(weights) or not (np.isfinite(weights) & (weights >= 0)).all():
        raise CannotHonour("the weights of the WeightedRandomSampler", "give each example a finite one of at least 0, as in "
                           "(1 / consilium.counts(labels, classes))[labels]")
    return Sampler(weights, int(sampler.num_samples))
