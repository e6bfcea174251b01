"""The key of a box, with and without the ratchet: step 5 of docs/design/round-format.md.

The KEM is not implemented. Its public keys, encapsulations and secrets are inputs, which Exchanges hands out.
"""

from typing import NamedTuple

from description import Description
from primitives import Expand, H, Reader, be, require

KEM_PUBLIC_BYTES = 1216
ENCAPSULATION_BYTES = 1120
SALT_BYTES = 32

CHAIN_STEPS = 100
TRIES = 8
NO_TAG = bytes(8)


class Exchange(NamedTuple):
    encapsulation: bytes
    secret: bytes | None  # None if the encapsulation is a salt


class Exchanges:
    """The recorded randomness of a round's boxes. A dealer draws each record once, and only as what it is."""

    def __init__(self, records: dict[tuple[int, int], Exchange]) -> None:
        self.unused = dict(records)
        self.secrets: dict[tuple[int, int, bytes], bytes] = {}

    def draw(self, dealer: int, recipient: int) -> Exchange:
        require((dealer, recipient) in self.unused, f"the exchange from {dealer} to {recipient} is missing")
        return self.unused.pop((dealer, recipient))

    def salt(self, dealer: int, recipient: int) -> bytes:
        salt, secret = self.draw(dealer, recipient)
        require(len(salt) == SALT_BYTES and secret is None, f"the box from {dealer} to {recipient} needs a salt")
        return salt

    def encapsulate(self, dealer: int, recipient: int) -> tuple[bytes, bytes]:
        encapsulation, recorded = self.draw(dealer, recipient)
        secret = recorded or b""
        is_exchange = len(encapsulation) == ENCAPSULATION_BYTES and len(secret) == 32
        require(is_exchange, f"the box from {dealer} to {recipient} needs an exchange")

        self.secrets[dealer, recipient, encapsulation] = secret
        return encapsulation, secret

    def decapsulate(self, dealer: int, recipient: int, encapsulation: bytes) -> bytes:
        require((dealer, recipient, encapsulation) in self.secrets, "a box has an unknown encapsulation")
        return self.secrets[dealer, recipient, encapsulation]


class Chain:
    """One hospital's copy of a chain."""

    def __init__(self) -> None:
        self.key = b""
        self.steps_left = 0

    def start(self, secret: bytes) -> bytes:
        """Replace the chain, and return the key of the box that has started it."""
        d = Expand(secret, b"consilium/ratchet/start/1", 64)
        self.key = d[:32]
        self.steps_left = CHAIN_STEPS
        return d[32:]

    def step(self) -> tuple[bytes, bytes]:
        """Return the next round key and its tag, or no key and NO_TAG if the chain has not started or has ended."""
        if not self.steps_left:
            return b"", NO_TAG
        d = Expand(self.key, b"consilium/ratchet/step/1", 72)
        self.key = d[:32]
        self.steps_left -= 1
        return d[32:64], d[64:]

    def find(self, tag: bytes) -> bytes:
        """Step up to the round key with that tag, and return it, or no key."""
        for _ in range(TRIES):
            round_key, candidate = self.step()
            if candidate == tag:
                return round_key
        return b""


class BoxKeys:
    """A hospital's keys for boxes without the ratchet."""

    def __init__(self, number: int) -> None:
        self.number = number

    def public_key(self, rnd: Description, kem_public: bytes) -> bytes:
        return kem_public

    def seal(self, rnd: Description, kem: Exchanges, recipient: int, public_key: bytes) -> tuple[bytes, bytes]:
        """Return the encapsulation and the key of a box for the recipient."""
        require(len(public_key) == KEM_PUBLIC_BYTES, "a public key has the wrong length")
        return kem.encapsulate(self.number, recipient)

    def open(self, rnd: Description, kem: Exchanges, dealer: int, encapsulation: bytes) -> bytes:
        return kem.decapsulate(dealer, self.number, encapsulation)


class Ratchet(BoxKeys):
    """A hospital's keys for boxes with the ratchet, whose chains last from round to round."""

    def __init__(self, number: int, n: int) -> None:
        super().__init__(number)
        self.sending = {j: Chain() for j in range(1, n + 1)}
        self.receiving = {j: Chain() for j in range(1, n + 1)}
        self.round_keys: dict[int, bytes] = {}

    def public_key(self, rnd: Description, kem_public: bytes) -> bytes:
        tags = b""
        for j in rnd.hospitals:
            self.round_keys[j], tag = self.receiving[j].step()
            tags += tag
        return kem_public + tags + trailer(rnd.n)

    def seal(self, rnd: Description, kem: Exchanges, recipient: int, public_key: bytes) -> tuple[bytes, bytes]:
        fields = Reader(public_key, "a public key")
        kem_public = fields.read(KEM_PUBLIC_BYTES)
        tags = {j: fields.read(8) for j in rnd.hospitals}
        require(fields.read(10) == trailer(rnd.n), "a public key is not the ratchet's")
        fields.end()

        chain = self.sending[recipient]
        if round_key := chain.find(tags[self.number]):
            salt = kem.salt(self.number, recipient)
            return salt, salted_key(rnd, self.number, recipient, round_key, salt)

        encapsulation, secret = super().seal(rnd, kem, recipient, kem_public)
        return encapsulation, chain.start(secret)

    def open(self, rnd: Description, kem: Exchanges, dealer: int, encapsulation: bytes) -> bytes:
        if len(encapsulation) != SALT_BYTES:
            return self.receiving[dealer].start(super().open(rnd, kem, dealer, encapsulation))

        require(bool(self.round_keys[dealer]), "a box uses a chain that has not started")
        return salted_key(rnd, dealer, self.number, self.round_keys[dealer], encapsulation)


def trailer(n: int) -> bytes:
    return be(8 * n, 2) + b"ratchet1"


def salted_key(rnd: Description, dealer: int, recipient: int, round_key: bytes, salt: bytes) -> bytes:
    info = H(b"consilium/box/1", rnd.round, be(dealer, 2), be(recipient, 2))
    return Expand(round_key, b"consilium/ratchet/box/1" + salt + info, 32)
