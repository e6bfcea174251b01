"""The proofs of plaintext knowledge and of decryption in step 8 of docs/design/round-format.md."""

from paillier_key import DOMAIN, KeyShare, PublicKey
from primitives import XOF, Reader, Stream, be, ceil_div, integer, require, split_be


def weights(name: bytes, statement: bytes, count: int) -> list[int]:
    return split_be(XOF(name, statement, size=16 * count), 16)


class PlaintextProof:
    """The claim that a dealer knows the plaintexts of the ciphertexts K."""

    def __init__(self, key: PublicKey, round_hash: bytes, dealer: int, K: list[int]) -> None:
        self.key = key
        self.K = K
        self.Z = key.S // 2 + 53

        parameters = be(key.N, key.S), DOMAIN, round_hash + be(dealer, 2), be(4 * key.S, 8), key.residues([key.base])
        self.statement = XOF(b"plaintext proof", *parameters, key.residues(K), size=32)
        self.rho = weights(b"plaintext proof weights", self.statement, len(K))

    def challenge(self, a: int) -> int:
        return integer(XOF(b"plaintext proof challenge", self.statement, self.key.residues([a]), size=16))

    def prove(self, P: list[int], r: list[int], seed: bytes) -> bytes:
        N, S, Z = self.key.N, self.key.S, self.Z
        M = sum(rho * x for rho, x in zip(self.rho, P)) % N
        R = sum(rho * x for rho, x in zip(self.rho, r))

        fields = Stream(seed, 1).read(32), self.statement, be(M, S), be(R, Z)
        nonces = XOF(b"plaintext proof nonce", *fields, size=S + 16 + Z - 1)
        u1 = integer(nonces[: S + 16]) % N
        u2 = integer(nonces[S + 16 :])

        challenge = self.challenge(self.key.encrypt(u1, u2))
        return be(challenge, 16) + be((u1 + challenge * M) % N, S) + be(u2 + challenge * R, Z)

    def verify(self, proof: bytes) -> None:
        key = self.key
        fields = Reader(proof, "a proof of plaintext knowledge")
        challenge = fields.number(16)
        z1 = fields.number(key.S)
        z2 = fields.number(self.Z)
        fields.end()
        require(z1 < key.N and z2.bit_length() <= 4 * key.S + 417, f"{fields.name} is out of range")

        combined = key.product_of_powers(self.K, self.rho)
        a = key.encrypt(z1, z2) * key.power(combined, -challenge) % key.N2
        require(self.challenge(a) == challenge, f"{fields.name} does not verify")


class DecryptionProof:
    """The claim that D are holder i's partial decryptions of the ciphertexts C."""

    def __init__(self, key: PublicKey, round_hash: bytes, set_id: bytes, i: int, C: list[int], D: list[int]) -> None:
        self.key = key
        self.v = key.v[i]
        self.D = D
        self.W = ceil_div(key.share_bits + key.delta.bit_length() + 256, 8)

        context = be(key.N, key.S), key.digest, round_hash, set_id, be(i, 8)
        residues = [key.residues(values) for values in ([key.V], [self.v], C, D)]
        self.statement = XOF(b"decryption proof", *context, *residues, size=32)
        self.rho = weights(b"decryption proof weights", self.statement, len(C))
        self.A = key.power(key.product_of_powers(C, self.rho), 4)

    def challenge(self, a1: int, a2: int) -> int:
        return integer(XOF(b"decryption proof challenge", self.statement, self.key.residues([a1, a2]), size=16))

    def prove(self, share: KeyShare, seed: bytes) -> bytes:
        key = self.key
        w = integer(XOF(b"decryption proof nonce", Stream(seed, 2).read(32), self.statement, share.secret, size=self.W))
        challenge = self.challenge(key.power(self.A, w), key.power(key.V, w))
        return be(challenge, 16) + be(w + challenge * share.x, self.W + 1)

    def verify(self, proof: bytes) -> None:
        key = self.key
        fields = Reader(proof, "a proof of decryption")
        challenge = fields.number(16)
        z = fields.number(self.W + 1)
        fields.end()
        require(z.bit_length() <= 8 * self.W + 1, f"{fields.name} is out of range")

        combined = key.product_of_powers(self.D, self.rho)
        a1 = key.product_of_powers([self.A, combined], [z, -2 * challenge])
        a2 = key.product_of_powers([key.V, self.v], [z, -challenge])
        require(self.challenge(a1, a2) == challenge, f"{fields.name} does not verify")
