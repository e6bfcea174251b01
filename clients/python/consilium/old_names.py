"""Keeps the modules importable under the names that they had in earlier releases."""
import importlib, importlib.machinery, sys, types
from typing import Optional

_UNTIL_0_4 = {
    "batches": "_data.batches",
    "checkpoint": "_model.file",
    "cohort": "_data.patients",
    "examples": "_data.table",
    "frozen": "_node.frozen",
    "images": "_data.images",
    "inspection": "_checks.pooling",
    "learner": "_fit.learner",
    "norms": "_model.groupnorm",
    "private": "_fit.dpsgd",
    "pytorch": "_model.state",
    "ranks": "torchrun",
    "supervised": "_fit.short_form",
}
_UNTIL_0_15 = {
    "adapter": "_adapters.adapter",
    "adapter_checks": "_checks.client_metrics",
    "corrections": "_node.corrections",
    "data_batches": "_data.batches",
    "data_generators": "_data.generators",
    "data_images": "_data.images",
    "data_loaders": "_data.loaders",
    "data_patients": "_data.patients",
    "data_pooled": "_data.pooled",
    "data_scaler": "_data.scaler",
    "data_split": "_data.split",
    "data_table": "_data.table",
    "deprecated": "_data.deprecated",
    "fit_arguments": "_fit.arguments",
    "fit_checks": "_checks.pooling",
    "fit_checks_inputs": "_checks.inputs",
    "fit_checks_loss": "_checks.loss",
    "fit_checks_metrics": "_checks.means",
    "fit_checks_mixing": "_checks.mixing",
    "fit_checks_output": "_checks.output",
    "fit_checks_random": "_checks.randomness",
    "fit_checks_scaling": "_checks.scaling",
    "fit_checks_script": "_checks.script",
    "fit_checks_weights": "_checks.weights",
    "fit_class_auc": "_fit.class_auc",
    "fit_constant": "_fit.constant",
    "fit_device": "_fit.devices",
    "fit_dpsgd": "_fit.dpsgd",
    "fit_dpsgd_trial": "_checks.per_patient",
    "fit_groupnorm": "_model.groupnorm",
    "fit_inspection": "_checks.inspection",
    "fit_learner": "_fit.learner",
    "fit_lightning": "_fit.lightning",
    "fit_lightning_hooks": "_model.lightning_hooks",
    "fit_loop": "_fit.loop",
    "fit_loop_optimiser": "_fit.loop_optimiser",
    "fit_loop_schedule": "_fit.loop_schedule",
    "fit_poisson": "_fit.poisson",
    "fit_precision": "_fit.precision",
    "fit_rounds": "_fit.rounds",
    "fit_setup": "_fit.setup",
    "fit_short_form": "_fit.short_form",
    "flower_settings": "_adapters.flower_settings",
    "model_calls": "_model.calls",
    "model_file": "_model.file",
    "model_frozen": "_node.frozen",
    "model_loss": "_model.loss_modules",
    "model_tensors": "_model.state",
    "refusal": "_node.refusal",
    "workers": "_node.workers",
}
RENAMED = _UNTIL_0_4 | _UNTIL_0_15

# The names that a module has lost, each with the module that has it now.
_MOVED = {
    "_checks.pooling": {"answer_fingerprints": "_fit.fingerprints"},
    "_fit.lightning": {"NOTE": "_node.findings"},
    "_model.state": {"TYPES": "_node.arrays", "array": "_node.arrays", "stored_type": "_node.arrays"},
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
        module = sys.modules[placeholder.__name__] = importlib.import_module("consilium." + renamed)
        for name, home in _MOVED.get(renamed, {}).items():
            setattr(module, name, getattr(importlib.import_module("consilium." + home), name))
