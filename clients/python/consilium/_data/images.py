"""The built-in reader of files. It gives what a viewer shows, or refuses the file."""
import importlib, warnings
from typing import Any, Optional

import numpy as np
import torch

CACHE_BYTES = 256 << 20  # of decoded files, in all processes of one rank together
_OWN_READER = "read it yourself, with consilium.patients() and, for example, MONAI's LoadImaged"


class Unsupported(Exception):
    """A file that the built-in reader would misrepresent."""

    def __init__(self, cause: str) -> None:
        super().__init__(f"the built-in reader does not support {cause}: {_OWN_READER}")


class ReducedDepth(UserWarning):
    """A picture has lost bits on its way to a transform."""


class Reader:
    """Reads a file as a tensor. The transform gets a picture as a PIL image, and any other file as a tensor with channels first.

    Decoded files are kept until they fill cache_bytes. Batches are sampled uniformly, so evicting some for others would gain nothing."""

    def __init__(self, model: torch.nn.Module, transform: Any, cache_bytes: int = CACHE_BYTES) -> None:
        first = next((layer for layer in model.modules() if isinstance(layer, torch.nn.Conv2d)), None)
        # Pictures become grey or RGB, as the model's first convolution expects. With None each keeps its own.
        self.mode = {1: "L", 3: "RGB"}.get(first.in_channels) if first else None
        self._transform, self._free_bytes = transform, cache_bytes
        self.augments = bool(transform)  # it may draw random numbers
        self._cache: dict[tuple[str, bool], Any] = {}

    def __call__(self, path: str, unit_scale: bool = False) -> torch.Tensor:
        """With unit_scale the file stands among pictures, and has to arrive as they do."""
        decoded = self._cache.get((path, unit_scale))
        if decoded is None:
            decoded = self._decode(path, unit_scale)
            if (size := _bytes(decoded)) <= self._free_bytes:
                self._cache[path, unit_scale], self._free_bytes = decoded, self._free_bytes - size

        if not self._transform:
            return decoded
        return as_tensor(self._transform(decoded.clone() if isinstance(decoded, torch.Tensor) else decoded.copy()))

    def _decode(self, path: str, unit_scale: bool) -> Any:
        try:
            decoded = self._open_like_picture(path) if unit_scale else self.open(path)
        except Exception as error:
            raise OSError(path) from error
        return decoded if self._transform else as_tensor(decoded)

    def open(self, path: str) -> Any:
        name = path.lower()
        if name.endswith(".npy"):
            return as_tensor(np.load(path, allow_pickle=False))
        if name.endswith((".nii", ".nii.gz")):
            return as_tensor(_read_nifti(path))
        if _is_dicom(path):
            return as_tensor(_read_dicom(needed("pydicom").dcmread(path)))
        return _read_picture(path, self.mode, for_transform=bool(self._transform))

    def _open_like_picture(self, path: str) -> Any:
        if path.lower().endswith((".npy", ".nii", ".nii.gz")):  # they record no window, so nothing says what white is
            values = self.open(path)
            if values.min() < 0 or values.max() > 1:
                raise SystemExit("the variable mixes pictures with arrays or volumes on another scale than [0, 1]: list only one kind "
                                 f"of file in the dictionary, or {_OWN_READER}")
            return values
        if not _is_dicom(path):
            return self.open(path)

        file = needed("pydicom").dcmread(path)
        values = _read_dicom(file)
        if values.ndim != 3:
            raise Unsupported("a DICOM file of several frames among pictures")
        if len(values) == 1:
            return _grey_picture(_windowed(values[0], file), self.mode, bool(self._transform), is_deep=file.BitsStored > 8)

        # _read_dicom has scaled a palette's colours to 255 already. Other colours span the stored bits.
        white = 255 if file.PhotometricInterpretation == "PALETTE COLOR" else 2**file.BitsStored - 1
        colours = np.rint(np.moveaxis(values, 0, -1) * (255 / white)).astype("u1")
        return needed("PIL.Image").fromarray(colours).convert(self.mode or "RGB")


def _bytes(decoded: Any) -> int:
    """The memory of a cached file, with an allowance for Python's objects. PIL stores colours in four bytes."""
    if isinstance(decoded, torch.Tensor):
        return 1024 + decoded.numel() * decoded.element_size()
    return 1024 + decoded.width * decoded.height * (1 if decoded.mode == "L" else 4)


