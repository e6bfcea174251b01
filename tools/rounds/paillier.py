"""Scheme paillier: step 8 of docs/design/round-format.md."""

import math

from description import Description
from paillier_key import KeyShare, PublicKey
from paillier_proofs import DecryptionProof, PlaintextProof
from parts import Body, Part
from primitives import Stream, ceil_div, require, split_be
from scheme import Deal, Scheme


class Paillier(Scheme):
    def __init__(self, rnd: Description, number: int, seed: bytes, key: PublicKey, share: KeyShare) -> None:
        super().__init__(rnd, number, seed)
        require(rnd.key == key.digest, "the description names another Paillier key")
        self.key = key
        self.share = share

        self.width = (2 * rnd.B * rnd.n).bit_length() + 1
        self.lanes = (8 * key.S - 64 - (rnd.n.bit_length() + 1)) // self.width
        self.count = ceil_div(rnd.L, self.lanes)
        self.counter_unit = 1 << (self.lanes * self.width)
        self.K: dict[int, list[int]] = {}  # by dealer

    def pack(self, values: list[int]) -> int:
        return self.counter_unit + sum((x + self.rnd.B) << (u * self.width) for u, x in enumerate(values))

    def unpack(self, plaintexts: list[int], h: int) -> list[int]:
        """Return the sum of h updates from the sum of their plaintexts."""
        bias = self.rnd.B * h
        total: list[int] = []
        for plaintext in plaintexts:
            counter, rest = divmod(plaintext, self.counter_unit)
            require(counter == h, "a counter differs from the size of the set")

            for _ in range(min(self.lanes, self.rnd.L - len(total))):
                rest, lane = divmod(rest, 1 << self.width)
                require(lane <= 2 * bias, "a lane of the sum is out of range")
                total.append(lane - bias)
            require(rest == 0, "an unused bit of the sum is set")
        return total

    def deal(self, update: list[int]) -> Deal:
        key = self.key
        P = [self.pack(update[start : start + self.lanes]) for start in range(0, len(update), self.lanes)]
        r = split_be(Stream(self.seed, 0).read(self.count * key.S // 2), key.S // 2)
        K = [key.encrypt(*pair) for pair in zip(P, r)]

        proof = PlaintextProof(key, self.rnd.round, self.number, K).prove(P, r, self.seed)
        return Deal(proof, key.to_part(K), [])

    def accept(self, dealer: int, deal: Body, private: Part | None) -> None:
        require(not deal.private_root, "a deal of paillier has private parts")
        K = self.key.from_part(deal.part, self.count)
        PlaintextProof(self.key, self.rnd.round, dealer, K).verify(deal.public)
        self.K[dealer] = K

    def encrypted_sum(self, members: list[int]) -> list[int]:
        return [self.key.product(column) for column in zip(*(self.K[dealer] for dealer in members))]

    def opening(self, members: list[int], set_id: bytes) -> Body:
        C = self.encrypted_sum(members)
        D = [self.key.power(c, 2 * self.share.x) for c in C]
        proof = DecryptionProof(self.key, self.rnd.round, set_id, self.number, C, D).prove(self.share, self.seed)
        return Body(proof, self.key.to_part(D))

    def combine(self, members: list[int], set_id: bytes, openings: dict[int, Body]) -> list[int]:
        key = self.key
        C = self.encrypted_sum(members)

        D = {}
        for i, opening in openings.items():
            D[i] = key.from_part(opening.part, self.count)
            DecryptionProof(key, self.rnd.round, set_id, i, C, D[i]).verify(opening.public)

        require(len(D) >= key.threshold, "there are too few openings")
        quorum = dict(list(D.items())[: key.threshold])
        return self.unpack(decrypt(key, quorum), len(members))


def decrypt(key: PublicKey, D: dict[int, list[int]]) -> list[int]:
    """Combine the partial decryptions of a threshold of holders."""
    exponents = []
    for i in D:
        others = [j for j in D if j != i]
        exponents.append(2 * key.delta * math.prod(others) // math.prod(j - i for j in others))

    scale = pow(4 * key.delta**2 * key.theta, -1, key.N)
    plaintexts = []
    for column in zip(*D.values()):
        quotient, remainder = divmod(key.product_of_powers(column, exponents), key.N)
        require(remainder == 1, "the partial decryptions do not combine to a plaintext")
        plaintexts.append(quotient * scale % key.N)
    return plaintexts
