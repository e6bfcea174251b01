"""An ordinary loop over full batches, in place of consilium.fit. It shares no code with the library, and follows docs/reference/fit.md."""
import copy, math
from typing import Any, Optional

import torch


class History(dict[str, list[float]]):
    best_epoch = 0


def fit(model: Any, data: Any, loss: Any = None, *, optimizer: Any, scheduler: Any, epochs: int, test: Any, step: Any = None,
        measure: Any = None, micro_batch: Optional[int] = None, max_grad_norm: Optional[float] = None, best: Optional[str] = None,
        patience: Optional[int] = None, norm: Optional[str] = None, autocast: Optional[torch.dtype] = None, noise: float = 0,
        aucs: Optional[dict[str, float]] = None) -> History:
    """noise imitates the rounding of the secure sum. aucs has the nodes' figure by epoch: it comes from groups of scores, which only
    they know, so best="auc" chooses by that."""
    def precision() -> Any:
        return torch.autocast("cpu", autocast, enabled=autocast is not None)

    def evaluate() -> dict[str, float]:
        model.eval()
        with torch.no_grad(), precision():
            batch = _whole(test)
            found = measure(model, batch) if measure else dict(loss=train_step(model, batch))
            if best == "accuracy":
                batch = [batch["x"], batch["y"]] if isinstance(batch, dict) else batch
                known = batch[1] >= 0
                output = model(batch[0])[known]
                threshold = 0.5 if isinstance(loss, torch.nn.BCELoss) else 0
                found["accuracy"] = ((output.argmax(1) if output.ndim > 1 else output > threshold) == batch[1][known]).double().mean()
        return {name: float(_mean(value)) for name, value in found.items()}

    def merit(epoch: int, metrics: dict[str, float]) -> Optional[tuple[float, ...]]:
        """Larger is better. It is None if the epoch has nothing to be chosen by."""
        if best == "auc":
            return (aucs[str(epoch)],) if aucs and str(epoch) in aucs else None
        if best:
            return (-metrics[best.split()[-1]] if best == "loss" or best.startswith("least") else metrics[best.split()[-1]],)
        return None

    def saved() -> Any:
        """The parameters of the loss belong to an epoch's model too."""
        return copy.deepcopy(model.state_dict()), [p.detach().clone() for p in parameters]

    train_step = step or (lambda model, batch: loss(model(batch[0]), batch[1]))
    evaluating = [module for module in model.modules() if not module.training or norm and isinstance(module, torch.nn.BatchNorm1d)]
    parameters = list({id(p): p for group in optimizer.param_groups for p in group["params"]}.values())
    best = best or ("loss" if patience else None)
    history, jitter = History(), torch.Generator().manual_seed(1)
    record = merit(0, evaluate())  # the untrained model competes
    kept, idle, candidate = saved(), 0, None

    for epoch in range(1, epochs + 1):
        model.train()
        for module in evaluating:
            module.eval()
        model.zero_grad()
        optimizer.zero_grad()
        with precision():
            value = _mean(train_step(model, _whole(data)))
        value.backward()

        for p in parameters:
            if noise and p.grad is not None and not p.grad.is_sparse:
                p.grad += (p.grad != 0) * noise * (0.03 + p.grad.abs().mean()) * torch.randn(p.shape, generator=jitter)
        if max_grad_norm:
            for p in parameters:
                if p.grad is not None and p.grad.is_sparse:  # which clip_grad_norm_ of PyTorch 1.13 leaves as it is
                    p.grad = p.grad.to_dense()
            torch.nn.utils.clip_grad_norm_(parameters, max_grad_norm)
        optimizer.step()

        metrics = evaluate()
        for name, value in metrics.items():
            history.setdefault(name, []).append(value)
        if not isinstance(scheduler, torch.optim.lr_scheduler.ReduceLROnPlateau):
            scheduler and scheduler.step()
        elif epoch > 1 and scheduler.mode == "min":  # the manual says that a plateau lowers the rate one step later
            scheduler.step(history["loss"][-2])
        elif epoch > 1 and candidate is not None:
            scheduler.step(candidate[0])

        candidate = merit(epoch, metrics)
        if record is None or candidate is not None and (candidate > record or math.isnan(record[0])):
            history.best_epoch, record, kept, idle = epoch, candidate, saved(), 0
        elif candidate is not None and (idle := idle + 1) == patience:
            break

    model.load_state_dict(kept[0])
    for p, value in zip(parameters, kept[1]):
        p.data.copy_(value)
    model.eval()
    return history


def _whole(loader: Any) -> Any:
    """A weighted sampler's batch has each example as often as it is expected, if the weights are multiples of the least."""
    if isinstance(loader, tuple):
        return loader
    if (weights := getattr(loader.sampler, "weights", None)) is None:
        return next(iter(loader))
    copies = (weights / weights[weights > 0].min()).round().long()
    return loader.collate_fn([loader.dataset[index] for index in torch.arange(len(weights)).repeat_interleave(copies).tolist()])


def _mean(value: Any) -> Any:
    return value[0] if isinstance(value, tuple) else value
