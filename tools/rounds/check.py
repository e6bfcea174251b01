"""Recompute the test vectors of docs/design/round-format.md from their inputs, and verify each message as its recipients do.

The KEM is not recomputed: its public keys, encapsulations and secrets are inputs, and its private keys are not read.
"""

import argparse
import json
import sys
from pathlib import Path
from typing import Any

from output import describe
from primitives import CheckError, require
from replay import Federation, Object, Round

VECTORS = Path(__file__).resolve().parent / "../../node/driver/vectors/testdata"


def compare(published: Any, computed: Any, path: str) -> None:
    """Fail at the first difference, in the order of computation. A field that only one side has is a difference."""
    if isinstance(published, list) and isinstance(computed, list):
        compare(dict(enumerate(published)), dict(enumerate(computed)), path)
    elif isinstance(published, dict) and isinstance(computed, dict):
        for name in computed | published:
            field = f"{path}.{name}"
            require(name in published, f"{field} is missing")
            require(name in computed, f"{field} is not in the specification")
            compare(published[name], computed[name], field)
    else:
        require(published == computed, f"{path} is {published}, but the specification gives {computed}")


def check(vector: Object) -> int:
    """Play the rounds of a file and compare their outputs. Return the number of messages."""
    require(bool(vector["rounds"]), "the file has no rounds")
    federation = Federation(vector)

    messages = 0
    for index, published in enumerate(vector["rounds"]):
        played = Round(federation, published)
        played.play()
        compare(published["output"], describe(played), f"rounds.{index}.output")
        messages += len(played.network.messages)
    return messages


def load(path: Path) -> Object:
    return json.loads(path.read_bytes())


def check_all(folder: Path) -> None:
    paths = sorted(folder.glob("*.json"))
    require(bool(paths), f"{folder} has no vectors")

    for path in paths:
        print(f"{path.name}: ", end="", flush=True)
        print(f"ok, {check(load(path))} messages")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("folder", nargs="?", type=Path, default=VECTORS, help="the vectors (default: the repository's)")
    arguments = parser.parse_args()

    try:
        check_all(arguments.folder)
    except KeyError as error:
        sys.exit(f"FAILED: the field {error} is missing")
    except (CheckError, OSError, ValueError) as error:
        sys.exit(f"FAILED: {error}")


if __name__ == "__main__":
    main()
