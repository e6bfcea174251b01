"""Sound programs of common architectures, of which the audit must say nothing. The table has marker, age and died."""
import random, zlib
from typing import Any

import torch
from torch import nn


def sequence(row: dict[str, Any]) -> torch.Tensor:
    """Between two and six steps of two values."""
    return torch.stack([torch.tensor([row["age"] / 50 * i, i]).sin() for i in range(2 + int(row["age"]) % 5)])


class Recurrent(nn.Module):
    def __init__(self) -> None:
        super().__init__()
        self.gru, self.head = nn.GRU(2, 8, batch_first=True), nn.Linear(8, 1)

    def forward(self, x: Any, lengths: Any) -> Any:
        return self.head(self.gru(nn.utils.rnn.pack_padded_sequence(x, lengths, True, False))[1][0])


class Transformer(nn.Module):
    def __init__(self) -> None:
        super().__init__()
        self.embed, self.head = nn.Linear(2, 8), nn.Linear(8, 1)
        self.encoder = nn.TransformerEncoder(nn.TransformerEncoderLayer(8, 2, 16, batch_first=True), 1)

    def forward(self, x: Any, lengths: Any) -> Any:
        return self.head(self.encoder(self.embed(x), src_key_padding_mask=torch.arange(x.shape[1]) >= lengths[:, None])[:, 0])


class MultipleInstances(nn.Module):
    def __init__(self) -> None:
        super().__init__()
        self.embed, self.attend, self.head = nn.Linear(2, 8), nn.Linear(8, 1), nn.Linear(8, 1)

    def forward(self, x: Any, lengths: Any) -> Any:
        bags = [self.embed(bag[:length]).tanh() for bag, length in zip(x, lengths)]
        return self.head(torch.cat([self.attend(bag).softmax(0).T @ bag for bag in bags]))


class HashedWords(nn.Module):
    def __init__(self) -> None:
        super().__init__()
        self.embed, self.head = nn.EmbeddingBag(64, 4, sparse=True), nn.Linear(4, 1)

    def forward(self, x: Any, lengths: Any) -> Any:
        return self.head(self.embed(torch.tensor([[zlib.crc32(f"{step[0]:.1f}".encode()) % 64 for step in item[:2]] for item in x])))


MODELS = {"GRU": Recurrent, "transformer": Transformer, "multiple instances": MultipleInstances, "sparse embedding": HashedWords}


def train(name: str) -> None:
    import consilium

    def dataset(rows: list[dict[str, Any]]) -> list[Any]:
        """The padding is that of the hospital's longest sequence, which changes no gradient."""
        random.shuffle(rows)
        sequences = [sequence(row) for row in rows]
        return list(zip(nn.utils.rnn.pad_sequence(sequences, True), map(len, sequences), (float(row["died"]) for row in rows)))

    def step(model: Any, batch: Any) -> Any:
        return nn.functional.binary_cross_entropy_with_logits(model(*batch[:2]).squeeze(), batch[2])

    def measure(model: Any, batch: Any) -> dict[str, Any]:
        return {"loss": step(model, batch), "accuracy": ((model(*batch[:2])[:, 0] > 0) == batch[2]).float().mean()}

    learn, test = consilium.patients()
    consilium.fit(MODELS[name](), dataset(learn), test=dataset(test), step=step, measure=measure)
