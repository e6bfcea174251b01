"""The threshold Paillier key and its residues: "The key" in step 8 of docs/design/round-format.md."""

import functools
import math
from collections.abc import Iterable

from parts import CHUNK_BYTES, Part, from_part
from primitives import XOF, Reader, be, cut, integer, join_be, require, split_be

DOMAIN = b"consilium/paillier/1"

# Every recipient verifies every proof, and so repeats the exponentiations that take nearly all the time.
# They are not constant-time, which does no harm to published keys.
cached_pow = functools.cache(pow)


class PublicKey:
    def __init__(self, encoded: bytes) -> None:
        fields = Reader(encoded, "the Paillier key")
        self.S = S = fields.number(2)
        self.N = N = fields.number(S)
        self.holders = fields.number(1)
        self.threshold = fields.number(1)
        self.share_bits = fields.number(2)
        self.theta = fields.number(S)
        self.v = {i: fields.number(2 * S) for i in range(1, self.holders + 1)}
        fields.end()
        require(N.bit_length() == 8 * S, "N does not have 8·S bits")

        self.digest = XOF(b"threshold key", encoded, size=32)
        self.N2 = N * N
        self.delta = math.factorial(self.holders)
        self.chunk_bytes = CHUNK_BYTES // (2 * S) * 2 * S

        self.V = integer(XOF(b"verification base", be(N, S), size=2 * S + 16)) ** 2 % self.N2
        y = integer(XOF(b"encryption base", be(N, S), DOMAIN, size=S + 16))
        self.base = self.power(-y * y % N, N)

    def power(self, x: int, exponent: int) -> int:
        return cached_pow(x, exponent, self.N2)

    def product(self, factors: Iterable[int]) -> int:
        return functools.reduce(lambda a, b: a * b % self.N2, factors, 1)

    def product_of_powers(self, bases: Iterable[int], exponents: Iterable[int]) -> int:
        return self.product(self.power(x, exponent) for x, exponent in zip(bases, exponents, strict=True))

    def encrypt(self, plaintext: int, r: int) -> int:
        return (1 + plaintext * self.N) * self.power(self.base, r) % self.N2

    def residues(self, values: Iterable[int]) -> bytes:
        return join_be(values, 2 * self.S)

    def to_part(self, values: list[int]) -> Part:
        return cut(self.residues(values), self.chunk_bytes)

    def from_part(self, part: Part | None, count: int) -> list[int]:
        values = split_be(from_part(part, 2 * self.S * count, self.chunk_bytes), 2 * self.S)
        require(all(x < self.N2 and math.gcd(x, self.N) == 1 for x in values), "a residue is not a unit below N²")
        return values


class KeyShare:
    """The share f(i) of holder i, which is checked against the key's v(i)."""

    def __init__(self, key: PublicKey, i: int, encoded: bytes) -> None:
        fields = Reader(encoded, f"key share {i}")
        require(fields.number(1) == i and i in key.v, f"key share {i} is another holder's")
        require(fields.read(32) == key.digest, f"key share {i} belongs to another key")
        self.secret = fields.read(key.share_bits // 8)
        fields.end()

        self.i = i
        self.x = key.delta * integer(self.secret)
        require(key.power(key.V, self.x) == key.v[i], f"key share {i} does not match its verification key")
