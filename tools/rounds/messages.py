"""Signed messages, and the hashes that they carry: step 3 of docs/design/round-format.md."""

from enum import Enum

from cryptography.exceptions import InvalidSignature
from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey, Ed25519PublicKey

from description import Description
from parts import Body, Store
from primitives import CheckError, H, Reader, be, join_be, listed, require, sized

ABSTENTION = bytes(32)


class Kind(Enum):
    """The phase and the step of a message."""

    DESCRIBE = (0, 0)
    COMMIT = (1, 0)
    LIST = (1, 1)
    DEAL = (2, 0)
    BOX = (2, 1)
    MASKED = (5, 3)
    OPEN = (7, 0)
    RESULT = (8, 0)


def slot(kind: Kind, subject: int) -> bytes:
    phase, step = kind.value
    return be(phase, 1) + be(0, 4) + be(step, 1) + be(subject, 2)


def commitment(rnd: Description, dealer: int, nonce: bytes, deal: Body) -> bytes:
    return H(b"consilium/commitment/1", rnd.round, be(dealer, 2), nonce, deal.root)


def group_id(rnd: Description, hashes: dict[int, bytes]) -> bytes:
    return H(b"consilium/set/1", rnd.round, be(0, 2) + listed(hashes))


def masked_id(maskers_id: bytes, masked: Body) -> bytes:
    return H(b"consilium/masked/1", maskers_id, masked.root)


def sum_hash(rnd: Description, set_id: bytes, total: list[int]) -> bytes:
    return H(b"consilium/sum/1", rnd.round, set_id, join_be(total, 8))


class Network:
    """The bytes that hospitals have sent in one round. They learn nothing of each other in any other way."""

    def __init__(self, rnd: Description, roster: dict[int, Ed25519PublicKey]) -> None:
        self.rnd = rnd
        self.roster = roster
        self.store = Store()
        self.messages: dict[tuple[Kind, int, int], bytes] = {}  # by kind, sender and subject

    def envelope(self, kind: Kind, sender: int, subject: int) -> bytes:
        """Return the bytes of a message that precede its payload."""
        return be(self.rnd.number, 8) + self.rnd.round + slot(kind, subject) + be(sender, 2)

    def signed_bytes(self, kind: Kind, sender: int, subject: int, payload: bytes) -> bytes:
        rnd = self.rnd
        place = be(rnd.epoch, 8) + be(rnd.number, 8) + slot(kind, subject) + be(sender, 2)
        digest = H(b"consilium/message/1", rnd.federation, place, rnd.round, H(b"consilium/payload/1", payload))
        return b"consilium/round/1\x00" + digest

    def send(self, key: Ed25519PrivateKey, kind: Kind, sender: int, subject: int, payload: bytes) -> None:
        signature = key.sign(self.signed_bytes(kind, sender, subject, payload))
        self.messages[kind, sender, subject] = self.envelope(kind, sender, subject) + sized(payload) + signature

    def senders(self, kind: Kind) -> list[int]:
        return [j for j in self.rnd.hospitals if (kind, j, 0) in self.messages]

    def verify(self, kind: Kind, sender: int, subject: int = 0) -> tuple[bytes, bytes]:
        """Return the payload and the signature of a message, which its sender must have signed for this round and slot."""
        name = name_of(kind, sender)
        require((kind, sender, subject) in self.messages, f"{name} is missing")

        message = Reader(self.messages[kind, sender, subject], name)
        envelope = self.envelope(kind, sender, subject)
        require(message.read(len(envelope)) == envelope, f"{name} is for another round, slot or sender")
        payload = message.sized()
        signature = message.read(64)
        message.end()

        try:
            self.roster[sender].verify(signature, self.signed_bytes(kind, sender, subject, payload))
        except InvalidSignature:
            raise CheckError(f"the signature of {name} does not verify") from None
        return payload, signature

    def receive(self, kind: Kind, sender: int, subject: int = 0) -> Reader:
        payload, _ = self.verify(kind, sender, subject)
        return Reader(payload, name_of(kind, sender))


def name_of(kind: Kind, sender: int) -> str:
    return f"the {kind.name} of hospital {sender}"
