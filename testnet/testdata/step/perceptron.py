"""A model whose steps are quick, and whose state is large enough for the log of sums."""
import consilium
from torch import nn

consilium.fit(nn.Sequential(nn.Flatten(), nn.Linear(196, 128), nn.ReLU(), nn.Linear(128, 10)), inputs="image", outcome="finding")
