"""What consilium.fit returns."""
import collections, math
from collections.abc import Mapping, Sequence
from typing import Any, Optional


class History(dict[str, list[float]]):
    """The joint test metrics by name, each with a value for every epoch that was run. It is NaN where the results have none.

    best_epoch is the epoch whose model was kept. It counts from 1, and 0 is the untrained model."""
    best_epoch: Optional[int] = None  # None if the node does not say

    @classmethod
    def of(cls, frame: Optional[Mapping[str, Any]], metrics: Sequence[str]) -> "History":
        if not frame:
            return cls({name: [] for name in metrics})

        epochs = [frame["metrics"].get(str(epoch + 1), {}) for epoch in range(frame["epochs"])]
        history = cls({name: [float(found.get(name, math.nan)) for found in epochs] for name in metrics})
        history.best_epoch = frame["kept"]
        return history

    def __reduce__(self) -> Any:
        """A checkpoint with the history has to load without this library, and under weights_only."""
        return collections.OrderedDict, (), vars(self), None, iter(self.items())

    def __missing__(self, name: str) -> list[float]:
        raise KeyError(f"consilium.fit has no figures named {name!r}, but only these joint test metrics: {', '.join(self)}")
