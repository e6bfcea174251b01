"""Paillier encryption and the proof of plaintext knowledge: steps 5 to 8 of docs/design/hybrid-format.md."""

import math
from typing import NamedTuple

from primitives import XOF, be, ceil_div, integer, join_be, require, split_be

DOMAIN = b"consilium/paillier/1"


class Proof(NamedTuple):
    statement: bytes
    weights: list[int]
    commitment: int
    encoded: bytes


class PublicKey:
    def __init__(self, N: int) -> None:
        self.N = N
        self.N2 = N * N
        self.S = ceil_div(N.bit_length(), 8)
        self.Z = self.S // 2 + 53

        y = integer(XOF(b"encryption base", be(N, self.S), DOMAIN, size=self.S + 16))
        self.base = pow(-y * y % N, N, self.N2)

        # powers[i][d] is base^(d·16^i), which spares encrypt all squarings.
        self.powers: list[list[int]] = []
        step = self.base
        for _ in range(2 * self.Z):
            row = [1]
            for _ in range(16):
                row.append(row[-1] * step % self.N2)
            step = row.pop()
            self.powers.append(row)

    def encrypt(self, plaintext: int, r: int) -> int:
        """Return (1 + plaintext·N) · base^r mod N², for an r of at most Z bytes."""
        ciphertext = 1 + plaintext * self.N
        for row in self.powers:
            r, digit = divmod(r, 16)
            ciphertext = ciphertext * row[digit] % self.N2
        return ciphertext

    def statement(self, context: bytes, K: list[int]) -> bytes:
        S = self.S
        fields = be(self.N, S), DOMAIN, context, be(4 * S, 8), be(self.base, 2 * S), join_be(K, 2 * S)
        return XOF(b"plaintext proof", *fields, size=32)

    def challenge(self, statement: bytes, commitment: int) -> int:
        return integer(XOF(b"plaintext proof challenge", statement, be(commitment, 2 * self.S), size=16))

    def prove(self, statement: bytes, P: list[int], r: list[int], nonce_seed: bytes) -> Proof:
        N, S, Z = self.N, self.S, self.Z
        rho = weights(statement, len(P))
        M = sum(weight * x for weight, x in zip(rho, P)) % N
        R = sum(weight * x for weight, x in zip(rho, r))

        nonces = XOF(b"plaintext proof nonce", nonce_seed, statement, be(M, S), be(R, Z), size=S + 16 + Z - 1)
        u1 = integer(nonces[: S + 16]) % N
        u2 = integer(nonces[S + 16 :])
        commitment = self.encrypt(u1, u2)

        challenge = self.challenge(statement, commitment)
        z1 = (u1 + challenge * M) % N
        z2 = u2 + challenge * R
        return Proof(statement, rho, commitment, be(challenge, 16) + be(z1, S) + be(z2, Z))

    def verify(self, context: bytes, K: list[int], proof: bytes) -> None:
        N, N2, S = self.N, self.N2, self.S
        require(all(k < N2 and math.gcd(k, N) == 1 for k in K), "a ciphertext is not a unit below N^2")
        require(len(proof) == 16 + S + self.Z, "the proof has the wrong length")

        challenge = integer(proof[:16])
        z1 = integer(proof[16 : 16 + S])
        z2 = integer(proof[16 + S :])
        require(z1 < N and z2.bit_length() <= 4 * S + 417, "a response of the proof is too large")

        statement = self.statement(context, K)
        combined = 1
        for k, weight in zip(K, weights(statement, len(K))):
            combined = combined * pow(k, weight, N2) % N2

        commitment = self.encrypt(z1, z2) * pow(combined, -challenge, N2) % N2
        require(self.challenge(statement, commitment) == challenge, "the proof does not verify")


def weights(statement: bytes, count: int) -> list[int]:
    return split_be(XOF(b"plaintext proof weights", statement, size=16 * count), 16)


class PrivateKey:
    """The factors of N, which stand in for the key holders' partial decryptions."""

    def __init__(self, p: int, q: int) -> None:
        self.p = p
        self.q = q
        self.public = PublicKey(p * q)

    def decrypt(self, ciphertext: int) -> int:
        """Decrypt modulo each factor, and combine the results."""
        p, q = self.p, self.q
        mod_p = (pow(ciphertext, p - 1, p * p) - 1) // p * pow(-q, -1, p) % p
        mod_q = (pow(ciphertext, q - 1, q * q) - 1) // q * pow(-p, -1, q) % q
        return mod_p + p * ((mod_q - mod_p) * pow(p, -1, q) % q)
