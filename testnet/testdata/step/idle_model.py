"""The model of idle.py for ddp.py. Its backward pass only hands out a fixed gradient."""
from typing import Any

import torch

GRADIENT = (torch.rand(1000, 1000) - 0.5) / 1000


class FixedGradient(torch.autograd.Function):
    @staticmethod
    def forward(context: Any, images: torch.Tensor, *weights: torch.Tensor) -> torch.Tensor:
        context.count = len(weights)
        return torch.zeros(len(images), 10)

    @staticmethod
    def backward(context: Any, *_: torch.Tensor) -> tuple[torch.Tensor | None, ...]:
        return None, *[GRADIENT] * context.count


class Idle(torch.nn.Module):
    def __init__(self) -> None:
        super().__init__()
        self.weights = torch.nn.ParameterList(torch.nn.Parameter(torch.zeros(1000, 1000)) for _ in range(11))

    def forward(self, images: torch.Tensor) -> torch.Tensor:
        return FixedGradient.apply(images, *self.weights)


model = Idle()
