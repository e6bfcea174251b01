"""Encodings, hashes and samplers: "Notation and primitives" in docs/design/hybrid-format.md."""

import bisect
import decimal
import hashlib
import io
import struct
from collections.abc import Iterable, Sequence

import aes


class CheckError(Exception):
    """A value is not what the specification requires."""


def require(condition: bool, complaint: str) -> None:
    if not condition:
        raise CheckError(complaint)


def ceil_div(a: int, b: int) -> int:
    return -(-a // b)


def be(x: int, size: int) -> bytes:
    return x.to_bytes(size, "big")


def integer(data: bytes) -> int:
    return int.from_bytes(data, "big")


def join_be(values: Iterable[int], size: int) -> bytes:
    return b"".join(be(x, size) for x in values)


def split_be(data: bytes, size: int) -> list[int]:
    return [integer(data[i : i + size]) for i in range(0, len(data), size)]


def join_le(values: Sequence[int], size: int) -> bytes:
    """Encode signed words of 4 or 8 bytes."""
    code = {4: "i", 8: "q"}[size]
    return struct.pack(f"<{len(values)}{code}", *values)


def sha256(data: bytes) -> bytes:
    return hashlib.sha256(data).digest()


def H(*fields: bytes) -> bytes:
    return sha256(b"".join(be(len(f), 4) + f for f in fields))


def XOF(name: bytes, *fields: bytes, size: int) -> bytes:
    fields = (b"consilium/paillier/1/" + name, *fields)
    return hashlib.shake_256(b"".join(be(len(f), 8) + f for f in fields)).digest(size)


def thresholds(twice_variance: str) -> list[int]:
    """Compute the table T of a discrete Gaussian."""
    with decimal.localcontext(decimal.Context(prec=80)):
        density = [(-x * x / decimal.Decimal(twice_variance)).exp() for x in range(131)]
        total = density[0] + 2 * sum(density[1:])
        table = [round(2**128 * 2 * sum(density[k + 1 :]) / total) for k in range(130)]
    return [threshold for threshold in table if threshold]


SECRET_TABLE = thresholds("40.5")
NOISE_TABLE = thresholds("81")


class Stream:
    """stream(key, index), from the given block on."""

    BATCH = 2048  # blocks that are encrypted at once

    def __init__(self, key: bytes, index: int, block: int = 0) -> None:
        self.key = key
        self.counter = (index << 64) + block
        self.buffer = io.BytesIO()

    def read(self, size: int) -> bytes:
        data = self.buffer.read(size)
        while len(data) < size:
            counters = range(self.counter, self.counter + self.BATCH)
            self.counter += self.BATCH
            self.buffer = io.BytesIO(aes.encrypt(self.key, join_be(counters, 16)))
            data += self.buffer.read(size - len(data))
        return data

    def uniform(self, q: int, count: int) -> list[int]:
        residues: list[int] = []
        while len(residues) < count:
            candidate = int.from_bytes(self.read(8), "little") & (2**61 - 1)
            if candidate < q:
                residues.append(candidate)
        return residues

    def gaussian(self, table: list[int], count: int) -> list[int]:
        ascending = sorted(table)
        samples = []
        for _ in range(count):
            u = int.from_bytes(self.read(16), "little")
            negative = self.read(1)[0] & 1
            magnitude = len(table) - bisect.bisect_right(ascending, u)
            samples.append(-magnitude if negative else magnitude)
        return samples
