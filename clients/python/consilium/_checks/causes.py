"""Names the cause of an error that a script's Dataset or batches raise deep in this library, or that the nodes' way of training causes."""
import contextlib, inspect, re
from collections.abc import Iterator, Mapping
from typing import Any, Optional

import torch

from .._data import generators
from .._data.batches import describe_error
from .._fit import compiled
from .._fit.learner import sample_readable
from .._fit.loop_optimiser import SEVERAL_OPTIMISERS
from .._fit.setup import Setup
from .._node.refusal import CannotHonour
from .._node.task import FrozenChanged

_TARGET_KEY = re.compile(r"label|target|outcome|^(y|class|seg|segmentation)$", re.IGNORECASE)


@contextlib.contextmanager
def refusing_by_name() -> Iterator[None]:
    """Replaces the errors that may arise only in a round, as for a hospital's own micro-batch, by a refusal."""
    try:
        yield
    except FrozenChanged as error:
        raise CannotHonour(f"a step that changes the frozen tensor {error.name}, as a moving average or max_norm does",
                           "leave that out, since the nodes change a parameter only by its gradient") from None
    except ValueError as error:
        if "Expected more than 1 value per channel" not in str(error):
            raise
        raise CannotHonour("BatchNorm on a single example", "let batch_size, micro_batch and CONSILIUM_MICRO_BATCH be at least 3, or "
                           'pass norm="group"') from None
    except RuntimeError as error:
        if not compiled.needs_cross_entropy(error):
            raise
        raise CannotHonour("a cross-entropy within torch.compile(fullgraph=True), which hides what the loss was divided by",
                           "leave out fullgraph=True") from None


@contextlib.contextmanager
def explaining(setup: Setup) -> Iterator[None]:
    """Replaces an error at packing by its cause, if that is known. It does nothing to a program that works."""
    try:
        yield
    except Exception as error:
        for examples in setup.learner.learn, setup.learner.test:
            if examples.why_no_batch:
                raise SystemExit(f"the Dataset fails on an example that it has returned before: {examples.why_no_batch}") from None

        if "does not require grad" in str(error) and generators.find(setup.arguments.step, (torch.optim.Optimizer,)):
            raise CannotHonour("a step that steps an optimiser itself", SEVERAL_OPTIMISERS) from None
        if line := _suggest_step(setup):
            raise SystemExit(f"consilium.fit cannot tell the model's inputs from the target in this batch: {describe_error(error)}\n"
                             f"In place of the loss, pass the following, after checking its fields:\n  step=lambda model, batch: {line}\n"
                             'The study then reports only the loss, unless you pass best="accuracy", best="auc" or measure=.') from None
        raise


def _suggest_step(setup: Setup) -> Optional[str]:
    """The body of a step that fits the batch, if the default one does not."""
    if setup.arguments.step or setup.table or hasattr(setup.model, "training_step") and not setup.short_form:
        return None

    examples = setup.learner.learn if len(setup.learner.learn) else setup.learner.test
    try:
        batch = examples.load(sample_readable(examples, 1), 0)
        forward = inspect.signature(setup.model.forward)
    except Exception:  # as from collate, whose own traceback says more
        return None

    if isinstance(batch, Mapping):
        fields = None if setup.has_own_loss and _accepts(forward, batch) else _fields_of_dict(batch, forward)
    else:
        fields = _fields_of_sequence(batch, forward) if isinstance(batch, (list, tuple)) else None
    criterion = "criterion" if setup.arguments.loss else "torch.nn.functional.cross_entropy"
    return fields and f"{criterion}(model({fields[0]}), {fields[1]})"


def _fields_of_dict(batch: Mapping[Any, Any], forward: inspect.Signature) -> Optional[tuple[str, str]]:
    """The model's arguments and the target, as code."""
    keys = [key for key, value in batch.items() if isinstance(value, torch.Tensor)]
    if len(keys) < 2:
        return None

    targets = [key for key in keys if _TARGET_KEY.search(str(key))] or [key for key in keys if key == "mask"]
    target = targets[0] if targets else keys[-1]
    others = sorted((key for key in keys if key != target), key=lambda key: not batch[key].is_floating_point())  # an index comes last
    required = _required(forward)
    inputs = required if required and set(required) <= set(others) else others[:len(required) or 1]
    return ", ".join(f"batch[{key!r}]" for key in inputs), f"batch[{target!r}]"


def _fields_of_sequence(batch: Any, forward: inspect.Signature) -> Optional[tuple[str, str]]:
    count = len(_required(forward)) or 1
    positional = sum(p.kind in (p.POSITIONAL_ONLY, p.POSITIONAL_OR_KEYWORD) for p in forward.parameters.values())
    if len(batch) < 2 or len(batch) <= max(count, positional) + 1 and all(isinstance(field, torch.Tensor) for field in batch):
        return None

    first = batch[0]
    if len(batch) == 2 and count == 1 and isinstance(batch[1], torch.Tensor):  # the model has got its one argument
        return None
    if isinstance(first, (list, tuple)) and len(first) == count > 1:
        return "*batch[0]", "batch[1]"
    if isinstance(first, Mapping) and _accepts(forward, first):
        return "**batch[0]", "batch[1]"

    # A file's name or a patient's identifier is neither an input nor the target.
    usable = [f"batch[{i}]" for i, field in enumerate(batch) if not (isinstance(field, (list, tuple)) and field and isinstance(field[0], str))]
    return (", ".join(usable[:count]), usable[count]) if len(usable) > count else None


def _required(forward: inspect.Signature) -> list[str]:
    return [name for name, p in forward.parameters.items() if p.default is p.empty and p.kind in (p.POSITIONAL_ONLY, p.POSITIONAL_OR_KEYWORD)]


def _accepts(forward: inspect.Signature, keywords: Mapping[Any, Any]) -> bool:
    try:
        forward.bind(**keywords)
    except TypeError:
        return False
    return True
