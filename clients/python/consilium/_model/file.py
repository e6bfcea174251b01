"""Reads the model that a study has trained, in the format safetensors. It needs numpy, and no node."""
import json, os, pathlib
from typing import TYPE_CHECKING, Any, Optional, Union

import numpy as np

from .._node.arrays import TYPES
from .._node.frozen import hashes
from . import state

if TYPE_CHECKING:
    import torch


def load(model: Optional["torch.nn.Module"], results: Union[str, os.PathLike], norm: Optional[str] = None,
         hospital: str = "", loss: Any = None) -> Any:
    """Puts a study's result into a PyTorch module, and returns that in evaluation mode. results is the study's folder of
    results, or a safetensors file in it; the hospital's own tensors are taken from the same folder. norm is as it was for fit.
    hospital says whose own tensors to take from the results of a demo. loss, as for fit, gets its trained
    parameters. With None for the module, it returns {name: array}.

    After --frozen local the file lacks the frozen tensors. The module has to have them already, which is checked by their hashes."""
    file = _model_in(results)
    own = file.parent / hospital / (f"{file.stem}-own.safetensors" if file.stem in ("last", "other") else "own.safetensors")
    arrays = {**read(file), **(read(own) if hospital or own.exists() else {})}
    if model is None:
        return arrays

    from . import groupnorm, loss_modules
    # A file without metadata is of release 0.3.0, which dropped the layers inside a subclass of BatchNorm.
    groupnorm.replace(model, norm, keep_layers=_metadata(file) is not None)
    if loss is None:
        arrays = {name: values for name, values in arrays.items() if not name.startswith(state.LOSS_PREFIX)}
    # Parameters of the loss that the study did not train, such as those of a teacher, stay as they are.
    of_loss = loss_modules.parameters(model, loss_modules.modules_of(loss))
    state.adopt(model, {name: value for name, value in of_loss.items() if name in arrays})

    metadata = _metadata(file) or {}
    frozen, buffers = (json.loads(metadata.get(key, "{}")) for key in ("lacks_frozen", "lacks_buffers"))
    kinds = state.kinds(model)
    missing = [name for name, kind in kinds.items() if name not in arrays and kind != "fixed" and name not in frozen and name not in buffers]
    unknown = [name for name in arrays if name not in kinds]
    _check_prefix([name for name in kinds if name not in arrays], unknown, file)
    _check_frozen(model, frozen, file)
    if missing:
        hint = 'pass norm="group" as to fit' if "running_" in missing[0] else f"{own.name} is missing; after a demo, pass hospital="
        raise ValueError(f"{file} has no tensor {missing[0]}: either it belongs to another model, or {hint}")
    if unknown:
        raise ValueError(f"{file} has a tensor {unknown[0]}, which the model lacks: build the model as the training program did")

    state.assign(model, arrays)
    return model.eval()


def _check_prefix(absent: list[str], unknown: list[str], file: pathlib.Path) -> None:
    """Names a wrapper, such as DataParallel, as the reason why the file's unknown tensors are not the model's absent ones."""
    def prefixes(longer: list[str], shorter: list[str]) -> list[str]:
        return [name.removesuffix(end) for name in longer for end in shorter if name.endswith("." + end)]

    for prefix in prefixes(unknown[:1], absent):
        if {prefix + name for name in absent} >= set(unknown):
            raise ValueError(f"the tensors in {file} have the prefix {prefix!r}, which the model's lack: wrap the model as the training "
                             "program did, such as in nn.DataParallel or torch.compile, and load into the wrapper")
    for prefix in prefixes(absent, unknown[:1]):
        if {prefix + name for name in unknown} <= set(absent):
            raise ValueError(f"the model's tensors have the prefix {prefix!r}, which those in {file} lack: pass model.{prefix[:-1]}, or "
                             "load before you wrap the model")


def _check_frozen(model: "torch.nn.Module", recorded: dict[str, str], file: pathlib.Path) -> None:
    found = hashes((name, value) for name, value in state.tensors(model).items() if name in recorded)
    for name, expected in recorded.items():
        if found.get(name) != expected:
            raise ValueError(f"{file} lacks the frozen tensors, and the module's {name} is not the one that it was trained with: load "
                             "the same pretrained weights first, in the same precision")


def _model_in(results: Union[str, os.PathLike]) -> pathlib.Path:
    path = pathlib.Path(results)
    return path / "model.safetensors" if path.is_dir() else path


def _metadata(file: pathlib.Path) -> Optional[dict[str, str]]:
    """None for a file of release 0.3.0, which wrote none."""
    with file.open("rb") as stream:
        length = int.from_bytes(stream.read(8), "little")
        try:
            return json.loads(stream.read(min(length, file.stat().st_size))).get("__metadata__")
        except (ValueError, AttributeError) as error:
            raise ValueError(f"{file} is damaged, or not in the safetensors format") from error


def preprocessing(results: Union[str, os.PathLike]) -> dict[str, Any]:
    """What a model's file records of how its inputs were prepared."""
    return json.loads((_metadata(_model_in(results)) or {}).get("preprocessing", "{}"))


def read(file: pathlib.Path) -> dict[str, np.ndarray]:
    """The tensors of a file. bfloat16 becomes float32."""
    data = file.read_bytes()
    # The file has the header's length in 8 bytes, the header as JSON, and then the data, from which the offsets count.
    end = 8 + int.from_bytes(data[:8], "little")
    numpy_types = {stored: name for name, stored in TYPES.items()}

    arrays = {}
    try:
        for name, entry in json.loads(data[8:end]).items():
            if name == "__metadata__":
                continue
            part = memoryview(data)[end:][slice(*entry["data_offsets"])]
            if entry["dtype"] == "BF16":
                # A bfloat16 is the upper half of a float32.
                values = (np.frombuffer(part, "<u2").astype("<u4") << 16).view("<f4")
            else:
                values = np.frombuffer(part, np.dtype(numpy_types[entry["dtype"]]).newbyteorder("<")).copy()
            arrays[name] = values.reshape(entry["shape"])
    except (ValueError, KeyError, TypeError, AttributeError) as error:
        raise ValueError(f"{file} is damaged, or not in the safetensors format") from error
    return arrays
