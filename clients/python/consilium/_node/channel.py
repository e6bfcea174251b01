"""Reads and writes the frames of docs/reference/programs.md. Importing this module may take over standard input and output."""
import functools, io, json, os, select, shlex, stat, sys, traceback
from typing import Any, BinaryIO

from .. import torchrun
from . import autocasts, lookups, seeds, transformers

_FIRST_FRAME_WAIT = 5  # seconds; a node writes that frame as it starts the program


@functools.cache
def connect() -> tuple[BinaryIO, BinaryIO]:
    """Reserves standard input and output for the node's frames, and returns them. From now on, what the program prints goes to its log,
    and its random numbers are seeded, so that a model that is made before start() is the same at every hospital."""
    channel = os.fdopen(os.dup(0), "rb", 1 << 20), os.fdopen(os.dup(1), "wb", 0)
    # The channel has copies of both descriptors. The program's own standard output now goes to standard error, and its input is empty.
    os.dup2(2, 1)
    os.dup2(os.open(os.devnull, os.O_RDONLY), 0)
    if isinstance(sys.stdout, io.TextIOWrapper):  # a program is often killed, and what it has buffered would be lost
        sys.stdout.reconfigure(line_buffering=True)

    torchrun.exit_with_launcher(channel[1].fileno())
    seeds.seed_from_launch()
    transformers.watch()
    lookups.watch()
    autocasts.watch()
    return channel


def _may_have_node() -> bool:
    """Whether this module was imported by a program whose launcher, such as docker or ssh, has dropped the node's environment variable.
    A terminal, a notebook and help() keep their standard output."""
    callers = {frame.f_globals.get("__name__") for frame, _ in traceback.walk_stack(None)}
    if "ipykernel" in sys.modules or callers & {"pydoc", "inspect"}:
        return False
    return stat.S_IFMT(os.fstat(0).st_mode) in (stat.S_IFIFO, stat.S_IFSOCK)


def receive_first_frame() -> tuple[dict[str, Any], bytes]:
    if os.isatty(0) or connect()[0].isatty():
        raise SystemExit(_not_started())
    return torchrun.from_first(functools.partial(_read_frame, is_first=True))


def receive_frame() -> tuple[dict[str, Any], bytes]:
    return torchrun.from_first(_read_frame)


def _not_started() -> str:
    command = shlex.join(getattr(sys, "orig_argv", ["python3", *sys.argv]))
    return ("a training program is started by a node, and not by hand. To try it on your table, type:\n"
            f"  hospital-node demo TABLE.csv --program {shlex.quote(command)}")


def _read_frame(is_first: bool = False) -> tuple[dict[str, Any], bytes]:
    stream = connect()[0]
    if is_first and not select.select([stream], [], [], _FIRST_FRAME_WAIT)[0]:
        print(f"No node has spoken yet: {_not_started()}", file=sys.stderr)  # it goes on waiting, in case a launcher is slow

    line = stream.readline()
    if is_first and not line.startswith(b"{"):
        raise SystemExit(_not_started())
    if not line:
        raise SystemExit(0)  # the study is over, or the node is gone
    head = json.loads(line)
    body = stream.read(head.get("bytes", 0))
    if len(body) < head.get("bytes", 0):
        raise SystemExit("the node closed the channel in the middle of a frame: its log says why")
    return head, body


def write_frame(head: dict[str, Any], arrays: Any = ()) -> None:
    if torchrun.RANK:
        return
    if arrays:
        head["bytes"] = sum(a.nbytes for a in arrays)
    for data in (json.dumps(head, allow_nan=False).encode() + b"\n", *arrays):
        data = memoryview(data).cast("B") if len(data) else b""
        while len(data):
            data = data[connect()[1].write(data):]


if _may_have_node():
    connect()
