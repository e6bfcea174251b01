"""A GPU that keeps its tensors in the host's memory, and only emulates bfloat16.

Like CUDA, it refuses an operation on tensors of two devices. Like cuDNN, it refuses to differentiate a recurrent layer in evaluation
mode. With TF32, its products have an error that depends on the size of the batch, as the choice of a kernel does.
"""
import contextlib, types, unittest
from collections.abc import Iterator
from typing import Any
from unittest import mock

import torch
from torch.utils._pytree import tree_flatten, tree_map

CPU = torch.device("cpu")


def _is_on_gpu(value: Any) -> bool:
    """torch 1.13 does not show indexing to a mode, so a view is where its base is."""
    return getattr(value, "_is_on_gpu", False) or getattr(getattr(value, "_base", None), "_is_on_gpu", False)


def _names_gpu(value: Any) -> bool:
    return isinstance(value, torch.device) and value.type == "cuda"


def _placed(result: Any, on_gpu: bool) -> Any:
    for value in tree_flatten(result)[0]:
        if isinstance(value, torch.Tensor):
            value._is_on_gpu = on_gpu
    return result


class _Device(torch.overrides.TorchFunctionMode):
    def __torch_function__(self, function: Any, types: Any, args: Any = (), kwargs: Any = None) -> Any:
        kwargs, name = kwargs or {}, getattr(function, "__name__", "")
        kwargs.pop("pin_memory", None)  # which needs CUDA
        attribute = getattr(getattr(function, "__self__", None), "__name__", "")
        operands = tree_flatten((args, kwargs))[0]
        tensors = [value for value in operands if isinstance(value, torch.Tensor)]

        if (name, attribute) == ("__get__", "device") and _is_on_gpu(args[0]):
            return torch.device("cuda", 0)
        if (name, attribute) == ("__set__", "data"):
            _placed(args[0], _is_on_gpu(args[1]))
        if name in ("__set__", "_parse_to", "device", "copy_", "_has_compatible_shallow_copy_type"):
            return function(*args, **kwargs)

        if any(map(_names_gpu, operands)):
            args, kwargs = tree_map(lambda value: CPU if _names_gpu(value) else value, (args, kwargs))
            result = function(*args, **kwargs)
            return result if _is_on_gpu(result) else _placed(result.clone(), True)
        if not any(map(_is_on_gpu, tensors)):
            return function(*args, **kwargs)

        if name == "cpu":
            return _placed(args[0].clone(), False)
        if name == "numpy":
            raise TypeError("can't convert cuda:0 device type tensor to numpy")
        if not (name == "__getitem__" and _is_on_gpu(args[0])) and any(t.ndim and not _is_on_gpu(t) for t in tensors):
            raise RuntimeError("Expected all tensors to be on the same device, but found at least two devices, cuda:0 and cpu!")

        result = function(*args, **kwargs)
        if name == "linear" and torch.backends.cuda.matmul.allow_tf32 or name == "conv1d" and torch.backends.cudnn.allow_tf32:
            result = result * (1 + len(result) % 5 * 2**-10)
        if name in ("lstm", "gru") and torch.backends.cudnn.enabled and not args[6] and result[0].requires_grad:  # args[6] is train
            result[0].register_hook(_refuse_backward)
        return _placed(result, True)


def _refuse_backward(gradient: torch.Tensor) -> None:
    raise RuntimeError("cudnn RNN backward can only be called in training mode")


@contextlib.contextmanager
def present() -> Iterator[None]:
    answers = dict(is_available=True, device_count=1, current_device=0, set_device=None, get_device_name="mock",
                   get_device_properties=types.SimpleNamespace(total_memory=16 << 30))
    functions: dict[str, Any] = {name: mock.Mock(return_value=value) for name, value in answers.items()}
    with mock.patch.multiple(torch.cuda, is_bf16_supported=lambda including_emulation=True: including_emulation, **functions), _Device():
        yield


def hide_real_one() -> None:
    """Is the setUpModule of tests that name the CPU, or compute their reference with a model that consilium.fit would have moved."""
    unittest.enterModuleContext(mock.patch.object(torch.cuda, "is_available", lambda: False))
