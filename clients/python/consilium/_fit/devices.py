"""Chooses the device and the precision of consilium.fit, and lets a program that was written for the CPU run on a GPU."""
import contextlib, re, sys, warnings
from collections.abc import Callable, Iterator
from typing import Any, Optional

import numpy as np
import torch
from torch.utils._pytree import tree_flatten, tree_map

from .. import torchrun
from .._node import autocasts
from .._node.notes import noted
from . import compiled

# What torch says of tensors on two devices: in general, of an index, and of a convolution's weight.
_MIXED_DEVICES = re.compile(r"same device|^Input type \(.*\) and weight type \(.*\) should be the same")
# Names of operations that write to their first argument: add_ and its like, assignment to an item, and += and its like.
_IN_PLACE = re.compile(r"[^_]_$|^__(setitem|i(add|sub|mul|div|truediv|floordiv|mod|pow|and|or|xor))__$")

FLOAT16 = "autocast to float16 loses small gradients, because consilium.fit does not scale the loss: use torch.bfloat16"

autocasts.watch()  # unless the launch has done so


def choose() -> torch.device:
    if not torch.cuda.is_available():
        return torch.device("cpu")
    torch.cuda.set_device(torchrun.LOCAL_RANK % torch.cuda.device_count())
    return torch.device("cuda", torch.cuda.current_device())


def describe(device: torch.device) -> str:
    name = f"{device} ({torch.cuda.get_device_name(device)})" if device.type == "cuda" else str(device)
    return name + (f", {torchrun.COUNT} ranks" if torchrun.COUNT > 1 else "")


def to_host(vector: torch.Tensor) -> np.ndarray:
    """A copy from a GPU is fastest into pinned memory, which torch keeps for the next round once the array is dropped."""
    if vector.device.type == "cpu":
        return vector.numpy()
    return torch.empty(len(vector), dtype=vector.dtype, device="cpu", pin_memory=True).copy_(vector).numpy()


def choose_autocast(dtype: Optional[torch.dtype], device: torch.device) -> Optional[torch.dtype]:
    """The type that was asked for, by the argument or by a torch.autocast around the call, or None for full precision."""
    if dtype is None:
        # A matrix product has the type of the enclosing autocast, if there is one.
        dtype = (torch.ones(1, 1, device=device) @ torch.ones(1, 1, device=device)).dtype
        torch.autocast_increment_nesting()
        if torch.autocast_decrement_nesting() and (enclosing := autocasts.latest_entered()):
            meant = _meant_type(enclosing)
            dtype = meant if torch.float16 in (dtype, meant) else dtype
    if dtype == torch.float16:
        raise SystemExit(FLOAT16)
    if dtype not in (torch.bfloat16, torch.float32, torch.float64):
        raise TypeError(f"autocast={dtype!r} is not supported: pass torch.bfloat16, or None")

    if dtype == torch.bfloat16 and device.type == "cuda" and not _has_bfloat16():
        print("consilium: this GPU has no bfloat16, so it trains in full precision", file=sys.stderr)
        return None
    return dtype if dtype == torch.bfloat16 else None


def _meant_type(context: Any) -> torch.dtype:
    """The type of an autocast, in which bfloat16 replaces the float16 that a GPU has by default, or float32 if that GPU lacks it."""
    request = autocasts.requests.get(context)
    if not request or not request.is_enabled or context.fast_dtype != torch.float16:
        return context.fast_dtype
    if request.dtype is not None:
        return torch.float16

    noted.has_untyped_autocast = True
    return torch.bfloat16 if not torch.cuda.is_available() or _has_bfloat16() else torch.float32


def _has_bfloat16() -> bool:
    """By default, torch also counts the emulation on older GPUs, which is slower than full precision."""
    try:
        return torch.cuda.is_bf16_supported(including_emulation=False)
    except TypeError:  # an older torch lacks the argument
        return torch.cuda.is_bf16_supported() and (bool(torch.version.hip) or torch.cuda.get_device_capability()[0] >= 8)


@contextlib.contextmanager
def for_checks(model: torch.nn.Module) -> Iterator[None]:
    """Switches off TF32, which is too coarse for the checks' tolerances. For a recurrent model it also switches off cuDNN, which refuses a
    backward pass in evaluation mode. A GPU adds in a fixed order where it can, so that a repeated pass has the same gradient."""
    with without_tf32(), contextlib.ExitStack() as stack:
        if torch.cuda.is_initialized() and not torch.get_deterministic_debug_mode():
            stack.enter_context(warnings.catch_warnings())
            warnings.filterwarnings("ignore", "(?is).*deterministic")  # of an operation that cannot
            stack.callback(torch.set_deterministic_debug_mode, "default")
            torch.set_deterministic_debug_mode("warn")
        if any(isinstance(layer, (torch.nn.RNNBase, torch.jit.ScriptModule)) for layer in model.modules()):
            _switch_off_cudnn(stack, "enabled")
        yield


@contextlib.contextmanager
def without_tf32() -> Iterator[None]:
    """Switches off TF32, which cuDNN uses by default, and bfloat16 within float32 operations."""
    with contextlib.ExitStack() as stack:
        # From torch 2.9 on, each operation has its own precision. The older settings below overwrite these, so they are restored last.
        operations = _operations_with_a_precision()
        for operation in operations:
            stack.callback(setattr, operation, "fp32_precision", operation.fp32_precision)

        # torch refuses to report an older setting once a program has used its successor.
        with contextlib.suppress(RuntimeError):
            stack.callback(torch.set_float32_matmul_precision, torch.get_float32_matmul_precision())
            torch.set_float32_matmul_precision("highest")
        with contextlib.suppress(RuntimeError):
            _switch_off_cudnn(stack, "allow_tf32")
        for operation in operations:
            if operation.fp32_precision in ("tf32", "bf16"):
                operation.fp32_precision = "ieee"
        yield


