"""Steers torch.compile. The compiler is slow to import, and a program that has not done so has no compiled code."""
import contextlib, functools, sys
from collections.abc import Callable
from typing import Any

import torch


def suspended() -> contextlib.AbstractContextManager[Any]:
    """Compiled functions run as they were written."""
    return _stance("force_eager")


def without_kernels() -> contextlib.AbstractContextManager[Any]:
    """Compiled functions are traced, and look to autograd as they will in the training, but run torch's own kernels. Generating new ones
    for each shape and mode that the checks try would take minutes."""
    return _stance("default", force_backend="aot_eager")


def _stance(name: str, **options: Any) -> Any:
    set_stance = getattr(getattr(torch, "compiler", None), "set_stance", None) if "torch._dynamo" in sys.modules else None
    return set_stance(name, **options) if set_stance else contextlib.nullcontext()


def never(function: Callable[..., Any]) -> Callable[..., Any]:
    """A function that is not traced, even if compiled code calls it."""
    compiler = sys.modules.get("torch._dynamo")
    return compiler.disable(function) if compiler else function


def leave_out_cross_entropy() -> None:
    """Mean.of reads the sum of the class weights from the loss's node in autograd, and all of a compiled graph is a single node."""
    if compiler := sys.modules.get("torch._dynamo"):
        _disallow_cross_entropy(compiler)


@functools.cache  # torch refuses a second call
def _disallow_cross_entropy(compiler: Any) -> None:
    compiler.disallow_in_graph([torch.nn.functional.cross_entropy, torch.nn.functional.nll_loss])


def needs_cross_entropy(error: BaseException) -> bool:
    """Whether the compiler has failed because fullgraph=True lets it leave nothing out."""
    return type(error).__name__ == "Unsupported" and any(name in str(error) for name in ("cross_entropy", "nll_loss"))