def _read_picture(path: str, mode: Optional[str], for_transform: bool) -> Any:
    """An upright picture in the mode L or RGB. One of more than 8 bits becomes a tensor, unless a transform gets it."""
    pil = needed("PIL.Image")
    try:
        file = pil.open(path)
    except pil.UnidentifiedImageError:
        raise Unsupported("a file that is damaged, or is not a picture, DICOM, NIfTI or .npy") from None

    with file:
        if getattr(file, "n_frames", 1) > 1 and file.format != "MPO":  # a camera's JPEG, whose other frames are previews
            raise Unsupported(f"a {file.format} file of {file.n_frames} pages")
        is_tiff = file.format == "TIFF"
        # TIFF's tag 262 is PhotometricInterpretation, and 0 is WhiteIsZero.
        white_is_zero = is_tiff and file.tag_v2.get(262) == 0
        image = file.copy() if is_tiff else needed("PIL.ImageOps").exif_transpose(file)  # PIL turns a TIFF as it loads it

    # PIL's modes I, I;16 and F hold deep integers and floats. All others have at most 8 bits a channel.
    if not image.mode.startswith(("I", "F")):
        mode = mode or ("L" if image.mode in ("1", "L") else "RGB")
        if image.mode.endswith("A") or "transparency" in image.info:
            image = pil.alpha_composite(pil.new("RGBA", image.size, "black"), image.convert("RGBA"))
        return image.convert(mode)

    values = np.array(image, np.float32)
    if image.mode != "F":
        if values.min() < 0 or values.max() > 65535:
            raise Unsupported("a picture with negative values, or with more than 16 bits")
        values = (65535 - values if white_is_zero else values) / 65535

    return image if for_transform and image.mode == "F" else _grey_picture(values, mode, for_transform, is_deep=True)


def _grey_picture(values: np.ndarray, mode: Optional[str], for_transform: bool, is_deep: bool) -> Any:
    """Values in [0, 1] as a tensor or, for a transform, as a PIL image. is_deep says that they have more than 8 bits."""
    if not for_transform:
        return torch.from_numpy(values).expand(3 if mode == "RGB" else 1, -1, -1)
    if is_deep:
        warnings.warn("The transform gets 16-bit pictures reduced to 8 bits, since PIL and torchvision wrap or clip larger values. To "
                      f"keep a picture's full depth, {_OWN_READER}.", ReducedDepth)
    return needed("PIL.Image").fromarray(np.rint(255 * values).astype("u1")).convert(mode or "L")


def _read_nifti(path: str) -> np.ndarray:
    """A volume whose axes run to the patient's right, front and top (RAS), if the file records its orientation."""
    nibabel = needed("nibabel")
    file = nibabel.load(path)
    volume = file.get_fdata(dtype=np.float32)
    if volume.ndim > 4:
        raise Unsupported(f"a NIfTI file of {volume.ndim} dimensions")

    if file.header["sform_code"] or file.header["qform_code"]:
        orientation = nibabel.io_orientation(file.affine)[:min(volume.ndim, 3)]
        orientation[:, 0] = orientation[:, 0].argsort().argsort()  # a slice has only two of the three axes
        volume = nibabel.apply_orientation(volume, orientation)
    return volume[None] if volume.ndim < 4 else np.moveaxis(volume, -1, 0)


def _is_dicom(path: str) -> bool:
    """A TIFF may have DICOM's prefix too, as slides do that are valid in both formats."""
    if path.lower().endswith((".dcm", ".dicom", ".tif", ".tiff")):
        return path.lower().endswith((".dcm", ".dicom"))
    with open(path, "rb") as file:
        # The prefix follows a preamble of 128 bytes.
        return file.read(132)[128:] == b"DICM"


