"""The arguments of consilium.fit, and the combinations that it refuses."""
import dataclasses
from collections.abc import Callable, Collection, Mapping, Sequence
from typing import Any, Optional, Union

import torch

from .._data import loaders
from .._node.start import Start

OLD_NODE = "this consilium.fit needs hospital-node 0.4.0 or later: upgrade the node"

# What takes the place of the keywords that other training functions have.
_INSTEAD_OF = {
    "optimiser": "write optimizer=",
    "lr_scheduler": "write scheduler=",
    "criterion": "write loss=",
    **dict.fromkeys(("num_epochs", "max_epochs"), "write epochs="),
    **dict.fromkeys(("lr", "learning_rate", "rate"), "pass optimizer=, or give hospital-node the flag --rate"),
    **dict.fromkeys(("batch_size", "batch"), "pass a DataLoader, or give hospital-node the flag --batch"),
    "rounds": "pass epochs=, or give hospital-node the flag --rounds",
    "weight_decay": "pass optimizer=, or give hospital-node the flag --decay",
}

Data = Union[torch.utils.data.DataLoader, torch.utils.data.Dataset, Sequence[Any]]
Transform = Callable[[Any], Any]  # of a PIL image, or of a tensor with channels first


@dataclasses.dataclass(frozen=True)
class Arguments:
    """A call of fit, whose docstring explains the fields."""
    model: torch.nn.Module
    data: Optional[Data]
    loss: Optional[Callable[..., Any]]
    inputs: Union[str, Sequence[str], None]
    outcome: Optional[str]
    transform: Optional[Transform]
    test_transform: Optional[Transform]
    test: Optional[Data]
    norm: Optional[str]
    own: Sequence[str]
    step: Optional[Callable[..., Any]]
    measure: Optional[Callable[..., Any]]
    collate: Optional[Callable[..., Any]]
    micro_batch: Optional[int]
    workers: int
    autocast: Optional[torch.dtype]
    standardise: bool
    rates: Optional[Mapping[str, float]]
    alone: bool
    class_auc: bool
    missing: Optional[str]
    optimizer: Any
    scheduler: Any
    epochs: Any
    max_grad_norm: Any
    best: Any
    patience: Any
    accept: Sequence[str]
    refused: Mapping[str, Any]

    @property
    def replaces_loop(self) -> bool:
        """Whether the call has any of a script's own objects."""
        has_loader = any(isinstance(data, torch.utils.data.DataLoader) for data in (self.data, self.test))
        has_setting = any(value is not None for value in (self.optimizer, self.scheduler, self.epochs, self.max_grad_norm))
        return has_loader or has_setting or self.selects_model or loaders.is_full_batch(self.data)

    @property
    def selects_model(self) -> bool:
        return self.best is not None or self.patience is not None

    @property
    def selects_by_classes(self) -> bool:
        """Whether best names a metric of classes."""
        return isinstance(self.best, str) and self.best.removeprefix("largest ") in ("auc", "accuracy")

    def check(self) -> None:
        """Raises a TypeError for a call that no node could train."""
        if unknown := [name for name in self.refused if name not in _INSTEAD_OF]:
            raise TypeError(f"fit() got an unexpected keyword argument {unknown[0]!r}")
        if self.refused:  # all are named at once, since each attempt starts PyTorch anew
            raise TypeError("\n".join(f"consilium.fit has no argument {name}: {_INSTEAD_OF[name]}" for name in self.refused))

        if isinstance(self.loss, torch.optim.Optimizer):
            raise TypeError("the third argument of consilium.fit is the loss: write consilium.fit(model, loader, criterion, optimizer=…)")
        if (self.data is None) == (self.inputs is None) or (self.inputs is None) != (self.outcome is None):
            raise TypeError("consilium.fit takes inputs and outcome, which name variables of the table, or a Dataset")
        if self.step and self.loss:
            raise TypeError("consilium.fit takes step(model, batch) or loss(output, target), and not both")
        if self.standardise and self.inputs is None:
            raise TypeError("standardise=True needs inputs and outcome: in a Dataset, standardise by consilium.StandardScaler")
        if not isinstance(self.accept, Collection) or not all(isinstance(name, str) for name in self.accept):
            raise TypeError(f'accept takes the names of findings, as in accept=["loss"], got {self.accept!r}')
        if self.missing not in (None, "indicator"):
            raise TypeError(f'missing must be "indicator" or None, got {self.missing!r}')
        if self.missing and self.inputs is None:
            raise TypeError('missing="indicator" needs inputs and outcome: in a Dataset, fill in missing values yourself')

    def check_node(self, study: Start) -> None:
        """Exits if the node would ignore an argument."""
        if not study.kinds:
            raise SystemExit(OLD_NODE)
        if (self.standardise or self.rates) and not study.takes_options:
            raise SystemExit("standardise and rates need hospital-node 0.7.0 or later: upgrade the node")
        if self.alone and not study.trains_alone:
            raise SystemExit("alone needs hospital-node 0.8.0 or later: upgrade the node")
        if self.missing and not study.indicates_missing:
            raise SystemExit("missing needs hospital-node 0.9.0 or later: upgrade the node")
        if self.replaces_loop and not study.takes_loop:
            raise SystemExit("a DataLoader, optimizer, scheduler and epochs need hospital-node 0.15.0 or later: upgrade the node")
        if self.selects_model and not study.takes_best:
            raise SystemExit("best and patience need hospital-node 0.16.0 or later: upgrade the node, or write them into the study file")
