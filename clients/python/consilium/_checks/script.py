"""Finds the parts of a script that would have no effect: an optimiser that fit does not get, and lines that never run."""
import ast, gc, itertools, linecache, os, traceback
from collections.abc import Iterator
from types import FrameType
from typing import Any, Optional

import torch

from .._fit import loop_optimiser, loop_schedule
from .._fit.loop import ONE_MODEL, Loop
from .._node import findings
from .._node.findings import Finding
from .._node.refusal import CannotHonour

_DEFINITIONS = (ast.FunctionDef, ast.AsyncFunctionDef, ast.ClassDef)
_WITHOUT_EFFECT = (*_DEFINITIONS, ast.Import, ast.ImportFrom, ast.Pass, ast.Return)
_MAX_UNUSED = 3  # objects that are named
_ENDLESS_WARM_UP = findings.note("the learning rate rises through all epochs, and never reaches the optimiser's. That warm-up seems to count "
                                 "batches, but consilium.fit steps the scheduler once an epoch. Write its lengths in epochs.")
_SEVERAL_OPTIMISERS = findings.differs("optimiser", "The script has optimisers for separate parts of the model, and consilium.fit steps "
                                       f"at most one: {loop_optimiser.SEVERAL_OPTIMISERS}.")


def find_faults(model: torch.nn.Module, loop: Optional[Loop]) -> list[Finding]:
    """Findings for the author. A script that would call fit again is refused now, and not only after the training."""
    faults = list(_describe_unused(model, loop))[:_MAX_UNUSED]
    if loop and loop.is_still_warming_up:
        faults.append(_ENDLESS_WARM_UP)

    for file, statement, following in _statements_in_progress():
        if loop and isinstance(statement, (ast.For, ast.While)):
            raise CannotHonour(f"a call within the loop in line {statement.lineno} of {file}", ONE_MODEL)
        if not loop and isinstance(statement, ast.Try) and any(map(_catches_exit, statement.handlers)):
            break

        for later in following:
            if not loop:
                return [*faults, findings.note(
                    f"line {later.lineno} of {file} and those after it never run, because this call of consilium.fit "
                    "does not return. Pass it epochs=, and it returns with the trained model.")]
            if any(isinstance(node, ast.Call) and ast.unparse(node.func) == "consilium.fit" for node in ast.walk(later)):
                raise CannotHonour(f"a second call, in line {later.lineno} of {file}", ONE_MODEL)
    return faults


def _catches_exit(handler: ast.ExceptHandler) -> bool:
    """Whether the script goes on after the SystemExit with which fit ends."""
    return handler.type is None or any(name in ast.unparse(handler.type) for name in ("SystemExit", "BaseException"))


def _describe_unused(model: torch.nn.Module, loop: Optional[Loop]) -> Iterator[Finding]:
    def is_of_model(value: Any) -> bool:
        return issubclass(type(value), torch.optim.Optimizer) and bool(parameters & loop_optimiser.held_by(value))

    parameters = set(map(id, model.parameters()))
    used = [loop.optimizer, *(loop_schedule.parts_of(loop.scheduler) if loop.scheduler else ())] if loop else []

    gc.collect()  # or an optimiser that the script has replaced would be found
    objects = gc.get_objects()

    held = [loop_optimiser.held_by(value) for value in objects if is_of_model(value)]
    if any(first.isdisjoint(second) for first, second in itertools.combinations(held, 2)):
        yield _SEVERAL_OPTIMISERS
        return
    if loop and loop.optimizer:  # any other belongs to another phase, and so does its scheduler
        objects = [value for value in objects if loop_schedule.is_scheduler(value) and getattr(value, "optimizer", None) is loop.optimizer]

    for value in objects:
        if is_of_model(value) and value not in used:
            settings = _format_settings(value.param_groups[0], "lr momentum weight_decay")
            yield findings.differs(
                "optimiser", f"The script's optimiser {type(value).__name__} is not used, and nor are its choice of parameters and its "
                f"settings{settings}. Pass consilium.fit optimizer= and epochs=.")
        elif loop_schedule.is_scheduler(value) and is_of_model(getattr(value, "optimizer", None)) and value not in used:
            # The script's own loop may not have stepped it either, so this is no known difference.
            settings = _format_settings(vars(value), "step_size gamma T_max T_0 factor patience total_steps")
            yield findings.note(f"the script's scheduler {type(value).__name__} is not used{settings}. Pass consilium.fit scheduler=.")


def _format_settings(settings: dict[str, Any], names: str) -> str:
    found = [f"{name}={settings[name]:g}" for name in names.split() if isinstance(settings.get(name), (int, float)) and settings[name]]
    return f" ({', '.join(found)})" if found else ""


def _statements_in_progress() -> Iterator[tuple[str, ast.stmt, list[ast.stmt]]]:
    """The statements that enclose the call of fit, from the innermost on, each with its file and the statements that follow it. Beyond
    the caller only the main script counts, since frames in between may be a framework's."""
    frames = [(frame, line) for frame, line in traceback.walk_stack(None) if not _is_library(frame)]
    for depth, (frame, line) in enumerate(frames):
        file = frame.f_code.co_filename
        if frame.f_code.co_name != "<lambda>" and (depth == 0 or frame.f_globals.get("__name__") == "__main__"):
            for statement, following in _enclosing(ast.parse("".join(linecache.getlines(file))), line):
                if isinstance(statement, _DEFINITIONS):
                    break
                yield os.path.basename(file), statement, following


def _is_library(frame: FrameType) -> bool:
    return str(frame.f_globals.get("__package__")).partition(".")[0] == "consilium"


def _enclosing(node: ast.AST, line: int) -> Iterator[tuple[ast.stmt, list[ast.stmt]]]:
    for field in "body", "orelse", "finalbody":
        block = getattr(node, field, [])
        for at, statement in reversed(list(enumerate(block))):  # of several statements on one line, the last is taken
            if statement.lineno <= line <= statement.end_lineno:
                yield from _enclosing(statement, line)
                yield statement, [later for later in block[at + 1:] if not isinstance(later, _WITHOUT_EFFECT)]
                return