def _switch_off_cudnn(stack: contextlib.ExitStack, setting: str) -> None:
    if getattr(torch.backends.cudnn, setting):
        setattr(torch.backends.cudnn, setting, False)
        stack.callback(setattr, torch.backends.cudnn, setting, True)


def _operations_with_a_precision() -> list[Any]:
    backends = torch.backends.cuda, torch.backends.cudnn, torch.backends.mkldnn
    operations = [getattr(backend, name, None) for backend in backends for name in ("matmul", "conv", "rnn")]
    return [operation for operation in operations if operation is not None] if hasattr(torch.backends, "fp32_precision") else []


@contextlib.contextmanager
def autocast(device_type: str, dtype: Optional[torch.dtype]) -> Iterator[None]:
    """Mixed precision in a type, or none.

    torch keeps its 16-bit copies of the weights until the outermost autocast ends. So this one makes no copies, and resets the count of
    open autocasts: one that the program enters within it is the outermost, as in the program's own loop."""
    # torch 1.13 checks that the GPU has the type even of a disabled autocast.
    with torch.autocast(device_type, dtype, cache_enabled=False) if dtype else torch.autocast(device_type, enabled=False):
        levels = 1
        while torch.autocast_decrement_nesting() > 0:
            levels += 1
        torch.clear_autocast_cache()
        try:
            yield
        finally:
            for _ in range(levels):
                torch.autocast_increment_nesting()


@contextlib.contextmanager
def intercepting_autocast(choose: Callable[[torch.dtype], torch.dtype]) -> Iterator[None]:
    """Gives each enabled autocast within the block the type that choose returns for its own, wherever the program enters it."""
    enter = torch.autocast.__enter__

    def enter_with_choice(context: Any) -> Any:
        own = context.fast_dtype, context._enabled
        dtype, request = _meant_type(context), autocasts.requests.get(context)
        # One that has switched itself off for lack of a GPU is refused as it would be with one.
        if context._enabled or dtype == torch.float16 and request and request.is_enabled:
            dtype = choose(dtype)
        if dtype == torch.float32 and not hasattr(torch, "set_autocast_dtype"):  # an older torch cannot convert to it
            context._enabled = False
        else:
            context.fast_dtype = dtype
        try:
            return enter(context)
        finally:
            context.fast_dtype, context._enabled = own  # a decorator enters the same context again

    setattr(torch.autocast, "__enter__", enter_with_choice)
    try:
        yield
    finally:
        setattr(torch.autocast, "__enter__", enter)


def has_narrow_weights(model: torch.nn.Module) -> bool:
    return any(parameter.element_size() < 4 for parameter in model.parameters())


@contextlib.contextmanager
def full_precision(model: torch.nn.Module) -> Iterator[None]:
    """For comparisons, which the rounding of an autocast would hide. Every autocast converts to float32 instead; switching it off would
    break a step that relies on it to reconcile types. Weights of 16 bits round anyway, and their copies might not fit into memory."""
    # Compiled code has its types built in.
    with compiled.suspended(), warnings.catch_warnings(), intercepting_autocast(lambda own: own if has_narrow_weights(model) else torch.float32):
        warnings.filterwarnings("ignore", "(?i)in cpu autocast")  # which a checkpoint enters again with that type
        yield


def moving_operands(function: Callable[..., Any], device: torch.device) -> Callable[..., Any]:
    if device.type == "cpu":
        return function
    return MovingOperands(function, device)


def mixes_devices(error: BaseException) -> bool:
    return isinstance(error, RuntimeError) and bool(_MIXED_DEVICES.search(str(error)))


class MovingOperands:
    """Wraps a step or a measure whose tensors may not all be on the GPU: class weights in a dict, in a variable, or made on the spot.

    Such tensors cannot all be found beforehand, and a Dataset may share them. So from the first call that fails for that reason, the
    operations that fail get copies on the device. A program without such tensors runs as it is."""

    def __init__(self, function: Callable[..., Any], device: torch.device) -> None:
        self._function, self._device = function, device
        self._mode: Optional[_RetryOnDevice] = None  # a flag would look like the step's own state to _checks/memory.py

    def __call__(self, model: torch.nn.Module, batch: Any) -> Any:
        if self._mode is None:
            try:
                return self._function(model, batch)
            except RuntimeError as error:
                if not mixes_devices(error):
                    raise

        self._mode = _RetryOnDevice(self._device)
        with self._mode:
            return self._function(model, batch)


# Intercepts every torch operation, and repeats one that failed for mixed devices with its tensors moved to the device.
class _RetryOnDevice(torch.overrides.TorchFunctionMode):
    def __init__(self, device: torch.device) -> None:
        super().__init__()
        self._device = device

    def __torch_function__(self, function: Any, types: Any, args: Any = (), kwargs: Any = None) -> Any:
        kwargs = kwargs or {}
        try:
            return function(*args, **kwargs)
        except RuntimeError as error:
            written = tree_flatten([args[:1] if _IN_PLACE.search(getattr(function, "__name__", "")) else (), kwargs.get("out")])[0]
            if not mixes_devices(error) or any(isinstance(t, torch.Tensor) and t.device.type == "cpu" for t in written):
                raise  # a write to a copy would be lost

        args, kwargs = tree_map(lambda x: x.to(self._device) if isinstance(x, torch.Tensor) else x, (args, kwargs))
        return function(*args, **kwargs)
