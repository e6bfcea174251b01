"""ResNet-18 (He et al., 2016) for ten classes, with GroupNorm in place of BatchNorm: 11,181,642 weights."""
from typing import Any

import torch
from torch import nn


def convolution(inputs: int, outputs: int, size: int, stride: int) -> Any:
    return nn.Sequential(nn.Conv2d(inputs, outputs, size, stride, size // 2, bias=False), nn.GroupNorm(32, outputs))


class Residual(nn.Module):
    def __init__(self, inputs: int, outputs: int) -> None:
        super().__init__()
        stride = outputs // inputs
        self.branch = nn.Sequential(convolution(inputs, outputs, 3, stride), nn.ReLU(), convolution(outputs, outputs, 3, 1))
        self.shortcut = convolution(inputs, outputs, 1, stride) if stride > 1 else nn.Identity()

    def forward(self, x: Any) -> Any:
        return (self.branch(x) + self.shortcut(x)).relu()


torch.manual_seed(0)
WIDTHS = [64, 64, 64, 128, 128, 256, 256, 512, 512]
model = nn.Sequential(convolution(3, 64, 7, 2), nn.ReLU(), nn.MaxPool2d(3, 2, 1), *map(Residual, WIDTHS, WIDTHS[1:]),
                      nn.AdaptiveAvgPool2d(1), nn.Flatten(), nn.Linear(512, 10))

if __name__ == "__main__":
    import consilium
    consilium.fit(model, inputs="image", outcome="finding")
