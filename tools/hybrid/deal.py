"""What a dealer computes: steps 1 to 6 of docs/design/hybrid-format.md, in that page's notation."""

from typing import NamedTuple

from paillier import PublicKey
from primitives import NOISE_TABLE, SECRET_TABLE, H, Stream, be, ceil_div, integer, join_be, join_le, sha256
from ring import PRIMES, D, Residues, multiply, t

POLYNOMIALS_PER_SECRET = 153
DIGITS = 43
KEY_BIAS = 63


class Round:
    """What all hospitals derive from the public inputs."""

    def __init__(self, description: bytes, n: int, L: int, B: int, paillier: PublicKey) -> None:
        self.n = n
        self.L = L
        self.B = B
        self.paillier = paillier
        self.hash = H(b"consilium/description/1", description)
        self.public_seed = H(b"consilium/hybrid/1/public", self.hash)

        self.width = (2 * B * n).bit_length()
        self.lanes = 224 // self.width
        self.C = ceil_div(L, self.lanes)
        self.polynomials = ceil_div(self.C, D)
        self.secrets = ceil_div(self.polynomials, POLYNOMIALS_PER_SECRET)

        self.key_length = self.secrets * D + DIGITS * n
        self.key_width = (2 * KEY_BIAS * n).bit_length() + 1
        self.key_lanes = (8 * paillier.S - 64 - (n.bit_length() + 1)) // self.key_width
        self.ciphertexts = ceil_div(self.key_length, self.key_lanes)
        self.counter_unit = 2 ** (self.key_lanes * self.key_width)

    def context(self, dealer: int) -> bytes:
        return self.hash + be(dealer, 2)

    def size(self, j: int) -> int:
        """Return how many coefficients of polynomial j are sent."""
        return min(D, self.C - j * D)

    def secret_span(self, j: int) -> slice:
        """Locate the secret of polynomial j in a key."""
        start = j // POLYNOMIALS_PER_SECRET * D
        return slice(start, start + D)

    def digit_span(self, hospital: int) -> slice:
        """Locate a hospital's digits in a key."""
        start = self.secrets * D + DIGITS * (hospital - 1)
        return slice(start, start + DIGITS)

    def pad_seed(self, key: list[int], dealer: int) -> bytes:
        digits = bytes(key[self.digit_span(dealer)])
        return sha256(b"consilium/hybrid/1/pad" + self.public_seed + be(dealer, 2) + digits)

    def pad(self, key: list[int], dealer: int, j: int) -> Residues:
        stream = Stream(self.pad_seed(key, dealer), j)
        return [stream.uniform(q, self.size(j)) for q in PRIMES]

    def a_values(self, j: int) -> Residues:
        stream = Stream(self.public_seed, j)
        return [stream.uniform(q, D) for q in PRIMES]


def pack(values: list[int], bias: int, width: int, lanes: int) -> list[int]:
    groups = (values[i : i + lanes] for i in range(0, len(values), lanes))
    return [sum((x + bias) << (lane * width) for lane, x in enumerate(group)) for group in groups]


class Polynomial(NamedTuple):
    a_values: Residues
    product: Residues
    pad: Residues
    noise: list[int]
    encrypted: bytes


class Deal:
    """A deal with its intermediate values. The polynomials are computed on demand."""

    def __init__(self, rnd: Round, dealer: int, update: list[int], seed: bytes) -> None:
        self.round = rnd
        self.dealer = dealer
        self.update = update

        # Step 1: the seeds.
        context = rnd.context(dealer)
        self.update_hash = sha256(join_le(update, 4 if rnd.B < 2**31 else 8))
        self.cipher_seed = H(b"consilium/hybrid/1/cipher", seed, context, self.update_hash)
        self.paillier_seed = H(b"consilium/hybrid/1/paillier", seed, context, self.update_hash)

        # Step 3: the key.
        secrets = Stream(self.cipher_seed, 0).gaussian(SECRET_TABLE, rnd.secrets * D)
        self.key = secrets + [0] * (DIGITS * rnd.n)
        self.key[rnd.digit_span(dealer)] = [byte % 64 for byte in Stream(self.cipher_seed, 1).read(DIGITS)]

        # Step 5: the encrypted key.
        paillier = rnd.paillier
        self.P = [rnd.counter_unit + x for x in pack(self.key, KEY_BIAS, rnd.key_width, rnd.key_lanes)]
        stream = Stream(self.paillier_seed, 0)
        r = [integer(stream.read(paillier.S // 2)) for _ in self.P]
        self.K = [paillier.encrypt(plaintext, exponent) for plaintext, exponent in zip(self.P, r)]
        self.encrypted_key = join_be(self.K, 2 * paillier.S)

        # Step 6: the proof.
        nonce_seed = Stream(self.paillier_seed, 1).read(32)
        self.proof = paillier.prove(paillier.statement(context, self.K), self.P, r, nonce_seed)

    def polynomial(self, j: int) -> Polynomial:
        """Pack and encrypt polynomial j: steps 2 and 4."""
        rnd = self.round
        values = self.update[j * D * rnd.lanes : (j + 1) * D * rnd.lanes]
        m = pack(values, rnd.B, rnd.width, rnd.lanes)

        a_values = rnd.a_values(j)
        product = multiply(a_values, self.key[rnd.secret_span(j)], len(m))
        pad = rnd.pad(self.key, self.dealer, j)
        e = Stream(self.cipher_seed, 2, block=17 * D * j // 16).gaussian(NOISE_TABLE, len(m))

        c = [(product[i][k] + t * e[k] + m[k] + pad[i][k]) % q for k in range(len(m)) for i, q in enumerate(PRIMES)]
        return Polynomial(a_values, product, pad, e, join_le(c, 8))

    def part(self) -> bytes:
        return self.encrypted_key + b"".join(self.polynomial(j).encrypted for j in range(self.round.polynomials))
