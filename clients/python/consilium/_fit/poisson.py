"""Recognises PyTorch's Poisson loss, which needs counts in their own unit, also where a function of the program's wraps it."""
import contextlib, itertools, warnings
from typing import Any, Optional

import torch


class Calls(torch.overrides.TorchFunctionMode):
    """Within the block, notes the arguments of the latest Poisson loss: its expected counts, and the observed ones."""

    def __init__(self) -> None:
        super().__init__()
        self.expected: Optional[torch.Tensor] = None
        self.observed: Optional[torch.Tensor] = None

    def __torch_function__(self, function: Any, types: Any, args: Any = (), kwargs: Any = None) -> Any:
        kwargs = kwargs or {}
        if getattr(function, "__name__", "") == "poisson_nll_loss":
            given = dict(zip(("input", "target", "log_input"), args), **kwargs)
            output, self.observed = given["input"].detach().float(), given["target"]
            self.expected = output.exp() if given.get("log_input", True) else output
        return function(*args, **kwargs)


def is_poisson(loss: Any, device: torch.device) -> bool:
    """Whether a loss hands its target to the Poisson loss as it is. One that undoes the scaling itself does not."""
    outputs, counts = torch.tensor([0.25, 0.75], device=device), torch.tensor([2.0, 5.0], device=device)
    for output_shape, target_shape in itertools.product([(2,), (2, 1)], repeat=2):
        calls = Calls()
        with contextlib.suppress(Exception), torch.no_grad(), warnings.catch_warnings(), calls:  # the loss need not take this shape
            warnings.simplefilter("ignore")
            loss(outputs.reshape(output_shape), counts.reshape(target_shape))
        if calls.observed is not None:
            return calls.observed.reshape(-1).tolist() == counts.tolist()
    return False
