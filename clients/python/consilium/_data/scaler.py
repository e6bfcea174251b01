"""consilium.StandardScaler: scikit-learn's scaler, fitted to the rows of all hospitals."""
import copy, importlib.util
from typing import Any

import numpy as np

from .column_sums import MAX_VALUE, announce
from .._node.notes import noted
from .._node.start import Start


class _PlainScaler:
    """Takes the place of scikit-learn's class where that is not installed."""
    mean_: Any
    scale_: Any
    n_features_in_: int

    def __init__(self, *, copy: bool = True, with_mean: bool = True, with_std: bool = True) -> None:
        self.copy, self.with_mean, self.with_std = copy, with_mean, with_std

    def transform(self, X: Any) -> np.ndarray:
        x = self._floats(X)
        x -= self.mean_ if self.with_mean else 0
        x /= self.scale_ if self.with_std else 1
        return x

    def inverse_transform(self, X: Any) -> np.ndarray:
        x = self._floats(X)
        x *= self.scale_ if self.with_std else 1
        x += self.mean_ if self.with_mean else 0
        return x

    def fit_transform(self: Any, X: Any, y: Any = None, **options: Any) -> np.ndarray:
        return self.fit(X, y, **options).transform(X)

    def _floats(self, X: Any) -> np.ndarray:
        x, names = np.asarray(X), _column_names(X)
        if x.shape[1:] != (self.n_features_in_,) or names and names != list(getattr(self, "feature_names_in_", names)):
            raise ValueError(f"the scaler expects the {self.n_features_in_} columns to which it was fitted, in the same order")
        return x.astype(x.dtype if x.dtype.kind == "f" else float, copy=self.copy)


_Base: Any = importlib.import_module("sklearn.preprocessing").StandardScaler if importlib.util.find_spec("sklearn") else _PlainScaler


class StandardScaler(_Base):
    """Standardises each column by its mean and standard deviation over all hospitals, ignoring NaN.

        scaler = consilium.StandardScaler()
        x_train, x_test = scaler.fit_transform(x_train), scaler.transform(x_test)

    Fit it before consilium.fit or run, and to the same rows at every launch. The nodes launch the program once to sum the figures, under
    the disclosure rules. Until then the scaler has stand-ins, so its figures must not enter the model's state_dict.

    With differential privacy the figures are noisy, and need bounds=(low, high): two numbers, or two lists with one for each column.
    A value beyond them counts as the nearer bound in the figures. All hospitals read the bounds, so do not take them from your data.

    A fitted scaler is pickled as scikit-learn's if that is installed, and can then be loaded without this library."""
    bounds: Any = None  # for a scaler from the pickle of an earlier release

    def __init__(self, *, copy: bool = True, with_mean: bool = True, with_std: bool = True, bounds: Any = None) -> None:
        super().__init__(copy=copy, with_mean=with_mean, with_std=with_std)
        self.bounds = bounds

    def fit(self, X: Any, y: Any = None, sample_weight: Any = None) -> "StandardScaler":
        """Takes the figures of the rows that all hospitals pass to this call. y is ignored."""
        if sample_weight is not None or hasattr(X, "toarray"):
            raise SystemExit("consilium.StandardScaler takes neither sample_weight nor a sparse matrix: pass a dense array alone")
        x, names = np.asarray(X, float), _column_names(X)
        if x.ndim != 2 or not x.shape[1]:
            raise ValueError(f"the scaler expects a 2D array with columns, got the shape {x.shape}: for one column, use reshape(-1, 1)")

        bounds = None if self.bounds is None else _checked_bounds(x, self.bounds)
        columns = announce("consilium.StandardScaler", x, names or [""] * x.shape[1], bounds) or _stand_ins(noted.scaler_inputs[-1]["columns"])
        count, mean, variance = (np.array([column[key] for column in columns], float) for key in ("count", "mean", "variance"))
        self.n_features_in_ = x.shape[1]
        self.n_samples_seen_ = count.astype(int) if np.ptp(count) else np.int64(count[0])
        self.mean_ = mean if self.with_mean or self.with_std else None
        self.var_ = variance if self.with_std else None
        self.scale_ = np.where(variance > 0, np.sqrt(variance), 1) if self.with_std else None

        self.__dict__.pop("feature_names_in_", None)
        if names:
            self.feature_names_in_ = np.array(names, object)
        return self

    def partial_fit(self, *args: Any, **kwargs: Any) -> None:
        """Is refused."""
        raise SystemExit("consilium.StandardScaler has no partial_fit: call scaler.fit once, with all rows")

    def __reduce_ex__(self, protocol: Any) -> Any:
        if type(self) is not StandardScaler or _Base is _PlainScaler or not hasattr(self, "scale_"):
            return super().__reduce_ex__(protocol)
        return _Base, (), _Base().__getstate__() | {name: value for name, value in vars(self).items() if name != "bounds"}

    # A copy would otherwise be made like a pickle, and its next fit would cover one hospital.
    def __copy__(self) -> "StandardScaler":
        twin = object.__new__(type(self))
        twin.__dict__.update(vars(self))
        return twin

    def __deepcopy__(self, memo: Any) -> "StandardScaler":
        twin = copy.copy(self)
        twin.__dict__.update(copy.deepcopy(vars(self), memo))
        return twin


# A pickle names the class's module, and this is the name under which every release finds it.
StandardScaler.__module__ = "consilium.data_scaler"


def _column_names(X: Any) -> list[str]:
    names = list(getattr(X, "columns", ()))
    return names if all(isinstance(name, str) for name in names) else []


def _stand_ins(own: list[dict[str, Any]]) -> list[dict[str, Any]]:
    """The checks need inputs of a realistic size, but would take exact figures for a scaler of the hospital's own."""
    return [{**column, "mean": column["mean"] + column["variance"]**0.5 / 8} for column in own]


def _checked_bounds(x: np.ndarray, bounds: Any) -> tuple[np.ndarray, np.ndarray]:
    """The low and the high bound of each column."""
    from .._node import launch  # only here, since importing it may take over standard output
    try:
        low, high = (np.broadcast_to(np.asarray(side, float), x.shape[1]) for side in bounds)
        is_valid = ((-MAX_VALUE <= low) & (low < high) & (high <= MAX_VALUE)).all()
    except (TypeError, ValueError):
        is_valid = False
    if not is_valid:
        raise SystemExit(f"consilium.StandardScaler needs bounds=(low, high): two finite numbers, or two lists of {x.shape[1]}, with each "
                         "low below its high")

    is_packed = Start.of(launch.first_frame()).inspect
    for side, beyond in (low, x < low), (high, x > high):
        if is_packed and not beyond.any() and (x == side).sum(0).min() == 1:
            raise SystemExit("the bounds of consilium.StandardScaler are the extremes of these rows, and would reveal single patients' "
                             "values: write wider, round numbers")
    return low, high
