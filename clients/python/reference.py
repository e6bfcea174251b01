"""Writes docs/reference/python.md from the library's signatures and docstrings: `python3 reference.py`. It imports neither numpy nor torch."""
import ast, pathlib, textwrap
from collections.abc import Iterator
from typing import Any

HERE = pathlib.Path(__file__).parent
PAGE = HERE / "../../docs/reference/python.md"

INTRODUCTION = """# The Python library

A reference of the package `consilium`, generated from its docstrings by `python3 clients/python/reference.py`. \
[Training](../training.md), [programs](programs.md) and [clients](clients.md) explain its use.
"""

# The names of each section, as module.name.
SECTIONS = {
    "Training a PyTorch model": "fitting.fit _data/patients.patients _data/pooled.pooled _data/pooled.Statistics "
                                "_data/counts.counts _data/scaler.StandardScaler _model/file.load",
    "Your own training loop": "training.run _node/rounds.rounds _node/task.Task training.start training.table",
    "Asking questions": "client.Federation client.Study client.Answer client.Training client.rehearse",
    "Errors": "client.ConsiliumError client.Refused client.NoAnswer",
}
# Where the manual explains a function in full, the reference has only its signature, its summary and this link.
EXPLAINED_IN = {
    "fit": "[Training a model](fit.md#a-pytorch-model) explains every argument.",
    "pooled": "[Pooled statistics](fit.md#pooled-statistics) explains its use.",
}
FOR_FIT_ONLY = ("answer_clipped", "answer_fingerprints")


def find(path: str) -> Any:
    module, name = path.split(".")
    tree = ast.parse((HERE / "consilium" / f"{module}.py").read_text("utf-8"))
    return next(node for node in tree.body if getattr(node, "name", "") == name)


def signature(name: str, function: ast.FunctionDef) -> str:
    """A call with its defaults, without self and the annotations, which editors show."""
    if function.decorator_list:  # a property
        return name
    arguments = function.args
    arguments.args = [argument for argument in arguments.args if argument.arg != "self"]
    if arguments.kwarg and arguments.kwarg.arg == "refused":  # it only collects mistaken arguments, to explain them
        arguments.kwarg = None
    for argument in ast.walk(arguments):
        if isinstance(argument, ast.arg):
            argument.annotation = None
    return f"{name}({ast.unparse(arguments)})"


def paragraphs(node: Any) -> Iterator[str]:
    """A docstring as Markdown. An indented paragraph is code."""
    for text in filter(None, (ast.get_docstring(node) or "").split("\n\n")):
        yield f"```python\n{textwrap.dedent(text)}\n```" if text.startswith(" ") else " ".join(text.split()).replace("*", r"\*")


def describe(node: Any) -> Iterator[str]:
    yield f"### `{node.name}`"
    methods = {method.name: method for method in node.body if isinstance(method, ast.FunctionDef) and isinstance(node, ast.ClassDef)}
    call = node if isinstance(node, ast.FunctionDef) else methods["__init__"] if node.name == "Federation" else None
    if call:
        yield "```python\n" + textwrap.fill(signature("consilium." + node.name, call), 100, subsequent_indent="    ") + "\n```"
    if node.name in EXPLAINED_IN:
        yield f"{next(paragraphs(node))} {EXPLAINED_IN[node.name]}"
    else:
        yield from paragraphs(node)

    members = [f"- `{signature(name, method)}`: {' '.join(paragraphs(method))}" for name, method in methods.items()
               if not name.startswith("_") and name not in FOR_FIT_ONLY]
    if members:
        yield "\n".join(members)


def page() -> str:
    parts = [INTRODUCTION.rstrip()]
    for title, paths in SECTIONS.items():
        parts += [f"## {title}", *(part for path in paths.split() for part in describe(find(path)))]
    return "\n\n".join(parts) + "\n"


if __name__ == "__main__":
    PAGE.write_text(page(), "utf-8")
