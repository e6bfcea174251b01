"""Reads a script's scheduler: a fixed schedule becomes a rate for each epoch, and ReduceLROnPlateau a rule that the nodes follow."""
import warnings
from typing import Any, Optional

from torch.optim import lr_scheduler

from .._node.refusal import CannotHonour

MAX_RATES = 20_000  # of all groups together, which keeps them within the header of a frame
BY_EPOCH = "write one that steps once an epoch, such as torch.optim.lr_scheduler.CosineAnnealingLR(optimizer, T_max=epochs)"
PLAIN_PLATEAU = "write ReduceLROnPlateau(optimizer, mode=…, factor=…, patience=…), which follows a joint metric on test="


def is_scheduler(value: Any) -> bool:
    base = getattr(lr_scheduler, "LRScheduler", lr_scheduler._LRScheduler)
    return issubclass(type(value), (base, lr_scheduler.ReduceLROnPlateau))  # isinstance would wake a lazy proxy


def parts_of(scheduler: Any) -> list[Any]:
    """A scheduler and those that it wraps, as SequentialLR does."""
    parts = [scheduler]
    for part in parts:
        for value in vars(part).values():
            parts += [inner for inner in (value if isinstance(value, (list, tuple)) else [value]) if is_scheduler(inner) and inner not in parts]
    return parts


def check(scheduler: Any, optimizer: Any, epochs: Optional[int], batches: int, has_test: bool) -> None:
    """batches is the length of the script's loader."""
    name = type(scheduler).__name__
    if isinstance(scheduler, (list, tuple)):
        raise CannotHonour("several schedulers", "write scheduler=torch.optim.lr_scheduler.ChainedScheduler([first, second])")
    if not hasattr(scheduler, "step"):
        raise CannotHonour(f"a {name} as the scheduler", "write torch.optim.lr_scheduler.LambdaLR(optimizer, lambda epoch: factor)")
    if optimizer is None or getattr(scheduler, "optimizer", optimizer) is not optimizer:
        raise CannotHonour(f"{name} without its optimiser", "pass optimizer=scheduler.optimizer")
    if not epochs:
        raise CannotHonour(f"{name} without the number of epochs", "pass epochs=")

    for part in parts_of(scheduler):
        if isinstance(part, lr_scheduler.ReduceLROnPlateau):
            _check_plateau(scheduler, has_test)
        elif _counts_batches(part, epochs, batches):
            raise CannotHonour(f"{type(part).__name__}, which seems to step after each batch", BY_EPOCH)
    if not any(group["lr"] for group in optimizer.param_groups):
        raise CannotHonour(f"{name}, whose first rate is 0 as in a warm-up by batches", f"{BY_EPOCH}, and give hospital-node --warmup")


def _counts_batches(scheduler: Any, epochs: int, batches: int) -> bool:
    if isinstance(scheduler, (lr_scheduler.OneCycleLR, lr_scheduler.CyclicLR)):
        return True
    lengths = [getattr(scheduler, name, 0) for name in ("T_max", "T_0", "total_iters", "step_size")]
    return any(length in (batches, batches * epochs) and length > epochs for length in lengths)


def _check_plateau(scheduler: Any, has_test: bool) -> None:
    if type(scheduler) is not lr_scheduler.ReduceLROnPlateau:
        raise CannotHonour(f"{type(scheduler).__name__}, which extends ReduceLROnPlateau", PLAIN_PLATEAU)
    for name, honoured in dict(threshold_mode="rel", cooldown=0).items():
        if getattr(scheduler, name) != honoured:
            raise CannotHonour(f"{name}={getattr(scheduler, name)!r} of ReduceLROnPlateau", PLAIN_PLATEAU)
    if len(set(scheduler.min_lrs)) > 1:
        raise CannotHonour("a min_lr for each group", "give ReduceLROnPlateau one number")
    if not has_test:
        raise CannotHonour("ReduceLROnPlateau without a metric to follow", "pass test=val_loader, or test=train_loader for the training loss")


def describe_plateau(scheduler: Any) -> Optional[dict[str, float]]:
    if not isinstance(scheduler, lr_scheduler.ReduceLROnPlateau):
        return None
    return dict(factor=scheduler.factor, patience=int(scheduler.patience), threshold=scheduler.threshold, min_rate=scheduler.min_lrs[0],
                maximises=scheduler.mode == "max")


def play(scheduler: Any, optimizer: Any, epochs: int) -> list[list[float]]:
    """Each group's rates, up to the epoch from which the rate stays the same."""
    groups = optimizer.param_groups
    if scheduler is None or describe_plateau(scheduler):
        return [[float(group["lr"])] for group in groups]

    rates: list[list[float]] = [[] for _ in groups]
    for _ in range(epochs):
        for group, of_group in zip(groups, rates):
            rate = float(f"{float(group['lr']):.9g}")
            of_group.append(0.0 if -1e-12 < rate < 0 else rate)  # the recursion of CosineAnnealingLR can pass 0 by a rounding error
        _step(scheduler, optimizer)

    for of_group in rates:
        while len(of_group) > 1 and of_group[-1] == of_group[-2]:
            of_group.pop()
    if sum(map(len, rates)) > MAX_RATES:
        raise CannotHonour(f"a schedule of over {MAX_RATES} rates", "use fewer groups or epochs, or give hospital-node --schedule cosine")
    return rates


def is_still_warming_up(optimizer: Any, played: list[list[float]], epochs: int) -> bool:
    """Whether a rate has risen in every epoch that play has returned, and is still short of the optimiser's own."""
    return any(len(rates) == epochs > 1 and all(before < after for before, after in zip(rates, rates[1:]))
               and group["lr"] < 0.99 * group.get("initial_lr", optimizer.defaults["lr"])
               for group, rates in zip(optimizer.param_groups, played))


def _step(scheduler: Any, optimizer: Any) -> None:
    def other_settings() -> list[Any]:
        return [group.get(key) for group in optimizer.param_groups for key in optimizer.defaults if key != "lr"]

    before = other_settings()
    with warnings.catch_warnings():
        warnings.simplefilter("ignore")  # of a scheduler that steps before its optimiser
        try:
            scheduler.step()
        except TypeError:
            raise CannotHonour(f"{type(scheduler).__name__}, whose step needs an argument", BY_EPOCH) from None
    if other_settings() != before:
        raise CannotHonour(f"{type(scheduler).__name__}, which changes more than the rate", BY_EPOCH)
