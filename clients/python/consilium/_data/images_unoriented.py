"""The reader of release 0.3.0. A model that was trained on its output must get the same inputs when it predicts."""
from typing import Any

import numpy as np

from . import images


class Reader(images.Reader):
    """Ignores orientations, photometric interpretations and all pages but the first."""

    def open(self, path: str) -> Any:
        name = path.lower()
        if name.endswith(".npy"):
            return super().open(path)
        if name.endswith((".nii", ".nii.gz")):
            volume = images.needed("nibabel").load(path).get_fdata()
            return images.as_tensor(volume[None] if volume.ndim < 4 else np.moveaxis(volume, -1, 0))
        if name.endswith((".dcm", ".dicom")):
            file = images.needed("pydicom").dcmread(path)
            values = file.pixel_array * float(file.get("RescaleSlope", 1)) + float(file.get("RescaleIntercept", 0))
            return images.as_tensor(np.moveaxis(values, -1, 0) if file.get("SamplesPerPixel", 1) > 1 else values[None])

        with images.needed("PIL.Image").open(path) as image:
            if image.mode.startswith(("I", "F")):
                return image.copy()
            return image.convert(self.mode or ("L" if image.mode in ("1", "L") else "RGB"))
