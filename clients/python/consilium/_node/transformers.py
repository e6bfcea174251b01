"""Notes what scikit-learn's transformers learn, in the trials that compare hospitals, or the halves of a folder. A node never sets the variable.

A script often keeps only the result of fit_transform, or fits one encoder to each column in turn, so it is too late to look at fit."""
import os, sys, traceback
from typing import Any

from . import imports

IS_WATCHED = "CONSILIUM_COMPARE_FITTED" in os.environ
learnt: dict[str, list[Any]] = {}  # by the transformer's class

_COUNTS = ("n_samples_seen_", "n_samples_", "n_iter_", "sparse_output_")  # they differ rightly
_OTHER_USERS = ("sklearn.metrics", "sklearn.model_selection", "sklearn.utils.class_weight")


def watch() -> None:
    if IS_WATCHED and "sklearn.base" in sys.modules:
        _watch_attributes(sys.modules["sklearn.base"])
    elif IS_WATCHED:
        imports.after_import("sklearn.base", _watch_attributes)


def _watch_attributes(base: Any) -> None:
    def is_other_user(frame: Any) -> bool:
        """A baseline classifier, with the transformers in its pipeline, is fitted to one hospital on purpose."""
        caller = frame.f_locals.get("self")
        is_predictor = isinstance(caller, base.BaseEstimator) and hasattr(caller, "predict")
        return is_predictor or frame.f_globals.get("__name__", "").startswith(_OTHER_USERS)

    def set_attribute(estimator: Any, name: str, value: Any) -> None:
        object.__setattr__(estimator, name, value)
        kind = type(estimator)
        is_learnt = name.endswith("_") and not name.startswith("_") and name not in _COUNTS or name == "_fit_X"  # that of KNNImputer
        is_joint = any(parent.__module__.startswith("consilium.") for parent in kind.__mro__)
        if is_learnt and hasattr(kind, "transform") and not is_joint:
            if not any(is_other_user(frame) for frame, _ in traceback.walk_stack(sys._getframe())):
                learnt.setdefault(kind.__name__, []).append(value)  # a list may still be filled

    base.BaseEstimator.__setattr__ = set_attribute
