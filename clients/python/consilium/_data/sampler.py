"""A script's WeightedRandomSampler. A hospital draws by its own examples' weights, and counts by their sum, as in the pooled sampler."""
import math
from collections.abc import Collection
from typing import Any, Optional

import numpy as np

from .._node.refusal import CannotHonour

MIN_DISTINCT = 10  # examples in a draw, which hide each other as those of any batch do
MAX_ADDED = 2000  # draws, to reach that number
MAX_DIVISOR = 10  # of a num_samples such as len(dataset) // 4
CLASS_WEIGHTS = "write counts = consilium.counts(labels, classes), and CrossEntropyLoss(weight=torch.tensor(counts.mean() / counts))"


class Sampler:
    """weights has a finite number of at least 0 for each example, and draws is num_samples."""

    def __init__(self, weights: np.ndarray, draws: int) -> None:
        self.weights, self.draws = weights, draws

    def describe(self) -> dict[str, Any]:
        """The table [loop.sampler] of program.toml. passes is 0 unless the draws seem to follow the length of the Dataset."""
        examples = len(self.weights)
        fractions = (1 / divisor for divisor in range(2, MAX_DIVISOR + 1) if examples // divisor == self.draws)
        return dict(draws=self.draws, passes=next(fractions, 0) if self.draws % examples else self.draws // examples)

    def draw(self, share: int, seed: int, without: Collection[int] = ()) -> list[int]:
        """At least share examples, in random order. It is the same at all ranks, and after a restart.

        The sampling is systematic (Madow 1949): equally spaced points fall on the shuffled weights. So an example is drawn as often
        as it is expected to be, rounded up or down, and the size alone can ensure enough distinct ones. Drawing again until there are
        enough would favour the light examples."""
        weights = self.weights.copy()
        weights[list(without)] = 0
        size = _size_for(weights, share)
        if size is None:
            raise CannotHonour(f"a WeightedRandomSampler that gives nearly all weight to fewer than {MIN_DISTINCT} of this hospital's "
                               "examples", f"leave it out. To balance classes, {CLASS_WEIGHTS}")

        random = np.random.default_rng(seed)
        order = random.permutation(np.flatnonzero(weights))
        ends = np.cumsum(weights[order])
        points = (random.random() + np.arange(size)) * (ends[-1] / size)
        return random.permutation(order[np.searchsorted(ends[:-1], points, "right")]).tolist()

    def mean_weight(self, unreadable: Collection[int]) -> float:
        return float(np.delete(self.weights, list(unreadable)).mean())


def blur(share: int, seed: int) -> float:
    """A secret factor with a mean of 1, which varies as much as the hospital's part of a pooled sampler's batch would.

    The nodes sum the hospitals' denominators exactly. If each were a hospital's total weight times a factor of its own, such as its
    sampling fraction, that sum could be solved for every hospital's count of events (node/trainer/update_denominator.go)."""
    return float(np.random.default_rng([seed, 1]).gamma(share) / share)


def _size_for(weights: np.ndarray, share: int) -> Optional[int]:
    """The first size from share on at which the heaviest examples, one fewer than MIN_DISTINCT, cannot take all the points."""
    if np.count_nonzero(weights) < MIN_DISTINCT:
        return None
    heaviest = (np.partition(weights, 1 - MIN_DISTINCT)[1 - MIN_DISTINCT:] / weights.sum()).tolist()
    rounding = 1e-12  # which must not turn a whole expectation into the next one
    sizes = range(share, share + MAX_ADDED)
    return next((size for size in sizes if sum(math.ceil(size * part - rounding) for part in heaviest) < size), None)
