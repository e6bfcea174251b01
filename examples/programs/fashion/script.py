"""A plain PyTorch script for a folder of images, whose training loop is one call of consilium.fit.

    hospital-node demo data/* --reads images --program 'python3 script.py' --out out
"""
import consilium
import pathlib

import numpy as np, torch
from PIL import Image
from torch import nn
from torch.utils.data import DataLoader, TensorDataset, random_split

# The list is fixed, since most hospitals lack some classes.
CLASSES = ["bag", "boot", "coat", "dress", "pullover", "sandal", "shirt", "sneaker", "t-shirt", "trouser"]
EPOCHS = 8


def block(inputs: int, outputs: int) -> nn.Module:
    return nn.Sequential(nn.Conv2d(inputs, outputs, 3, padding=1, bias=False), nn.BatchNorm2d(outputs), nn.ReLU(), nn.MaxPool2d(2))


model = nn.Sequential(block(1, 8), block(8, 16), nn.Flatten(), nn.Linear(16 * 3 * 3, len(CLASSES)))

if __name__ == "__main__":
    files = sorted(pathlib.Path("images").glob("*/*.png"))
    images = torch.tensor(np.array([np.array(Image.open(file)) for file in files]) / 255).float()[:, None]
    labels = torch.tensor([CLASSES.index(file.parent.name) for file in files])
    train, val = random_split(TensorDataset(images, labels), [0.8, 0.2])

    optimizer = torch.optim.Adam(model.parameters(), lr=0.01)
    scheduler = torch.optim.lr_scheduler.CosineAnnealingLR(optimizer, EPOCHS)
    consilium.fit(model, DataLoader(train, batch_size=128, shuffle=True), nn.CrossEntropyLoss(), optimizer=optimizer, scheduler=scheduler,
                  epochs=EPOCHS, test=DataLoader(val, batch_size=128), best="accuracy", norm="joint")
    torch.save(model.state_dict(), "model.pt")
