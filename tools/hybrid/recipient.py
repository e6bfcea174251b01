"""Checking posted deals and decrypting their sum: steps 7 and 8 of docs/design/hybrid-format.md."""

import math
import struct
from typing import NamedTuple

from deal import KEY_BIAS, Round
from paillier import PrivateKey
from primitives import NOISE_TABLE, require, split_be
from ring import PRIMES, D, lift, multiply, t


class Received(NamedTuple):
    dealer: int
    K: list[int]
    c: list[tuple[int, ...]]  # the four residues of each coefficient


def receive(rnd: Round, dealer: int, part: bytes, proof: bytes) -> Received:
    key_bytes = 2 * rnd.paillier.S * rnd.ciphertexts
    require(len(part) == key_bytes + 32 * rnd.C, "the part has the wrong length")

    c = list(struct.iter_unpack("<4Q", part[key_bytes:]))
    require(all(x < q for residues in c for x, q in zip(residues, PRIMES)), "a residue is not below its prime")

    K = split_be(part[:key_bytes], 2 * rnd.paillier.S)
    rnd.paillier.verify(rnd.context(dealer), K, proof)
    return Received(dealer, K, c)


def unpack(packed: list[int], bias: int, width: int, lanes: int, length: int) -> list[int]:
    """Undo deal.pack for a sum, whose bias is the sum of the dealers' biases."""
    values: list[int] = []
    for rest in packed:
        for _ in range(min(lanes, length - len(values))):
            rest, lane = divmod(rest, 2**width)
            require(lane <= 2 * bias, "a lane of the sum is out of range")
            values.append(lane - bias)
        require(rest == 0, "an unused bit of the sum is set")
    return values


def sum_keys(rnd: Round, deals: list[Received], private: PrivateKey) -> list[int]:
    h = len(deals)
    packed = []
    for ciphertexts in zip(*(deal.K for deal in deals)):
        counter, lanes = divmod(private.decrypt(math.prod(ciphertexts)), rnd.counter_unit)
        require(counter == h, "a counter differs from the number of deals")
        packed.append(lanes)
    key = unpack(packed, KEY_BIAS * h, rnd.key_width, rnd.key_lanes, rnd.key_length)

    dealers = {deal.dealer for deal in deals}
    for hospital in range(1, rnd.n + 1):
        largest = 63 if hospital in dealers else 0
        digits = key[rnd.digit_span(hospital)]
        require(all(0 <= digit <= largest for digit in digits), f"a digit of hospital {hospital} is out of range")
    return key


def sum_updates(rnd: Round, deals: list[Received], key: list[int]) -> list[int]:
    """Decrypt the sum of the updates with the sum of the keys."""
    h = len(deals)
    packed = []
    for j in range(rnd.polynomials):
        masks = [multiply(rnd.a_values(j), key[rnd.secret_span(j)], rnd.size(j))]
        masks += [rnd.pad(key, deal.dealer, j) for deal in deals]

        for k in range(rnd.size(j)):
            residues = [sum(deal.c[j * D + k][i] for deal in deals) - sum(mask[i][k] for mask in masks) for i in range(4)]
            e, m = divmod(lift(residues), t)
            require(abs(e) <= len(NOISE_TABLE) * h, "the noise of the sum is too large")
            packed.append(m)
    return unpack(packed, rnd.B * h, rnd.width, rnd.lanes, rnd.L)
