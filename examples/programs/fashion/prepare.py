"""Deals 3,000 images of Fashion-MNIST (Xiao, Rasul and Vollgraf, 2017) to five hospitals, as FOLDER/CLASS/N.png of 14 × 14 pixels.

    python3 prepare.py [FOLDER OF THE DATA SET]

The share of a class that each hospital gets is drawn from Dirichlet(0.1), so most hospitals lack most classes.
"""
import gzip, pathlib, sys

import numpy as np
from PIL import Image

CLASSES = ["t-shirt", "trouser", "pullover", "dress", "coat", "sandal", "shirt", "sneaker", "bag", "boot"]
HOSPITALS = ["north", "south", "east", "west", "centre"]
DEBIAN = "/usr/share/datasets/fashion-mnist"


def read(folder: str, part: str) -> tuple[np.ndarray, np.ndarray]:
    """The images of part "train" or "t10k" at half their size, and their labels."""
    def values(name: str, header: int) -> np.ndarray:
        return np.frombuffer(gzip.decompress(pathlib.Path(folder, f"{part}-{name}-ubyte.gz").read_bytes()), np.uint8, offset=header)

    # IDX files have a header of 16 bytes for images and 8 for labels. Each 2 × 2 block of the 28 × 28 pixels is averaged.
    images = values("images-idx3", 16).reshape(-1, 14, 2, 14, 2)[:10_000]
    return images.mean((2, 4)).round().astype(np.uint8), values("labels-idx1", 8)[:10_000]


def main(source: str = DEBIAN) -> None:
    images, labels = read(source, "train")
    random = np.random.RandomState(1)
    shares = random.dirichlet([0.1] * len(HOSPITALS), len(CLASSES))

    for number, (image, label) in enumerate(zip(images[:3000], labels)):
        folder = pathlib.Path("data", random.choice(HOSPITALS, p=shares[label]), CLASSES[label])
        folder.mkdir(parents=True, exist_ok=True)
        Image.fromarray(image).save(folder / f"{number}.png")


if __name__ == "__main__":
    main(*sys.argv[1:])