def _read_dicom(file: Any) -> np.ndarray:
    """Colours as RGB, or grey in the modality's units with the largest value white. No window is applied."""
    pydicom = needed("pydicom")
    is_old = int(pydicom.__version__.split(".")[0]) < 3
    pixels = needed("pydicom.pixel_data_handlers.util" if is_old else "pydicom.pixels")
    values, kind = file.pixel_array, file.get("PhotometricInterpretation", "MONOCHROME2")

    if kind == "PALETTE COLOR":
        colours = pixels.apply_color_lut(values, file)[..., :3]
        return np.moveaxis(colours * (255 / np.iinfo(colours.dtype).max), -1, 0)
    if kind in ("YBR_FULL", "YBR_FULL_422") and is_old:  # later versions convert by themselves
        values = pixels.convert_color_space(values, kind, "RGB")
    if kind in ("RGB", "YBR_FULL", "YBR_FULL_422", "YBR_ICT", "YBR_RCT"):
        return np.moveaxis(values, -1, 0)
    if kind not in ("MONOCHROME1", "MONOCHROME2"):
        raise Unsupported(f"a DICOM file whose photometric interpretation is {kind}")

    is_inverted = _is_inverted(file)
    if file.get("ModalityLUTSequence"):
        if is_inverted:
            raise Unsupported("a DICOM file with MONOCHROME1 and a modality lookup table")
        return pixels.apply_modality_lut(values, file)[None]

    values = values.astype(float)
    if is_inverted:  # mirrored within the range of the stored bits
        # The mirror of x is min + max − x. That sum is −1 for signed values, which PixelRepresentation 1 marks.
        values = (-1 if file.PixelRepresentation else 2**file.BitsStored - 1) - values
    frames = values.reshape(-1, *values.shape[-2:])
    for number, frame in enumerate(frames):
        rescale = _rescale_of(file, number)
        frame *= float(rescale.get("RescaleSlope") or 1)
        frame += float(rescale.get("RescaleIntercept") or 0)
    return frames.reshape(1, *values.shape)


def _is_inverted(file: Any) -> bool:
    return file.get("PhotometricInterpretation") == "MONOCHROME1" or file.get("PresentationLUTShape") == "INVERSE"


def _windowed(values: np.ndarray, file: Any) -> np.ndarray:
    """Maps what _read_dicom has given to [0, 1], as an export to a picture does: through the file's first window (DICOM PS3.3,
    C.11.2.1.2) or, without one, from the whole range of the stored bits."""
    rescale, steps = _rescale_of(file, 0), 2**file.BitsStored - 1
    lowest = -(steps + 1) // 2 if file.PixelRepresentation else 0
    black, white = sorted(float(rescale.get("RescaleSlope") or 1) * stored + float(rescale.get("RescaleIntercept") or 0)
                          for stored in (lowest, lowest + steps))
    if file.get("ModalityLUTSequence"):
        # The descriptor's third entry is the number of bits of the table's output.
        black, white = 0, 2**file.ModalityLUTSequence[0].LUTDescriptor[2] - 1

    if file.get("WindowCenter") is not None and file.get("WindowWidth") is not None:
        centre, width = (float(np.ravel(value)[0]) for value in (file.WindowCenter, file.WindowWidth))
        if width > 1:
            centre = black + white - (centre - 0.5) if _is_inverted(file) else centre - 0.5  # the values are mirrored already
            black, white = centre - (width - 1) / 2, centre + (width - 1) / 2
    return ((values - black) / (white - black)).clip(0, 1).astype("f4")


def _rescale_of(file: Any, frame: int) -> Any:
    """The data set with a frame's slope and intercept. Enhanced files have them in functional groups."""
    own, shared = (list(file.get(name + "FunctionalGroupsSequence") or ()) for name in ("PerFrame", "Shared"))
    groups = own[frame:frame + 1] + shared
    return next((group.PixelValueTransformationSequence[0] for group in groups if group.get("PixelValueTransformationSequence")), file)


def needed(module: str) -> Any:
    try:
        return importlib.import_module(module)
    except ImportError as error:
        raise SystemExit(f"reading the table's files needs the Python module {module}: install it at this hospital") from error


def as_tensor(value: Any) -> torch.Tensor:
    """A PIL image becomes channels × height × width, with integers scaled to [0, 1]. An array keeps its shape and its values."""
    if isinstance(value, torch.Tensor):
        return value

    values = np.array(value, np.float32, order="C")
    if hasattr(value, "getbands"):
        values /= {"I": 65535, "F": 1}.get(value.mode[0], 255)
        values = values[None] if values.ndim == 2 else np.moveaxis(values, -1, 0)
    return torch.from_numpy(values)
