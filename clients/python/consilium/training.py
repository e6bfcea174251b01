"""A program that trains for a hospital, started by its node. Standard library and numpy.

    import consilium
    consilium.run(model, train, evaluate, metrics=["accuracy"])   # PyTorch
    for task in consilium.rounds([(name, array)], metrics): ...   # anything else

The frames that go to and fro are in docs/programs.md.
"""
import csv, importlib.util, io, json, math, os, random, sys
from collections.abc import Callable, Iterator
from typing import Any

import numpy as np

# What the program prints goes to its log; the channel to the node is kept apart.
_in = os.fdopen(os.dup(0), "rb", 1 << 20)
_out = os.fdopen(os.dup(1), "wb", 0)
os.dup2(2, 1)
os.dup2(os.open(os.devnull, os.O_RDONLY), 0)
_study: Any = None
_latest = 0  # seed


def _hear() -> tuple[dict[str, Any], bytes]:
    line = _in.readline()
    if not line:
        raise SystemExit(0)  # the study is over, or the node is gone
    head = json.loads(line)
    body = _in.read(head.get("bytes", 0))
    if len(body) < head.get("bytes", 0):
        raise SystemExit("the node is gone")
    return head, body


def _say(head: dict[str, Any], arrays: Any = ()) -> None:
    if arrays:
        head["bytes"] = sum(a.nbytes for a in arrays)
    for data in (json.dumps(head, allow_nan=False).encode() + b"\n", *arrays):
        data = memoryview(data).cast("B") if len(data) else b""
        while len(data):
            data = data[_out.write(data):]


def start() -> dict[str, Any]:
    """What the study says: a dict with study, hospital, parties, rounds, seed, settings, and rows: the
    hospital's table as CSV text, or "". The random numbers of Python, numpy and torch begin at the seed,
    so that all hospitals make the same untrained model."""
    global _study
    if _study is None:
        _study, rows = _hear()
        _study["rows"] = rows.decode()
        _seed(_study["seed"])
    return _study


def _seed(seed: int) -> None:
    global _latest
    _latest = seed
    random.seed(seed)
    np.random.seed(seed % 2**32)
    if "torch" in sys.modules:
        sys.modules["torch"].manual_seed(seed)


class _SeedTorch:
    """Seeds torch when the program imports it: that takes seconds, and not every program does."""

    def find_spec(self, name: str, path: Any = None, target: Any = None) -> Any:
        if name != "torch":
            return None
        sys.meta_path.remove(self)
        spec = importlib.util.find_spec(name)
        loader: Any = spec and spec.loader
        if loader:
            execute = loader.exec_module
            loader.exec_module = lambda module: (execute(module), module.manual_seed(_latest))
        return spec


sys.meta_path.insert(0, _SeedTorch())


def table() -> dict[str, np.ndarray]:
    """The hospital's table: {variable: array}. Numbers are float64, and NaN where they are missing; other
    columns are text."""
    lines = list(csv.reader(io.StringIO(start()["rows"])))
    columns = {}
    for name, *cells in zip(*lines):
        try:
            columns[name] = np.array([float(c) if c else math.nan for c in cells])
        except ValueError:
            columns[name] = np.array(cells)
    return columns


_seed(0)  # for a model that is made before start is called


class Task:
    """A round: the joint model comes in, this hospital's answer goes out."""

    def __init__(self, head: dict[str, Any], body: bytes, tensors: list[tuple[str, str, list[int]]]) -> None:
        self.number, self.train, self.evaluate = head["round"], head["train"], head["evaluate"]
        self.predict = head.get("predict", False)  # for each row of the table: answer with predictions
        self.seed, self.joint = head["seed"], head["joint"]  # joint: the latest joint metrics
        self._tensors, self._body = tensors, body

    def arrays(self) -> list[np.ndarray]:
        """The joint model: arrays in the order and with the shapes that rounds was given."""
        flat, arrays, at = np.frombuffer(self._body, "<f4"), [], 0
        for _, dtype, shape in self._tensors:
            size = int(np.prod(shape, dtype=np.int64))
            array = flat[at:at + size].reshape(shape)
            arrays.append(array.copy() if dtype == "F32" else np.rint(array).astype("i8"))
            at += size
        return arrays

    def answer(self, arrays: Any = None, examples: float = 0, tested: float = 0, metrics: Any = None) -> None:
        """arrays: the new model, if it trained; examples: how many it learnt from. metrics: {name: value} of
        the joint model as it came, on so many examples as tested says; 0 where they cannot be said."""
        values = []
        if self.train:
            if arrays is None or len(arrays) != len(self._tensors):
                raise ValueError(f"{0 if arrays is None else len(arrays)} arrays for a model of {len(self._tensors)}")
            for array, (name, _, shape) in zip(arrays, self._tensors):
                array = np.asarray(array)
                if list(array.shape) != shape:
                    raise ValueError(f"{name} has shape {list(array.shape)}, and the model {shape}")
                values.append(np.ascontiguousarray(array, "<f4").reshape(-1))
        metrics = {name: float(value) for name, value in (metrics or {}).items()}
        _say({"type": "update", "round": self.number, "examples": int(examples) if self.train else 0, "tested": int(tested),
              "metrics": {name: value if math.isfinite(value) else None for name, value in metrics.items()}}, values)

    def predictions(self, values: Any) -> None:
        """A number for each row of the table."""
        _say({"type": "prediction"}, [np.ascontiguousarray(values, "<f4").reshape(-1)])

    def fail(self, why: object) -> None:
        """This hospital has no update in this round; why goes to the program's log."""
        _say({"type": "error", "why": str(why)})


