"""Chooses the type of a batch's numbers for a model that begins with 16 bits. bfloat16 would round the year 2019 to 2016."""
from collections.abc import Mapping
from typing import Any, Optional

import torch

from .._node import corrections, findings, launch
from .._node.findings import Finding
from .learner import Learner, sample_readable
from .short_form import Supervised

ROUNDED = findings.differs(
    "precision", "The batch's numbers are rounded to the 16 bits of the model, which fails on float32, and some are so large that they "
    "lose whole units. Standardise them in the Dataset, or let the program itself convert what enters a layer of 16 bits.")


def number_type(model: torch.nn.Module, correction: str) -> torch.dtype:
    """The type of the model's first parameter that has floats, unless the program was packed with that correction."""
    if corrections.is_recorded(launch.start(), correction):
        return torch.float32

    first = next(model.parameters())
    if first.is_floating_point() or not corrections.request(launch.start(), corrections.FLOAT_NUMBERS):
        return first.dtype
    return next((value.dtype for value in model.parameters() if value.is_floating_point()), torch.float32)


def try_float32(learner: Learner, supervised: Optional[Supervised]) -> list[Finding]:
    """Switches to float32 wherever a program that is being packed works with it, and returns findings for its author."""
    examples = learner.learn if len(learner.learn) else learner.test
    narrow, study = examples.dtype, launch.start()
    if narrow not in (torch.bfloat16, torch.float16):
        return []
    indices = sample_readable(examples, min(learner.micro_batch or 2, 2))

    def works() -> bool:
        try:
            learner.train_mode()
            learner.loss(examples.load(indices, 0)).mean.backward()
            learner.model.eval()
            learner.measure(examples.load(indices, 0))
        except (RuntimeError, ValueError, TypeError):
            return False
        finally:
            learner.zero_grad()
        return True

    # The short form converts the model's arguments itself, so its targets can be exact even if these cannot.
    collated = examples.collated(indices)
    rounded = []
    if supervised and (arguments := _floats(collated[:-1], torch.float32, torch.float64)):
        supervised.dtype = torch.float32
        if not (works() and corrections.request(study, corrections.EXACT_ARGUMENTS)):
            supervised.dtype = narrow
            rounded += arguments

    if numbers := _floats(collated, torch.float64):
        learner.learn.dtype = learner.test.dtype = torch.float32
        if not (works() and corrections.request(study, corrections.EXACT_BATCH)):
            learner.learn.dtype = learner.test.dtype = narrow
            rounded += numbers

    largest_exact = 2 / torch.finfo(narrow).eps  # of the whole numbers
    return [ROUNDED] if any((values.abs() > largest_exact).any() for values in rounded) else []


def _floats(batch: Any, *types: torch.dtype) -> list[torch.Tensor]:
    """The tensors of some types in a batch."""
    if isinstance(batch, torch.Tensor):
        return [batch] if batch.dtype in types else []
    items = batch.values() if isinstance(batch, Mapping) else batch if isinstance(batch, (list, tuple)) else ()
    return [tensor for item in items for tensor in _floats(item, *types)]
