"""Scheme masked: step 7 of docs/design/round-format.md."""

import functools
from typing import NamedTuple

from description import Description
from lagrange import consistent_quorum, interpolate
from parts import Body, Part, from_part, to_part
from primitives import HKDF, Stream, be, cut, join_le, require, signed, split_le
from ristretto import G, IDENTITY, ORDER, add, is_point, multiply
from scheme import Deal, Scheme


class Sharing(NamedTuple):
    """A recipient's share of one secret, and the dealer's commitments to its polynomial."""

    share: int
    commitments: list[bytes]

    @property
    def public(self) -> bytes:
        """Return the secret times G."""
        return self.commitments[0]

    def verify(self, j: int) -> None:
        require(all(is_point(point) for point in self.commitments), "a commitment is not a canonical point")
        require(self.public != IDENTITY, "a secret is zero")

        expected = functools.reduce(add, (multiply(j**t, point) for t, point in enumerate(self.commitments)))
        require(multiply(self.share, G) == expected, "a share does not match its commitments")


def evaluate(polynomial: list[int], j: int) -> int:
    return sum(coefficient * j**t for t, coefficient in enumerate(polynomial)) % ORDER


def decode_scalars(part: Part | None, count: int) -> list[int]:
    scalars = split_le(from_part(part, 32 * count), 32)
    require(max(scalars) < ORDER, "a scalar is not canonical")
    return scalars


def columns_summed(rows: list[list[int]]) -> list[int]:
    return [sum(column) for column in zip(*rows, strict=True)]


class Masked(Scheme):
    def __init__(self, rnd: Description, number: int, seed: bytes) -> None:
        super().__init__(rnd, number, seed)
        require(rnd.modulus in (32, 64), "the modulus is neither 32 nor 64")
        self.w = rnd.modulus // 8

        self.s: dict[int, Sharing] = {}  # by dealer, as are b and y
        self.b: dict[int, Sharing] = {}
        self.y: dict[int, list[int]] = {}

        # The round sets both when the maskers are agreed.
        self.maskers: list[int] = []
        self.maskers_id = b""

    def polynomial(self, index: int) -> list[int]:
        return [x % ORDER for x in split_le(Stream(self.seed, index).read(64 * self.rnd.k), 64)]

    def deal(self, update: list[int]) -> Deal:
        s = self.polynomial(0)
        b = self.polynomial(1)
        commitments = b"".join(multiply(coefficient, G) for coefficient in s + b)
        private = [to_part(join_le([evaluate(s, j), evaluate(b, j)], 32)) for j in self.rnd.hospitals]
        return Deal(b"", to_part(commitments), private)

    def accept(self, dealer: int, deal: Body, private: Part | None) -> None:
        require(not deal.public, "a deal of masked has public bytes")
        k = self.rnd.k
        commitments = cut(from_part(deal.part, 64 * k), 32)
        s, b = decode_scalars(private, 2)

        self.s[dealer] = Sharing(s, commitments[:k])
        self.b[dealer] = Sharing(b, commitments[k:])
        self.s[dealer].verify(self.number)
        self.b[dealer].verify(self.number)

    def mask(self, secret: bytes, label: bytes, hospitals: bytes, sign: int) -> list[int]:
        key = HKDF(secret, self.rnd.round, label + self.maskers_id + hospitals, 16)
        return [sign * word for word in split_le(Stream(key, 0).read(self.w * self.rnd.L), self.w)]

    def self_mask(self, i: int, b: int, sign: int) -> list[int]:
        return self.mask(join_le([b], 32), b"consilium/mask/1/self", be(i, 2), sign)

    def pair_mask(self, i: int, j: int, s: int) -> list[int]:
        """Return the mask that hospital i, whose secret is s, adds for hospital j. It cancels the one that j adds for i."""
        pair = be(min(i, j), 2) + be(max(i, j), 2)
        return self.mask(multiply(s, self.s[j].public), b"consilium/mask/1/pair", pair, 1 if j > i else -1)

    def masked_update(self, update: list[int]) -> Body:
        i = self.number
        s = self.polynomial(0)[0]
        b = self.polynomial(1)[0]

        terms = [update, self.self_mask(i, b, 1)]
        terms += [self.pair_mask(i, j, s) for j in self.maskers if j != i]
        y = [x % 2**self.rnd.modulus for x in columns_summed(terms)]
        return Body(part=to_part(join_le(y, self.w)))

    def accept_masked_update(self, i: int, masked: Body) -> None:
        require(i in self.maskers, f"hospital {i} is not among the maskers")
        require(not masked.public and not masked.private_root, "a masked update has more than a part")
        self.y[i] = split_le(from_part(masked.part, self.w * self.rnd.L), self.w)

    def opened(self, members: list[int]) -> list[Sharing]:
        """Return, for each masker, the one of its two sharings that may be opened."""
        return [self.b[j] if j in members else self.s[j] for j in self.maskers]

    def opening(self, members: list[int], set_id: bytes) -> Body:
        return Body(self.maskers_id, to_part(join_le((sharing.share for sharing in self.opened(members)), 32)))

    def combine(self, members: list[int], set_id: bytes, openings: dict[int, Body]) -> list[int]:
        require(all(opening.public == self.maskers_id for opening in openings.values()), "an opening is for other maskers")
        shares = {j: decode_scalars(opening.part, len(self.maskers)) for j, opening in openings.items()}
        secrets = interpolate(consistent_quorum(shares, self.rnd.k, ORDER), 0, ORDER)

        terms = [self.y[i] for i in members]
        for j, secret, sharing in zip(self.maskers, secrets, self.opened(members)):
            require(multiply(secret, G) == sharing.public, f"the opened secret of hospital {j} does not match its commitment")
            if j in members:
                terms.append(self.self_mask(j, secret, -1))
            else:
                terms += [self.pair_mask(j, i, secret) for i in members]
        return [signed(x, 2**self.rnd.modulus) for x in columns_summed(terms)]
