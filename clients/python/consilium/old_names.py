"""Keeps the names under which stored pickles and checkpoints know the library's modules."""
import importlib, importlib.machinery, sys, types
from typing import Optional

RENAMED = {
    "data_pooled": "_data.pooled",
    "data_scaler": "_data.scaler",
    "fit_groupnorm": "_model.groupnorm",
    "norms": "_model.groupnorm",
}


def allow_in_checkpoints(statistics: type) -> None:
    """Lets torch.load read the Statistics of an earlier release. It knows a class by its module's name, and from 2.7 on takes others."""
    torch = sys.modules.get("torch")
    if torch and getattr(torch, "__version__", "") >= "2.7":  # PyTorch's versions compare by their numbers
        torch.serialization.add_safe_globals([(statistics, "consilium.data_pooled.Statistics")])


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
        renamed = RENAMED[placeholder.__name__.rpartition(".")[2]]
        sys.modules[placeholder.__name__] = importlib.import_module("consilium." + renamed)
