"""Turns the tensors of any framework into NumPy's arrays."""
from typing import Any

import numpy as np

# The names of types in safetensors, by those in numpy and torch.
TYPES = {"float64": "F64", "float32": "F32", "float16": "F16", "bfloat16": "BF16", "int64": "I64", "int32": "I32", "int16": "I16",
         "int8": "I8", "uint8": "U8", "bool": "BOOL"}


def stored_type(value: Any) -> str:
    """The type of an array or a tensor in safetensors, or "" if there is none."""
    return TYPES.get(str(getattr(value, "dtype", "")).removeprefix("torch."), "")


def array(value: Any) -> np.ndarray:
    """A tensor, or anything else, as an array. numpy has no bfloat16, which becomes float32."""
    if not hasattr(value, "detach"):
        return np.asarray(value)
    value = value.detach().cpu()
    return (value.float() if stored_type(value) == "BF16" else value).numpy()
