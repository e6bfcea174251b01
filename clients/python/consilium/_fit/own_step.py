"""Tries a module's training_step on a batch of the short form, whose targets it may not have been written for."""
import contextlib, warnings
from collections.abc import Callable, Iterator
from typing import Any, Optional

import torch

from . import poisson

Step = Callable[[torch.nn.Module, Any], Any]


def find_misfit(step: Step, model: torch.nn.Module, batch: Any, micro_batch: Optional[int]) -> Optional[str]:
    """Why the step cannot train on such batches, as the words after "because it"; or None."""
    try:
        warned = _broadcast_warnings(step, model, batch)
    except (Exception, SystemExit) as error:
        return f"raises {type(error).__name__}"
    if micro_batch == 1:  # one output meets one target
        return None

    # A warning names the two shapes. One that is the same for another number of examples is about something else, such as a penalty.
    if warned:
        with contextlib.suppress(Exception, SystemExit):
            warned -= _broadcast_warnings(step, model, _resized(batch, len(batch[0]) + 1))

    def broadcasts(examples: int) -> bool:
        pairing = _Pairing(examples)
        with contextlib.suppress(Exception, SystemExit), pairing:  # the step need not take this many
            step(model, _resized(batch, examples))
        return pairing.has_broadcast

    # A constant of the step may have one of the two lengths by chance.
    if warned or broadcasts(2) and broadcasts(3):
        return "broadcasts, and so compares every output with every target,"
    return None


def _broadcast_warnings(step: Step, model: torch.nn.Module, batch: Any) -> set[str]:
    with warnings.catch_warnings(record=True) as caught:
        warnings.simplefilter("always")
        step(model, batch)
    return {str(warning.message) for warning in caught if "due to broadcasting" in str(warning.message)}


def is_poisson(step: Step, model: torch.nn.Module, batch: Any) -> bool:
    """Whether the step hands its targets to the Poisson loss as they are."""
    *inputs, like = _resized(batch, 2)
    return poisson.is_poisson(lambda _, counts: step(model, [*inputs, counts.reshape(-1).to(like)]), like.device)


def loss_at(step: Step, model: torch.nn.Module, batch: Any, output: torch.Tensor, target: torch.Tensor) -> Any:
    """The step's loss if the model gave that output. It raises LookupError if the step does not compute the model's output."""
    *inputs, like = _resized(batch, len(target))
    results: list[tuple[torch.nn.Module, Any]] = []
    with _hooked(list(model.modules()), lambda module, _, result: results.append((module, result))):
        real = model(*inputs)

    # A step may call self.net(x) in place of self(x), so every module that returns the output or a view of it gives the invented one.
    sources = [module for module, result in results
               if isinstance(result, torch.Tensor) and (result.data_ptr(), result.numel()) == (real.data_ptr(), real.numel())]
    replaced = []

    def replace(module: torch.nn.Module, _: Any, result: torch.Tensor) -> torch.Tensor:
        replaced.append(module)
        return output.reshape(result.shape).to(result)

    with _hooked(sources, replace):
        loss = step(model, [*inputs, target.to(like)])
    if not replaced:
        raise LookupError("the step does not call the model")
    return loss


def _resized(batch: Any, examples: int) -> list[torch.Tensor]:
    """The batch's examples in turn, until there are so many."""
    return [part[[i % len(part) for i in range(examples)]] for part in batch]


@contextlib.contextmanager
def _hooked(modules: list[torch.nn.Module], hook: Callable[[Any, Any, Any], Any]) -> Iterator[None]:
    with contextlib.ExitStack() as stack:
        for module in modules:
            stack.enter_context(module.register_forward_hook(hook))
        yield


class _Pairing(torch.overrides.TorchFunctionMode):
    """Within the block, notes whether arithmetic joins a column and a vector of the examples, of which just one comes from the model.
    PyTorch warns of that in only some of its losses."""

    def __init__(self, examples: int) -> None:
        super().__init__()
        self.examples = examples
        self.has_broadcast = False

    def __torch_function__(self, function: Any, types: Any, args: Any = (), kwargs: Any = None) -> Any:
        name = getattr(function, "__name__", "").strip("_")
        operands = [x for x in args[:2] if isinstance(x, torch.Tensor)]
        if name in ("sub", "rsub", "mul", "div", "truediv", "poisson_nll_loss", "gaussian_nll_loss") and len(operands) == 2:
            is_crossed = {tuple(x.shape) for x in operands} == {(self.examples,), (self.examples, 1)}
            self.has_broadcast |= is_crossed and operands[0].requires_grad != operands[1].requires_grad
        return function(*args, **(kwargs or {}))
