"""Scheme shamir: step 6 of docs/design/round-format.md."""

from description import Description
from lagrange import consistent_quorum, interpolate
from parts import Body, Part, from_part, to_part
from primitives import H, Stream, be, ceil_div, join_le, require, signed, split_le
from scheme import Deal, Scheme

p = 2**61 - 1
BLOCK = 8192


def uniform(stream: Stream, count: int) -> list[int]:
    elements: list[int] = []
    while len(elements) < count:
        candidates = (word % 2**61 for word in split_le(stream.read(8 * (count - len(elements))), 8))
        elements += [e for e in candidates if e != p]
    return elements


class Shamir(Scheme):
    def __init__(self, rnd: Description, number: int, seed: bytes) -> None:
        super().__init__(rnd, number, seed)
        self.l = rnd.packing or 1
        require(self.l == 1 or (rnd.k - self.l >= 2 and rnd.n >= 7), "the packing tolerates too few colluders")

        self.P = ceil_div(rnd.L, self.l)
        self.blocks = [min(BLOCK, self.P - start) for start in range(0, self.P, BLOCK)]  # each P_b
        self.shares: dict[int, list[int]] = {}  # by dealer

    def z(self, u: int) -> int:
        return 0 if self.l == 1 else -1 - u

    def positions(self, u: int) -> list[int]:
        """Return, for each polynomial, the index in the update of its value at z(u)."""
        return [BLOCK * self.l * b + u * size + t for b, size in enumerate(self.blocks) for t in range(size)]

    def is_seeded(self, j: int, dealer: int) -> bool:
        return (j - 1 - dealer) % self.rnd.n < self.rnd.k - self.l

    def expand(self, share_seed: bytes) -> list[int]:
        return [e for b, size in enumerate(self.blocks) for e in uniform(Stream(share_seed, b), size)]

    def decode(self, part: Part | None) -> list[int]:
        elements = split_le(from_part(part, 8 * self.P), 8)
        require(max(elements) < p, "an element is not below p")
        return elements

    def deal(self, update: list[int]) -> Deal:
        seeded = [j for j in self.rnd.hospitals if self.is_seeded(j, self.number)]
        seeds = {j: H(b"consilium/shares/1", self.seed, be(j, 2)) for j in seeded}

        padded = update + [0] * (self.l * self.P - len(update))
        values = {self.z(u): [padded[i] % p for i in self.positions(u)] for u in range(self.l)}
        values |= {j: self.expand(seeds[j]) for j in seeded}

        private = [seeds[j] if j in seeds else join_le(interpolate(values, j, p), 8) for j in self.rnd.hospitals]
        return Deal(b"", None, [to_part(data) for data in private])

    def accept(self, dealer: int, deal: Body, private: Part | None) -> None:
        require(not deal.public and not deal.part, "a deal of shamir has public contents")

        if self.is_seeded(self.number, dealer):
            self.shares[dealer] = self.expand(from_part(private, 32))
        else:
            self.shares[dealer] = self.decode(private)

    def opening(self, members: list[int], set_id: bytes) -> Body:
        sums = [sum(column) % p for column in zip(*(self.shares[dealer] for dealer in members))]
        return Body(part=to_part(join_le(sums, 8)))

    def combine(self, members: list[int], set_id: bytes, openings: dict[int, Body]) -> list[int]:
        require(not any(opening.public for opening in openings.values()), "an opening of shamir has public bytes")
        shares = {j: self.decode(opening.part) for j, opening in openings.items()}
        quorum = consistent_quorum(shares, self.rnd.k, p)

        total = [0] * (self.l * self.P)
        for u in range(self.l):
            for i, e in zip(self.positions(u), interpolate(quorum, self.z(u), p)):
                total[i] = signed(e, p)
        return total[: self.rnd.L]
