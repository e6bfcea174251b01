"""Loads the examples of a Dataset in batches, and leaves out those that cannot be read."""
import errno, functools, hashlib, os, random, re, sys, traceback
from collections.abc import Callable, Iterator, Mapping, Sequence
from typing import Any, NamedTuple, Optional, TypeVar

import numpy as np
import torch
from torch.nn.utils.rnn import PackedSequence
from torch.utils.data import default_collate

from .. import torchrun
from .._model.lightning_hooks import BatchHooks
from . import generators
from .sampler import Sampler
from .table import Rows
from .workers import Workers

Result = TypeVar("Result")


class Batch(NamedTuple):
    indices: list[int]  # of the examples in it
    data: Any  # as collate made it; None without any example
    failures: dict[int, str]  # why the other examples that were asked for cannot be read


class Examples:
    """A Dataset, of which each rank loads its part. patients has a number for each example, if it is known whose they are."""

    def __init__(self, data: Any, device: torch.device, dtype: torch.dtype, collate: Optional[Callable[[list[Any]], Any]] = None,
                 workers: int = 0, patients: Optional[list[int]] = None, hooks: Optional[BatchHooks] = None,
                 max_batch: Optional[int] = None, prepare_worker: Optional[Callable[[int], Any]] = None) -> None:
        # A Dataset of another length does not follow the table row by row, so it is unknown whose its examples are.
        self.patients: Optional[Sequence[int]] = patients if patients is not None and len(patients) == len(data) else None
        self.unreadable: set[int] = set()  # as far as they have been tried
        self.why_no_batch = ""  # the Dataset's error, if the latest call of load has returned None
        self._source, self._device, self.dtype = _Source(data, collate or default_collate), device, dtype
        self.hooks = hooks
        self.sampler: Optional[Sampler] = None  # without one, all examples are drawn alike
        self.max_batch = max_batch  # that of the script's loader, whose examples may be too large or too unequal for more
        self._workers = Workers(self._source, workers, prepare_worker) if workers and len(data) else None

    def __len__(self) -> int:
        return len(self._source.data)

    def load(self, indices: Sequence[int], seed: int, hook_seed: Optional[int] = None) -> Any:
        """One batch on the device, loaded by this rank alone, or None if none of its examples can be read. With hook_seed, the
        random numbers of the hooks do not depend on the examples."""
        batch = self._read(indices, seed)
        self._log_unreadable(batch.failures)
        self.why_no_batch = "" if batch.indices else next(iter(batch.failures.values()), "")
        if self.hooks and hook_seed is not None:
            self._source.seed(hook_seed, -1)  # no example has this index
        return self._prepare(batch.data) if batch.indices else None

    def collated(self, indices: Sequence[int]) -> Any:
        """One batch as collate makes it, before any hook or conversion."""
        return self._read(indices, 0).data

    def _read(self, indices: Sequence[int], seed: int) -> Batch:
        """A few examples are read faster by this process, but its copy of the Dataset has not been through a worker_init_fn."""
        if self._workers and self._workers.are_prepared and len(indices):
            return next(self._load_by_workers(self._workers, [list(indices)], seed))
        return self._source[list(indices), seed]

    def examine(self, function: Callable[[Any], Result]) -> Result:
        """Calls a module's function with the Dataset. A worker does that if there is one, so that this process opens no file that the
        workers of the script's last lines would inherit."""
        return next(self._workers.answer([functools.partial(_examine, function)])) if self._workers else function(self._source.data)

    def stop_workers(self) -> None:
        self._workers = None

    def seed_own_generators(self) -> None:
        """From now on, the Dataset's own generators are seeded for each example too. Only the checks need that."""
        self._source.seeds_own_generators = True

    def seed_all_alike(self) -> None:
        """From now on, load gives each example the same random numbers, whatever its index."""
        self._source.seeds_by_index = False

    def batches(self, indices: Sequence[int], seed: int, size: Optional[int]) -> Iterator[Batch]:
        """This rank's part of the examples, in batches of at most size. All ranks have to exhaust the iterator."""
        mine = list(indices[torchrun.RANK::torchrun.COUNT])
        size = min(filter(None, (size, self.max_batch)), default=None)
        # The number of batches is rounded up, and the examples are divided evenly among them. Without a size there is one batch.
        parts = _divide(mine, -(-len(mine) // (size or len(mine) or 1)))

        failures: dict[int, str] = {}
        for batch in self._load_by_workers(self._workers, parts, seed) if self._workers else (self._source[part, seed] for part in parts):
            failures.update(batch.failures)
            if batch.indices:
                yield batch._replace(data=self._prepare(batch.data))

        for found in torchrun.gather(failures):
            self._log_unreadable(found)
        if failures and len(self.unreadable) > max(len(self) // 2, 1):
            raise SystemExit(f"most of the {len(self)} examples cannot be read, such as this one: {next(iter(failures.values()))}")

    def _load_by_workers(self, workers: Workers, parts: list[list[int]], seed: int) -> Iterator[Batch]:
        """A round often has only one batch, so all workers load a piece of each. collate may pad or mix, and gets the whole batch here."""
        pieces = [_divide(part, min(workers.count, len(part))) for part in parts]
        seeding = self._source.seeds_by_index, self._source.seeds_own_generators
        answers = workers.answer([functools.partial(_read_piece, piece, seed, seeding) for of_part in pieces for piece in of_part])

        for part, of_part in zip(parts, pieces):
            items, failures = dict[int, Any](), dict[int, str]()
            for piece, answer in zip(of_part, answers):
                found, failed, states = answer or _read_piece(piece, seed, seeding, self._source)
                items.update(found)
                failures.update(failed)

            # collate and the forward pass draw the same numbers as without workers. The seed is for the GPU, which no worker uses.
            self._source.seed(seed, part[-1])
            _restore_generators(*states)
            yield self._source.collate(part, items, failures)

    def _log_unreadable(self, failures: dict[int, str]) -> None:
        """Logs the first few causes. They may name a patient's file, so the node learns only the count."""
        for index, cause in failures.items():
            if index not in self.unreadable and len(self.unreadable) < 10 and torchrun.RANK == 0:
                print(f"consilium: an example is left out, because it cannot be read: {cause}", file=sys.stderr)
            self.unreadable.add(index)

    def _prepare(self, batch: Any) -> Any:
        return self.hooks.around(self._to_device, batch) if self.hooks else self._to_device(batch)

    def _to_device(self, batch: Any) -> Any:
        """Moves a batch to the device. Python's floats are collated as float64, and become dtype."""
        def move(value: Any) -> Any:
            if isinstance(value, torch.Tensor):
                return value.to(self._device, self.dtype if value.dtype == torch.float64 else value.dtype)
            return value.to(self._device) if hasattr(value, "to") else value

        return map_leaves(move, batch)


def map_leaves(function: Callable[[Any], Any], value: Any) -> Any:
    """A copy of nested dicts, lists and tuples, with a function applied to what they hold."""
    if isinstance(value, PackedSequence):  # its batch sizes have to stay on the host
        data, indices = function(value.data), (value.sorted_indices, value.unsorted_indices)
        return PackedSequence(data, value.batch_sizes, *map(function, indices))
    if isinstance(value, Mapping):
        kind: Any = type(value) if hasattr(value, "to") else dict  # such as a tokeniser's BatchEncoding
        return kind({key: map_leaves(function, item) for key, item in value.items()})
    if isinstance(value, (list, tuple)):
        items = [map_leaves(function, item) for item in value]
        return type(value)(*items) if hasattr(value, "_fields") else type(value)(items)
    return function(value)


def _divide(indices: list[int], count: int) -> list[list[int]]:
    return [indices[i * len(indices) // count:(i + 1) * len(indices) // count] for i in range(count)]


def _generator_states() -> tuple[Any, Any, torch.Tensor]:
    return random.getstate(), np.random.get_state(), torch.get_rng_state()


def _restore_generators(python: Any, numpy: Any, pytorch: torch.Tensor) -> None:
    random.setstate(python)
    np.random.set_state(numpy)
    torch.set_rng_state(pytorch.clone())  # it misreads a view


def _read_piece(indices: list[int], seed: int, seeding: tuple[bool, bool], source: "_Source") -> tuple[Any, Any, Any]:
    """What read returns, and the generators' states afterwards. A worker's source is a copy from before the checks chose the seeding."""
    source.seeds_by_index, source.seeds_own_generators = seeding
    return *source.read(indices, seed), _generator_states()


def _examine(function: Callable[[Any], Result], source: "_Source") -> Result:
    return function(source.data)


class _Source:
    """Maps a request, which is some indices and a seed, to a Batch."""

    def __init__(self, data: Any, collate: Any) -> None:
        self.data, self._collate, self.seeds_by_index = data, collate, True
        self.seeds_own_generators = False

    @functools.cached_property
    def _generators(self) -> list[Any]:
        return generators.find(self.data)

    def __getitem__(self, request: tuple[list[int], int]) -> Batch:
        return self.collate(request[0], *self.read(*request))

    def read(self, indices: list[int], seed: int) -> tuple[dict[int, Any], dict[int, str]]:
        """The examples by their indices, and why the others cannot be read."""
        items, failures = {}, {}
        # Seeding takes time, and is skipped for rows of a table without a transform, which draw no random numbers.
        is_random = not isinstance(self.data, Rows) or self.data.reader.augments
        for index in indices:
            if is_random or index == indices[-1]:  # the last seed is also that of the forward pass
                self.seed(seed, index if self.seeds_by_index else 0)
            try:
                items[index] = self.data[index]
            except Exception as error:
                _raise_machine_fault(error)
                failures[index] = describe_error(error)
        return items, failures

    def collate(self, indices: list[int], items: dict[int, Any], failures: dict[int, str]) -> Batch:
        readable = [index for index in indices if index in items]
        return Batch(readable, self._collate([items[index] for index in readable]) if items else None, failures)

    def seed(self, seed: int, index: int) -> None:
        """Seeds the generators for one example, so that its augmentation does not depend on batches, workers or ranks."""
        # 32 bytes each for Python and numpy, 8 for torch and 4 for MONAI.
        digest = hashlib.shake_256(f"example {seed} {index}".encode()).digest(76)
        random.seed(int.from_bytes(digest[:32], "little"))
        np.random.seed(np.frombuffer(digest[32:64], "<u4"))
        torch.default_generator.manual_seed(int.from_bytes(digest[64:72], "little"))
        if torch.cuda.is_initialized():  # never in a worker
            torch.cuda.manual_seed(int.from_bytes(digest[64:72], "little"))
        for number, generator in enumerate(self._generators if self.seeds_own_generators else ()):
            generators.seed(generator, int.from_bytes(digest[72:], "little") ^ number)

        data = self.data.dataset if isinstance(self.data, torch.utils.data.Subset) else self.data
        if hasattr(getattr(data, "transform", None), "set_random_state"):  # MONAI's transforms have generators of their own
            data.transform.set_random_state(seed=int.from_bytes(digest[72:], "little"))


# What pydicom 2 and 3 and Pillow say of a sound file for whose compression no decoder is installed.
_NO_DECODER = re.compile(r"missing (required )?dependencies|only supported by Pillow if|Pillow does not support|decoder \w+ not available")
_EXHAUSTED = (errno.EMFILE, errno.ENFILE, errno.ENOMEM, errno.ENOSPC, errno.ESTALE)


def _raise_machine_fault(error: Optional[BaseException]) -> None:
    """Ends the program if the machine, and not the example, has caused an error. Leaving such examples out would bias the model: a
    scanner that compresses its files may be the one that sees the sick patients."""
    while error:
        if isinstance(error, (ImportError, MemoryError)) or isinstance(error, OSError) and error.errno in _EXHAUSTED:
            raise error
        if _NO_DECODER.search(str(error)):
            raise SystemExit("a compressed image needs a decoder that is not installed: for DICOM, install GDCM (python-gdcm) or "
                             f"pylibjpeg with its plugins at this hospital. The reader says: {error}")
        error = error.__cause__


def describe_error(error: BaseException) -> str:
    """An exception with its root cause, which MONAI, for one, wraps several times, and the script's line that has led to it."""
    root = error
    while root.__cause__:
        root = root.__cause__
    text = f"{type(error).__name__}: {error}" + (f" ({type(root).__name__}: {root})" if root is not error else "")

    frames = [frame for raised in (error, root) for frame in traceback.extract_tb(raised.__traceback__) if _is_scripts(frame.filename)]
    return f"{text} [line {frames[-1].lineno} of {os.path.basename(frames[-1].filename)}: {frames[-1].line}]" if frames else text


def _is_scripts(file: str) -> bool:
    libraries = os.path.dirname(os.__file__), os.path.dirname(torchrun.__file__)
    return file.endswith(".py") and "-packages" not in file and not file.startswith(tuple(folder + os.sep for folder in libraries))
