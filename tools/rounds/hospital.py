"""What one hospital sends and checks in a round, phase by phase."""

from typing import NamedTuple

from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey

from box_keys import BoxKeys, Exchanges
from boxes import PrivateParts, open_box
from description import WRAPS
from masked import Masked
from messages import ABSTENTION, Kind, Network, commitment, group_id, masked_id, sum_hash
from paillier import Paillier
from parts import BOX_ALWAYS_INLINE, INLINE_LIMIT, REF_BYTES, Body, Part, opening_limit, ref
from primitives import listed, require, signed, sized
from scheme import Scheme


class Inputs(NamedTuple):
    """What a hospital brings to a round, apart from the seed that its scheme has."""

    signing_key: Ed25519PrivateKey
    keys: BoxKeys
    kem_public: bytes
    nonce: bytes
    update: list[int]  # empty if the hospital abstains


class Hospital:
    def __init__(self, inputs: Inputs, scheme: Scheme, network: Network, kem: Exchanges) -> None:
        self.inputs = inputs
        self.scheme = scheme
        self.network = network
        self.kem = kem
        self.rnd = scheme.rnd
        self.number = scheme.number

        # Only ciphertexts are committed to before they are dealt, and only shares travel in boxes.
        self.commits = isinstance(scheme, Paillier)
        self.has_boxes = not self.commits

        # What it has made, of which the vectors show more than the messages do.
        self.bodies: dict[Kind, Body] = {}
        self.private = PrivateParts(scheme.seed, [])
        self.box_keys: dict[int, bytes] = {}

        # What it has received and concluded.
        self.public_keys: dict[int, bytes] = {}
        self.commitments: dict[int, bytes] = {}
        self.deal_roots: dict[int, bytes] = {}
        self.set_id = b""
        self.sum: list[int] = []
        self.sum_hash = b""

    def send(self, kind: Kind, payload: bytes, subject: int = 0) -> None:
        self.network.send(self.inputs.signing_key, kind, self.number, subject, payload)

    def send_body(self, kind: Kind, prefix: bytes, body: Body, limit: int = INLINE_LIMIT) -> None:
        self.bodies[kind] = body
        self.send(kind, prefix + self.network.store.header(body, limit))

    def receive_body(self, kind: Kind, sender: int, group: bytes) -> Body:
        """Return the body of a MASKED or an OPEN, which must be for the group with that id."""
        payload = self.network.receive(kind, sender)
        require(payload.read(32) == group, f"{payload.name} is for another group of hospitals")
        return self.network.store.read_body(payload)

    def describe(self) -> None:
        public_key = self.inputs.keys.public_key(self.rnd, self.inputs.kem_public)
        self.send(Kind.DESCRIBE, sized(self.rnd.encoded) + sized(public_key))

    def receive_descriptions(self) -> None:
        for j in self.network.senders(Kind.DESCRIBE):
            payload = self.network.receive(Kind.DESCRIBE, j)
            require(payload.sized() == self.rnd.encoded, f"{payload.name} has another description")
            self.public_keys[j] = payload.sized()
            payload.end()

    def commit(self) -> None:
        """Make the deal, or abstain."""
        if not self.inputs.update:
            self.send(Kind.COMMIT, ABSTENTION)
            return

        deal = self.scheme.deal(self.inputs.update)
        self.private = PrivateParts(self.scheme.seed, deal.private)
        self.bodies[Kind.DEAL] = body = Body(deal.public, deal.part, self.private.root)
        if self.commits:
            self.send(Kind.COMMIT, commitment(self.rnd, self.number, self.inputs.nonce, body))

    def list_commitments(self) -> None:
        for j in self.network.senders(Kind.COMMIT):
            payload = self.network.receive(Kind.COMMIT, j)
            self.commitments[j] = payload.read(32)
            payload.end()

        if self.commits:
            self.send(Kind.LIST, listed(self.commitments))

    def receive_lists(self) -> None:
        # In the vectors all COMMITs reach everybody, so the lists are equal.
        for j in self.network.senders(Kind.LIST):
            payload, _ = self.network.verify(Kind.LIST, j)
            require(payload == listed(self.commitments), f"the LIST of hospital {j} has other commitments")

    def deal(self) -> None:
        if not self.inputs.update:
            return

        self.send_body(Kind.DEAL, self.inputs.nonce, self.bodies[Kind.DEAL])
        if self.has_boxes:
            for j in sorted(self.public_keys.keys() - {self.number}):
                self.send_box(j)

    def send_box(self, j: int) -> None:
        encapsulation, self.box_keys[j] = self.inputs.keys.seal(self.rnd, self.kem, j, self.public_keys[j])
        box = self.private.box(j, encapsulation, self.box_keys[j])
        self.send(Kind.BOX, ref(box) + self.network.store.inline(box, INLINE_LIMIT), subject=j)

    def receive_deals(self) -> None:
        for dealer in self.network.senders(Kind.DEAL):
            payload = self.network.receive(Kind.DEAL, dealer)
            nonce = payload.read(32)
            deal = self.network.store.read_body(payload)

            if self.commits:
                expected = commitment(self.rnd, dealer, nonce, deal)
                require(self.commitments.get(dealer) == expected, f"{payload.name} does not match its commitment")

            self.scheme.accept(dealer, deal, self.private_part(dealer, deal) if self.has_boxes else None)
            self.deal_roots[dealer] = deal.root

    def private_part(self, dealer: int, deal: Body) -> Part:
        if dealer == self.number:
            return self.private.parts[self.number - 1]

        payload = self.network.receive(Kind.BOX, dealer, self.number)
        box = self.network.store.read_part(payload.read(REF_BYTES), payload, BOX_ALWAYS_INLINE)
        box_key = self.inputs.keys.open(self.rnd, self.kem, dealer, box[0])
        return open_box(box, box_key, self.number, self.rnd.n, deal.private_root)

    def id_of_dealers(self, group: list[int]) -> bytes:
        require(set(group) <= self.deal_roots.keys(), "an agreed hospital has not dealt")
        return group_id(self.rnd, {j: self.deal_roots[j] for j in group})

    def mask(self, maskers: list[int]) -> None:
        scheme = self.scheme
        if not isinstance(scheme, Masked):
            return

        scheme.maskers = maskers
        scheme.maskers_id = self.id_of_dealers(maskers)
        if self.number in maskers:
            self.send_body(Kind.MASKED, scheme.maskers_id, scheme.masked_update(self.inputs.update))

    def receive_masked_updates(self, scheme: Masked, members: list[int]) -> bytes:
        """Return the id of the set."""
        ids = {}
        for j in members:
            masked = self.receive_body(Kind.MASKED, j, scheme.maskers_id)
            scheme.accept_masked_update(j, masked)
            ids[j] = masked_id(scheme.maskers_id, masked)
        return group_id(self.rnd, ids)

    def open(self, members: list[int]) -> None:
        if isinstance(self.scheme, Masked):
            self.set_id = self.receive_masked_updates(self.scheme, members)
        else:
            self.set_id = self.id_of_dealers(members)

        self.send_body(Kind.OPEN, self.set_id, self.scheme.opening(members, self.set_id), opening_limit(self.rnd.n))

    def combine(self, members: list[int]) -> None:
        openings = {j: self.receive_body(Kind.OPEN, j, self.set_id) for j in self.network.senders(Kind.OPEN)}
        require(not any(opening.private_root for opening in openings.values()), "an opening has private parts")

        self.sum = self.scheme.combine(members, self.set_id, openings)
        if self.rnd.flags & WRAPS:
            self.sum = [signed(x, 2**32) for x in self.sum]
        require(all(abs(x) <= self.rnd.B * len(members) for x in self.sum), "a value of the sum is out of range")

        self.sum_hash = sum_hash(self.rnd, self.set_id, self.sum)
        self.send(Kind.RESULT, self.sum_hash + bytes(48))

    def receive_results(self) -> None:
        for j in self.network.senders(Kind.RESULT):
            payload, _ = self.network.verify(Kind.RESULT, j)
            require(payload == self.sum_hash + bytes(48), f"hospital {j} has another sum")
