"""An adapter's command line, the objects that it names, and stand-ins for a framework's modules."""
import argparse, importlib, os, sys, types
from typing import Any

from .._model import state
from .._node import launch


def options(name: str) -> Any:
    """Parses an adapter's command line. It returns the adapter's options, and the client with its arguments."""
    parser = argparse.ArgumentParser(name)
    parser.add_argument("--model", required=True, metavar="MODULE:NAME", help="makes the untrained model")
    parser.add_argument("--metrics", default="", help="names, separated by commas")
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
    """Imports the object that MODULE:NAME names. The text comes from the program's own command, never from a setting."""
    module, _, name = text.partition(":")
    sys.path.insert(0, os.getcwd())
    return getattr(importlib.import_module(module), name)


def untrained(text: str) -> Any:
    """The model that MODULE:NAME makes: {name: array} or a list of arrays."""
    return untrained_with_kinds(text)[0]


def untrained_with_kinds(text: str) -> tuple[Any, dict[str, str]]:
    """The model that MODULE:NAME makes, and the kinds of its tensors if it is a PyTorch module."""
    model = named(text)()
    if not hasattr(model, "state_dict"):
        return model, {}
    if not hasattr(model, "named_parameters"):
        return model.state_dict(), {}

    state.correct_kinds(model, launch.start_if_received())
    return model.state_dict(), state.kinds(model)


def modules(found: dict[str, dict[str, Any]]) -> None:
    """Installs stand-ins for modules, given as {name: members}. A package has to precede its submodules."""
    for name, members in found.items():
        module = types.ModuleType(name)
        module.__dict__.update(members, __path__=[])
        sys.modules[name] = module
        parent, _, last = name.rpartition(".")
        if parent:
            setattr(sys.modules[parent], last, module)
