"""A network of 3,115 weights, whose own step costs less than the round that sums its gradient."""
from torch import nn

model = nn.Sequential(nn.Flatten(), nn.Linear(196, 15), nn.ReLU(), nn.Linear(15, 10))

if __name__ == "__main__":
    import consilium
    consilium.fit(model, inputs="image", outcome="finding")
