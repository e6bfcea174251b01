"""Recognises, from the values alone, examples that were scaled or oversampled by one hospital's own rows. The node's trials on altered
tables give a better answer, where it has a table."""
import contextlib, itertools, sys
from collections.abc import Callable, Iterable, Iterator
from typing import Any

import numpy as np
import torch
from torch.utils._pytree import tree_flatten
from torch.utils.data import default_collate

from .._data import generators
from .._data.batches import Examples

MAX_EXAMPLES = 20_000
MAX_COLUMNS = 1000
MIN_DISTINCT = 10  # values of a column; codes prove nothing
MIN_VARIED = 4  # columns with so many values, in all of which two patients seldom agree
MAX_PARTS = 8  # more arrays of one width are single patients' signals, which may rightly be scaled one by one


def shows_in_examples(*parts: Examples) -> bool:
    return _shows(x for part in parts for x in _load(part.collated, len(part)))


def looks_oversampled(examples: Examples) -> bool:
    """Whether a tenth of the examples are copies, although their values are too varied to coincide. SMOTE makes no copies."""
    if "imblearn.over_sampling" in sys.modules:
        return True

    with contextlib.suppress(Exception):  # images, text, or a sparse tensor
        x = next(_load(examples.collated, len(examples))).reshape(len(examples), -1)
        distinct = x.unique(dim=0)
        varied = [column for column in distinct.T if len(column.unique()) >= MIN_DISTINCT]
        return len(varied) >= MIN_VARIED and len(distinct) <= 0.9 * len(x)
    return False


def shows_in_variables(*functions: Any) -> bool:
    """Looks at the arrays and lists of examples that the functions of a loop can reach, without calling them."""
    found = []
    with contextlib.suppress(Exception):  # an object that resists introspection
        for value in generators.find(functions, (np.ndarray, torch.Tensor, list)):
            if not isinstance(value, list):
                found.append(value)
            elif value and isinstance(value[0], tuple):
                found += _load(lambda indices: default_collate([value[i] for i in indices]), len(value))
    return _shows(found)


def _load(collate: Callable[[Any], Any], count: int) -> Iterator[Any]:
    """Yields the tensors of one batch with all examples, unless these are large, as images are."""
    with contextlib.suppress(Exception):  # examples of different lengths
        if 0 < count <= MAX_EXAMPLES and sum(x.numel() for x in tree_flatten(collate([0]))[0] if torch.is_tensor(x)) <= MAX_COLUMNS:
            yield from tree_flatten(collate(range(count)))[0]


def _shows(arrays: Iterable[Any]) -> bool:
    by_width: dict[int, list[np.ndarray]] = {}
    for array in arrays:
        with contextlib.suppress(Exception):  # text, or a sparse tensor
            is_table = 1 <= array.squeeze().ndim <= 2 and np.prod(array.shape) <= MAX_EXAMPLES * MAX_COLUMNS
            if is_table and len(array) > 1 and not isinstance(array, torch.nn.Parameter):
                x = np.asarray(array.detach().cpu() if torch.is_tensor(array) else array, float).reshape(len(array), -1)
                by_width.setdefault(x.shape[1], []).append(x)

    # The scaler may have been fitted before the rows were split in two.
    return any(_is_scaled(np.concatenate(chosen)) for width, parts in by_width.items() if len(parts) <= MAX_PARTS and width <= MAX_COLUMNS
               for count in (1, 2) for chosen in itertools.combinations(parts, count))


def _is_scaled(x: np.ndarray) -> bool:
    columns = [c[np.isfinite(c)] for c in x.T]
    columns = [c for c in columns if len(np.unique(c)) >= MIN_DISTINCT]
    standard = [c for c in columns if abs(c.mean()) < 1e-5 and min(abs(c.std(ddof=d) - 1) for d in (0, 1)) < 1e-5]
    if len(standard) > len(columns) // 100:  # one of very many may be so by chance
        return True

    # Scores, pixels and clipped values reach fixed bounds too, but many patients share these.
    bounded = [c for c in columns if np.abs(c).max() < 1 + 1e-6]
    spanning = [c for c in bounded if min(abs(c.min()), abs(c.min() + 1)) < 1e-6 and c.max() > 1 - 1e-6]
    by_few = [c for c in spanning if (c == c.max()).sum() <= min(2, len(c) / 50)]
    return len(spanning) == len(bounded) >= 2 and 6 * len(by_few) >= len(spanning)
