"""A model whose steps are quick, and whose state is large enough for the log of sums."""
from torch import nn

model = nn.Sequential(nn.Flatten(), nn.Linear(196, 128), nn.ReLU(), nn.Linear(128, 10))

if __name__ == "__main__":
    import consilium
    consilium.fit(model, inputs="image", outcome="finding")
