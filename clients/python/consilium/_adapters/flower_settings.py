"""The settings of a Flower client, from the study and from the app's pyproject.toml."""
import importlib, os, sys
from collections.abc import Iterator
from typing import Any

from .._node import corrections
from .._node.start import Start

PROJECT = "pyproject.toml"


def read(study: Start) -> tuple[dict[str, Any], dict[str, Any], dict[str, Any]]:
    """Returns run_config, node_config, and the config that a strategy would send. The study's settings override the app's."""
    run = dict(study.settings)
    node = {"partition-id": study.number - 1, "num-partitions": study.parties, **run.pop("node", {})}
    sent = run.pop("config", {})

    def below(prefix: str) -> dict[str, Any]:
        return {name.removeprefix(prefix): value for name, value in run.items() if name.startswith(prefix)}

    given = dict(_flatten(run))
    defaults = {name: given.get(name, value) for name, value in _flatten(_app_config()) if name not in run}
    if (defaults or below("node.") or below("config.")) and corrections.request(study, corrections.RUN_CONFIG):
        return {**defaults, **run}, {**node, **below("node.")}, {**sent, **below("config.")}
    return run, node, sent


def _app_config() -> dict[str, Any]:
    if not os.path.isfile(PROJECT):
        return {}
    try:
        toml = importlib.import_module("tomllib" if sys.version_info >= (3, 11) else "tomli")
        with open(PROJECT, "rb") as file:
            return dict(toml.load(file).get("tool", {}).get("flwr", {}).get("app", {}).get("config", {}))
    except (ImportError, ValueError) as error:  # the client may have all its settings from the study
        print(f"consilium: {PROJECT} cannot be read, so run_config has only the study's settings: {error}", file=sys.stderr)
        return {}


def _flatten(table: dict[str, Any], prefix: str = "") -> Iterator[tuple[str, Any]]:
    """Joins the names of nested tables by dots, as Flower does."""
    for name, value in table.items():
        if isinstance(value, dict):
            yield from _flatten(value, f"{prefix}{name}.")
        else:
            yield prefix + name, value


def advise(key: str) -> str:
    """What to do about a KeyError. The client gets plain dictionaries, so the error does not say which one lacks the key."""
    return (f"the client lacks the key {key!r}. If that is one of run_config, give --setting {key}=VALUE, or pack {PROJECT} with --file. "
            f"If Flower's strategy sends it, give --setting config.{key}=VALUE, and for node_config --setting node.{key}=VALUE")
