"""Keeps the modules importable under the names that they had up to release 0.4.0."""
import importlib, importlib.machinery, sys, types
from typing import Optional

RENAMED = {"batches": "data_batches", "checkpoint": "model_file", "cohort": "data_patients", "examples": "data_table",
           "frozen": "model_frozen", "images": "data_images", "inspection": "fit_checks", "learner": "fit_learner",
           "norms": "fit_groupnorm", "private": "fit_dpsgd", "pytorch": "model_tensors", "ranks": "torchrun",
           "supervised": "fit_short_form"}


class Finder:
    """An import hook that answers an old name with the renamed module itself, so that both names share one state."""

    def find_spec(self, name: str, path: object = None, target: object = None) -> Optional[importlib.machinery.ModuleSpec]:
        package, _, module = name.rpartition(".")
        if package != "consilium" or module not in RENAMED:
            return None
        return importlib.machinery.ModuleSpec(name, self)  # type: ignore[arg-type]

    # None asks Python for an empty placeholder. After exec_module the import returns whatever sys.modules then has under that name.
    def create_module(self, spec: importlib.machinery.ModuleSpec) -> None:
        return None

    def exec_module(self, placeholder: types.ModuleType) -> None:
        sys.modules[placeholder.__name__] = importlib.import_module("consilium." + RENAMED[placeholder.__name__.rpartition(".")[2]])
