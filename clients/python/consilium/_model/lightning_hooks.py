"""The hooks of a LightningModule: consilium.fit calls the two that prepare a batch, and names the others unless they are harmless."""
import ast, functools, inspect, re, textwrap, types
from collections.abc import Callable
from typing import Any, Optional

import torch

from .._node import corrections
from .._node.start import Start

BEFORE_TRANSFER, AFTER_TRANSFER = "on_before_batch_transfer", "on_after_batch_transfer"

_HOOK = re.compile(r"(on|configure|optimizer)_\w+|setup|prepare_data|backward|lr_scheduler_step|transfer_batch_to_device|training_\w+_end")
# These hooks have no part in a training, except configure_optimizers, which gets a note of its own.
_HARMLESS = re.compile(r"on_(validation|test|predict)_\w+|on_(save|load)_checkpoint|configure_optimizers")
# What a hook may call, and still count as one that only logs.
_LOGGING = {"log", "log_dict", "log_metrics", "log_hyperparams", "add_scalar", "add_histogram", "info", "print", "compute", "reset",
            "clear", "stack", "cat", "tensor", "mean", "sum", "len", "float", "item", "detach", "cpu"}


class BatchHooks:
    """Calls a module's hooks around the transfer of a batch to the device."""

    def __init__(self, module: torch.nn.Module) -> None:
        self._module = module

    @classmethod
    def of(cls, model: torch.nn.Module, study: Start) -> Optional["BatchHooks"]:
        """None if there is nothing to call."""
        has_hooks = defines(model, BEFORE_TRANSFER) or defines(model, AFTER_TRANSFER)
        return cls(_uncompiled(model)) if has_hooks and corrections.request(study, corrections.BATCH_HOOKS) else None

    def around(self, transfer: Callable[[Any], Any], batch: Any) -> Any:
        return self._call(AFTER_TRANSFER, transfer(self._call(BEFORE_TRANSFER, batch)))

    def _call(self, name: str, batch: Any) -> Any:
        module = self._module
        if not defines(module, name):
            return batch

        kind: type = type(module)
        module.__class__ = _with_trainer(kind)
        try:
            prepared = getattr(module, name)(batch, 0)  # the index of the only DataLoader
        finally:
            module.__class__ = kind

        if prepared is None:
            raise SystemExit(f"{name} returns nothing: let it return the batch")
        return prepared


@functools.lru_cache(maxsize=None)
def _with_trainer(kind: type) -> type:
    """A subclass whose self.trainer answers what a batch hook usually asks, such as self.trainer.training.

    Lightning's own methods look at self._trainer, which stays unset, so self.log and its like behave as they do in training_step."""
    def trainer(module: Any) -> types.SimpleNamespace:
        return types.SimpleNamespace(
            training=module.training, validating=not module.training, evaluating=not module.training,
            testing=False, predicting=False, sanity_checking=False,
            current_epoch=getattr(module, "current_epoch", 0), global_step=getattr(module, "global_step", 0),
            global_rank=0, local_rank=0, is_global_zero=True, logger=None, loggers=[], progress_bar_callback=None)

    return type(kind.__name__, (kind,), {"trainer": property(trainer), "__module__": kind.__module__})


def unused(model: torch.nn.Module, calls_batch_hooks: bool) -> list[str]:
    """The hooks that the program defines, that are never called, and that may matter."""
    kind = type(_uncompiled(model))
    if not hasattr(kind, "training_step"):
        return []

    # Lightning's own class tells its hooks from a program's methods with similar names.
    base = next(filter(_is_of_lightning, kind.__mro__), kind)
    called = (BEFORE_TRANSFER, AFTER_TRANSFER) if calls_batch_hooks else ()
    hooks = [name for name in dir(base) if _HOOK.fullmatch(name) and not _HARMLESS.fullmatch(name) and name not in called]
    return [name for name in hooks if defines(model, name) and not (name.startswith("on_") and _only_logs(getattr(kind, name)))]


def defines(model: torch.nn.Module, name: str) -> bool:
    """Whether a method is the program's own, and not Lightning's default."""
    method = getattr(type(_uncompiled(model)), name, None)
    return inspect.isfunction(method) and not _is_of_lightning(method)


def _is_of_lightning(definition: Any) -> bool:
    return definition.__module__.partition(".")[0] in ("lightning", "pytorch_lightning")


def _uncompiled(model: torch.nn.Module) -> torch.nn.Module:
    return getattr(model, "_orig_mod", model)


def _only_logs(hook: Any) -> bool:
    """Whether a hook's source returns nothing, assigns only local variables, and calls only what logging needs."""
    def has_effect(node: ast.AST) -> bool:
        if isinstance(node, ast.Call):
            return getattr(node.func, "attr", getattr(node.func, "id", "")) not in _LOGGING
        if isinstance(node, (ast.Attribute, ast.Subscript)):
            return not isinstance(node.ctx, ast.Load)
        if isinstance(node, ast.Return):
            return node.value is not None
        return isinstance(node, (ast.AugAssign, ast.Global, ast.Nonlocal, ast.Lambda))

    try:
        return not any(map(has_effect, ast.walk(ast.parse(textwrap.dedent(inspect.getsource(hook))))))
    except (OSError, SyntaxError):  # there is no source to judge by
        return False
