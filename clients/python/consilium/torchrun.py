"""The processes of one hospital under torchrun. Rank 0 exchanges frames with the node, and broadcasts each frame to the other ranks.

They communicate through gloo even on GPUs, since whatever they exchange passes through the host's memory on its way to the node.
Without torchrun there is one rank, and torch is not imported.
"""
import datetime, functools, os, select, threading
from collections.abc import Callable
from typing import TYPE_CHECKING, Any, TypeVar

if TYPE_CHECKING:
    import torch

COUNT = int(os.environ.get("WORLD_SIZE", 1)) if "LOCAL_RANK" in os.environ else 1
RANK = int(os.environ["RANK"]) if COUNT > 1 else 0
LOCAL_RANK = int(os.environ["LOCAL_RANK"]) if COUNT > 1 else 0

T = TypeVar("T")


@functools.cache
def _group() -> tuple[Any, Any]:
    """torch.distributed, and a group of all ranks. It has no practical timeout, because a study may pause for days."""
    import torch.distributed as distributed
    timeout = datetime.timedelta(days=365)
    if not distributed.is_initialized():
        distributed.init_process_group("gloo", timeout=timeout)
    return distributed, distributed.new_group(backend="gloo", timeout=timeout)


def exit_with_launcher(output: int) -> None:
    """torchrun starts each rank in a session of its own, which the node's signal to the launcher does not reach. The launcher may have
    died before this library was imported, so a rank also ends once nobody reads the descriptor output."""
    def watch(launcher: int) -> None:
        hangup = select.poll()
        hangup.register(output, select.POLLERR | select.POLLHUP)
        while os.getppid() == launcher and not hangup.poll(1000):
            pass
        os._exit(1)

    if "LOCAL_RANK" in os.environ:
        threading.Thread(target=watch, args=(os.getppid(),), daemon=True).start()


def from_first(read: Callable[[], T]) -> T:
    """Calls read at rank 0 and returns its result at every rank. If it exits, they all do."""
    if COUNT == 1:
        return read()

    distributed, group = _group()
    box: list[Any] = [None]
    if RANK == 0:
        try:
            box[0] = read()
        except SystemExit as end:
            box[0] = end

    distributed.broadcast_object_list(box, 0, group)
    if isinstance(box[0], SystemExit):
        distributed.destroy_process_group()
        raise box[0]
    return box[0]


def gather(value: T) -> list[T]:
    """The values of all ranks, at every rank."""
    if COUNT == 1:
        return [value]

    distributed, group = _group()
    values = [value] * COUNT
    distributed.all_gather_object(values, value, group)
    return values


def add(tensor: "torch.Tensor") -> None:
    """Replaces a tensor by its sum over the ranks."""
    if COUNT > 1:
        distributed, group = _group()
        total = tensor.detach().cpu().float().contiguous()
        distributed.all_reduce(total, group=group)
        tensor.detach().copy_(total)
