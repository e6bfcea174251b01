"""The processes that read a script's Dataset, as its loader's workers would.

A Dataset often opens its file at the first read, so that each worker has a handle of its own. Processes that share a handle also share
its position, and read each other's records. So the workers are forked before consilium.fit reads anything, and reopen the files that
the script has opened by then.
"""
import contextlib, fcntl, os, stat
from collections.abc import Callable, Iterator
from typing import Any, Optional

import torch
from torch.utils.data import DataLoader

from .parcels import Parcel

Request = Callable[[Any], Any]  # is pickled, and called with the worker's copy of the source


class Workers:
    """source has the script's Dataset as its attribute data. prepare is the loader's worker_init_fn."""

    def __init__(self, source: Any, count: int, prepare: Optional[Callable[[int], Any]]) -> None:
        self.count, self.are_prepared = count, prepare is not None
        positions = _positions_of_open_files()

        def start(worker: int) -> None:
            _reopen(positions)
            object.__setattr__(torch.utils.data.get_worker_info(), "dataset", source.data)  # in place of _Answers; the class is frozen
            if prepare:
                prepare(worker)

        # This list is the loader's sampler, and answer refills it in place. The loader neither batches nor collates.
        self._requests: list[Request] = []
        self._loader = DataLoader(_Answers(source), batch_size=None, sampler=self._requests, collate_fn=lambda parcel: parcel,
                                  num_workers=count, worker_init_fn=start, persistent_workers=True, multiprocessing_context="fork")
        iter(self._loader)  # which forks

    def answer(self, requests: list[Request]) -> Iterator[Any]:
        """The workers' results, in order. One that cannot be pickled is None. The next call ends this one's iterator."""
        self._requests[:] = requests
        return (parcel and parcel.open() for parcel in iter(self._loader))


class _Answers(torch.utils.data.Dataset):
    """Maps a request to its result, in a worker process."""

    def __init__(self, source: Any) -> None:
        self._source = source

    def __getitem__(self, request: Request) -> Optional[Parcel]:
        result = request(self._source)
        try:
            return Parcel.of(result)
        except Exception:  # such as an example with an open file, which only collate reads
            return None


def _positions_of_open_files() -> dict[int, int]:
    """By descriptor, for the regular files that are open only for reading. A log has to stay shared."""
    positions = {}
    for descriptor in map(int, os.listdir("/dev/fd") if os.path.isdir("/dev/fd") else ()):
        with contextlib.suppress(OSError):  # that of the listing is closed by now
            if stat.S_ISREG(os.fstat(descriptor).st_mode) and fcntl.fcntl(descriptor, fcntl.F_GETFL) & os.O_ACCMODE == os.O_RDONLY:
                positions[descriptor] = os.lseek(descriptor, 0, os.SEEK_CUR)
    return positions


def _reopen(positions: dict[int, int]) -> None:
    """Gives this process its own position in each of these files."""
    for descriptor, position in positions.items():
        with contextlib.suppress(OSError), open(_path_of(descriptor), "rb", buffering=0) as own:  # a sandbox may forbid an inherited one
            if os.path.sameopenfile(own.fileno(), descriptor):
                own.seek(position)
                os.dup2(own.fileno(), descriptor, os.get_inheritable(descriptor))


def _path_of(descriptor: int) -> bytes:
    if hasattr(fcntl, "F_GETPATH"):  # macOS, whose /dev/fd would only duplicate the descriptor
        return fcntl.fcntl(descriptor, getattr(fcntl, "F_GETPATH"), bytes(1024)).rstrip(b"\0")
    return b"/dev/fd/%d" % descriptor