def rounds(named: Any, metrics: Any = ()) -> Iterator[Task]:
    """Yields a Task for each round. named: [(name, array)], the untrained model; metrics: names."""
    start()
    named = [(name, np.asarray(array)) for name, array in named]
    tensors = [(name, "F32" if a.dtype.kind == "f" else "I64", list(a.shape)) for name, a in named]
    _say({"type": "model", "metrics": list(metrics), "tensors": [dict(name=n, dtype=d, shape=s) for n, d, s in tensors]},
         [np.ascontiguousarray(a, "<f4").reshape(-1) for _, a in named])
    while True:
        yield Task(*_hear(), tensors)


def run(model: Any, train: Callable[..., Any], evaluate: Any = None, metrics: Any = ("loss",),
        predict: Any = None) -> None:
    """A PyTorch model. train(model, task) learns, and returns from how many examples; evaluate(model)
    returns (examples, {metric: value}); predict(model) a number for each row of the table."""
    import torch
    state = model.state_dict()
    for task in rounds([(name, value.detach().cpu().numpy()) for name, value in state.items()], metrics if evaluate else ()):
        model.load_state_dict({name: torch.from_numpy(np.array(a)) for name, a in zip(state, task.arrays())})
        _seed(task.seed)
        if task.predict:
            task.predictions(array(predict(model)))
            continue
        tested, values = evaluate(model) if evaluate else (0, {})
        examples = train(model, task) if task.train else 0
        task.answer([value.detach().cpu().numpy() for value in model.state_dict().values()], examples, tested, values)


# What the adapters for other people's clients share.

def options(name: str) -> Any:
    """The options before the client's own arguments, and these."""
    import argparse
    parser = argparse.ArgumentParser(name)
    parser.add_argument("--model", required=True, metavar="MODULE:NAME", help="makes the untrained model")
    parser.add_argument("--metrics", default="", help="names, parted by commas")
    parser.add_argument("client", nargs=argparse.REMAINDER)
    words = sys.argv[1:]
    if words and not words[0].startswith("-"):  # the client first, its options behind
        words = words[1:] + words[:1]
    found = parser.parse_args(words)
    if not found.client:
        parser.error("name the client")
    found.metrics = [name for name in found.metrics.split(",") if name]
    return found, found.client


def named(text: str) -> Any:
    """What MODULE:NAME is. It comes from the program's own command, never from a setting."""
    import importlib
    module, _, name = text.partition(":")
    sys.path.insert(0, os.getcwd())
    return getattr(importlib.import_module(module), name)


def untrained(text: str) -> Any:
    """The model that MODULE:NAME makes: {name: array} or a list of arrays."""
    model = named(text)()
    return model.state_dict() if hasattr(model, "state_dict") else model


def array(value: Any) -> np.ndarray:
    return value.detach().cpu().numpy() if hasattr(value, "detach") else np.asarray(value)


def modules(found: dict[str, dict[str, Any]]) -> None:
    """Puts modules in the place of others: {name: members}, each behind the one that it is in."""
    import types
    for name, members in found.items():
        module = types.ModuleType(name)
        module.__dict__.update(members, __path__=[])
        sys.modules[name] = module
        parent, _, last = name.rpartition(".")
        if parent:
            setattr(sys.modules[parent], last, module)
