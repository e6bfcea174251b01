"""MONAI: a 3D UNet learns to segment lesions from random crops, and is tested on whole volumes.

    hospital-node demo data/{north,south,east,west}.csv --dictionary dictionary.toml --program 'python3 segmentation.py' \\
        --rounds 40 --rate 0.03 --batch 40
"""
from typing import Any

import consilium, monai
from monai import transforms

CROP, KEYS = (8, 8, 8), ["scan", "mask"]
model = monai.networks.nets.UNet(spatial_dims=3, in_channels=1, out_channels=2, channels=(4, 8), strides=(2,), num_res_units=1)
dice_loss = monai.losses.DiceLoss(to_onehot_y=True, softmax=True)  # of each example; batch=True would not be a mean
collate = monai.data.list_data_collate


def dataset(rows: list[dict[str, Any]], augment: bool) -> Any:
    steps = [transforms.LoadImaged(KEYS, ensure_channel_first=True), transforms.Orientationd(KEYS, "RAS"),
             transforms.ScaleIntensityRanged("scan", -50, 200, 0, 1, clip=True), transforms.ToTensord(KEYS, track_meta=False)]
    if augment:
        steps += [transforms.RandSpatialCropd(KEYS, CROP), transforms.RandFlipd(KEYS, 0.5)]
    return monai.data.Dataset([{key: row[key] for key in KEYS} for row in rows], transforms.Compose(steps))


def step(model: Any, batch: Any) -> Any:
    return dice_loss(model(batch["scan"]), batch["mask"])


def measure(model: Any, batch: Any) -> dict[str, Any]:
    predicted = monai.inferers.sliding_window_inference(batch["scan"], CROP, 16, model).argmax(1, keepdim=True)
    dice = monai.metrics.compute_dice(predicted, batch["mask"])  # NaN for a patient without a lesion
    return {"dice": (dice.nanmean(), dice.isfinite().sum())}


if __name__ == "__main__":
    learn, test = consilium.patients()
    consilium.fit(model, dataset(learn, True), test=dataset(test, False), step=step, measure=measure, collate=collate, micro_batch=8)
