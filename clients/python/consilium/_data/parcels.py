"""Carries examples from a loader's worker to the program, with all their values in one block of shared memory.

The loader itself would share each tensor separately. That takes a file descriptor for each, of which a batch may have thousands, and
it shares all of a large tensor for a view of one row.
"""
import io, itertools, pickle
from typing import Any, NamedTuple

import numpy as np
import torch

_ALIGNMENT = 64  # bytes


class Parcel(NamedTuple):
    pickled: bytes  # without the values of tensors and arrays
    values: torch.Tensor  # of bytes
    spans: list[slice]  # of each tensor or array in values

    @classmethod
    def of(cls, content: Any) -> "Parcel":
        file, buffers = io.BytesIO(), list[pickle.PickleBuffer]()
        _Pickler(file, protocol=5, buffer_callback=buffers.append).dump(content)

        arrays = [np.frombuffer(buffer.raw(), np.uint8) for buffer in buffers]
        starts = [0, *itertools.accumulate(len(array) + -len(array) % _ALIGNMENT for array in arrays)]
        spans = [slice(start, start + len(array)) for start, array in zip(starts, arrays)]

        values = np.empty(starts[-1], np.uint8)
        for span, array in zip(spans, arrays):
            values[span] = array
        return cls(file.getvalue(), torch.from_numpy(values), spans)

    def open(self) -> Any:
        values = self.values.numpy()
        return pickle.loads(self.pickled, buffers=[values[span].data for span in self.spans])


class _Pickler(pickle.Pickler):
    """Pickles a tensor as an array, whose values go to the buffer_callback. A subclass, such as MONAI's, keeps its attributes."""

    def reducer_override(self, value: Any) -> Any:
        if not isinstance(value, torch.Tensor) or value.layout != torch.strided or value.requires_grad:
            return NotImplemented
        plain = value.as_subclass(torch.Tensor).contiguous()
        bits = plain.view(torch.int16) if value.dtype == torch.bfloat16 else plain  # which NumPy lacks
        return _make_tensor, (bits.numpy(), value.dtype, type(value), vars(value))


def _make_tensor(bits: np.ndarray, dtype: torch.dtype, kind: Any, attributes: dict[str, Any]) -> torch.Tensor:
    tensor = torch.from_numpy(bits).view(dtype).as_subclass(kind)
    vars(tensor).update(attributes)
    return tensor
