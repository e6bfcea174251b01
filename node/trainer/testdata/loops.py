"""Prints, for some optimisers and schedules, what the library reads from them and where torch.optim ends. loop_test.go has the loss."""
import itertools, json
from typing import Any

import torch
from torch import optim
from torch.optim import lr_scheduler

from consilium._fit import loop_optimiser as fit_loop_optimiser, loop_schedule as fit_loop_schedule

EPOCHS, STEPS_PER_EPOCH = 8, 3
OPTIMISERS: dict[str, Any] = {
    "sgd": lambda groups: optim.SGD(groups, 0.05, weight_decay=0.1),
    "momentum": lambda groups: optim.SGD(groups, 0.05, 0.8, weight_decay=0.1),
    "nesterov": lambda groups: optim.SGD(groups, 0.05, 0.8, weight_decay=0.1, nesterov=True),
    "adam": lambda groups: optim.Adam(groups, 0.05, (0.8, 0.95), 1e-3, weight_decay=0.1),
    "adam without momentum": lambda groups: optim.Adam(groups, 0.05, (0.0, 0.9)),
    "adamw": lambda groups: optim.AdamW(groups, 0.05, weight_decay=0.3),
    "amsgrad": lambda groups: optim.Adam(groups, 0.2, (0.8, 0.5), weight_decay=0.1, amsgrad=True),
    "adamw with amsgrad": lambda groups: optim.AdamW(groups, 0.2, (0.8, 0.5), weight_decay=0.3, amsgrad=True),
    "rmsprop": lambda groups: optim.RMSprop(groups, 0.02, weight_decay=0.1),
    "rmsprop with momentum": lambda groups: optim.RMSprop(groups, 0.02, 0.9, 1e-2, momentum=0.5),
    "adadelta": lambda groups: optim.Adadelta(groups, 1.0, 0.8, 1e-3, weight_decay=0.1),
}
SCHEDULERS: dict[str, Any] = {
    "constant": lambda optimizer: None,
    "steps": lambda optimizer: lr_scheduler.StepLR(optimizer, 3, 0.5),
    "cosine": lambda optimizer: lr_scheduler.CosineAnnealingLR(optimizer, EPOCHS, 0.002),
}


def build(method: str, schedule: str) -> tuple[dict[str, Any], Any, Any]:
    tensors = {name: torch.nn.Parameter(torch.zeros(3)) for name in ("body", "head")}
    optimizer = OPTIMISERS[method]([{"params": [tensors["body"]], "lr": 0.01, "weight_decay": 0.0}, {"params": [tensors["head"]]}])
    return tensors, optimizer, SCHEDULERS[schedule](optimizer)


def read(tensors: dict[str, Any], optimizer: Any, scheduler: Any) -> dict[str, Any]:
    fit_loop_optimiser.check(optimizer)
    loop = fit_loop_optimiser.describe(optimizer, tensors)
    for group, rates in zip(loop["groups"], fit_loop_schedule.play(scheduler, optimizer, EPOCHS)):
        group["rates"] = rates
    return loop


def train(tensors: dict[str, Any], optimizer: Any, scheduler: Any, norm: float) -> list[float]:
    weights = list(tensors.values())
    for _ in range(EPOCHS):
        for _ in range(STEPS_PER_EPOCH):
            optimizer.zero_grad()
            (torch.arange(1, 7) * (torch.cat(weights) - 3).square() / 8).sum().backward()
            if norm:
                torch.nn.utils.clip_grad_norm_(weights, norm)
            optimizer.step()
        if scheduler:
            scheduler.step()
    return torch.cat(weights).tolist()


print(json.dumps([{"name": f"{method}, {schedule}, max_grad_norm={norm}",
                   "loop": read(*build(method, schedule)) | {"epochs": EPOCHS, "max_grad_norm": norm},
                   "want": train(*build(method, schedule), norm)}
                  for method, schedule, norm in itertools.product(OPTIMISERS, SCHEDULERS, (0.0, 5.0))]))
