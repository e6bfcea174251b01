"""Playing the rounds of a file of vectors from their inputs alone: "The format of a file" in docs/design/round-format.md."""

from typing import Any

from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey
from cryptography.hazmat.primitives.serialization import Encoding, PublicFormat

from box_keys import BoxKeys, Exchange, Exchanges, Ratchet
from description import WRAPS, Description
from hospital import Hospital, Inputs
from masked import Masked
from messages import Network
from paillier import Paillier
from paillier_key import KeyShare, PublicKey
from primitives import CheckError, ceil_div, require, signed
from scheme import Scheme
from shamir import Shamir

Object = dict[str, Any]

PHASES = ["describe", "commit", "attest", "combine"]


def signing_key(number: int, signer: Object) -> Ed25519PrivateKey:
    key = Ed25519PrivateKey.from_private_bytes(bytes.fromhex(signer["private"]))
    public = key.public_key().public_bytes(Encoding.Raw, PublicFormat.Raw)
    require(public.hex() == signer["public"], f"the keys of signer {number} are no pair")
    return key


def read_update(rnd: Description, pattern: list[str]) -> list[int]:
    values = [int(x) for x in pattern]
    require(all(abs(x) <= rnd.B for x in values), "an update exceeds the limit")
    return (values * ceil_div(rnd.L, len(values)))[: rnd.L] if values else []


def read_exchanges(records: list[Object]) -> Exchanges:
    exchanges = {}
    for record in records:
        secret = bytes.fromhex(record["secret"]) if "secret" in record else None
        exchanges[record["from"], record["to"]] = Exchange(bytes.fromhex(record["encapsulation"]), secret)

    require(len(exchanges) == len(records), "an exchange is listed twice")
    return Exchanges(exchanges)


class Federation:
    """What lasts from one round of a file to the next."""

    def __init__(self, vector: Object) -> None:
        self.signing_keys = {j: signing_key(j, signer) for j, signer in enumerate(vector["signers"], 1)}
        n = len(self.signing_keys)
        self.box_keys = {j: Ratchet(j, n) if vector["ratchet"] else BoxKeys(j) for j in self.signing_keys}

        self.key_shares: dict[int, KeyShare] = {}
        if "paillier" in vector:
            self.key = PublicKey(bytes.fromhex(vector["paillier"]["key"]))
            for i, share in enumerate(vector["paillier"]["shares"], 1):
                self.key_shares[i] = KeyShare(self.key, i, bytes.fromhex(share))

    def scheme(self, rnd: Description, number: int, seed: bytes) -> Scheme:
        if rnd.scheme == "shamir":
            return Shamir(rnd, number, seed)
        if rnd.scheme == "masked":
            return Masked(rnd, number, seed)
        if rnd.scheme == "paillier":
            require(number in self.key_shares, f"hospital {number} has no key share")
            return Paillier(rnd, number, seed, self.key, self.key_shares[number])
        raise CheckError(f"the specification does not cover the scheme {rnd.scheme}")


class Round:
    def __init__(self, federation: Federation, inputs: Object) -> None:
        self.rnd = Description(inputs["description"])
        require(self.rnd.n == len(federation.signing_keys), "n is not the number of signers")

        self.federation = federation
        self.network = Network(self.rnd, {j: key.public_key() for j, key in federation.signing_keys.items()})
        self.kem = read_exchanges(inputs["exchanges"])
        self.maskers: list[int] = sorted(inputs["maskers"]) if self.rnd.scheme == "masked" else []
        self.members: list[int] = sorted(inputs["set"])

        self.hospitals = {fields["number"]: self.hospital(fields) for fields in inputs["hospitals"]}
        self.last_phases = {fields["number"]: PHASES.index(fields["last_phase"]) for fields in inputs["hospitals"]}

    def hospital(self, fields: Object) -> Hospital:
        j = fields["number"]
        require(j in self.rnd.hospitals, f"hospital {j} is not in the roster")
        random = bytes.fromhex(fields["random"])
        require(len(random) == 64, f"hospital {j} does not have 64 random bytes")

        update = read_update(self.rnd, fields["pattern"])
        seed = random[:32] if update else bytes(32)
        nonce = random[32:]
        kem_public = bytes.fromhex(fields["kem_public"])

        federation = self.federation
        inputs = Inputs(federation.signing_keys[j], federation.box_keys[j], kem_public, nonce, update)
        return Hospital(inputs, federation.scheme(self.rnd, j, seed), self.network, self.kem)

    def present(self, phase: str) -> list[Hospital]:
        return [hospital for j, hospital in self.hospitals.items() if self.last_phases[j] >= PHASES.index(phase)]

    def play(self) -> None:
        """Let all hospitals that are still present take each step, before any takes the next."""
        for phase, step in [
            ("describe", Hospital.describe),
            ("commit", Hospital.receive_descriptions),
            ("commit", Hospital.commit),
            ("attest", Hospital.list_commitments),
            ("attest", Hospital.receive_lists),
            ("attest", Hospital.deal),
            ("attest", Hospital.receive_deals),
            ("combine", lambda hospital: hospital.mask(self.maskers)),
            ("combine", lambda hospital: hospital.open(self.members)),
            ("combine", lambda hospital: hospital.combine(self.members)),
            ("combine", Hospital.receive_results),
        ]:
            for hospital in self.present(phase):
                step(hospital)

        require(not self.kem.unused, "an exchange belongs to no box")
        require(self.survivor().sum == self.plain_sum(), "the result is not the sum of the updates")

    def survivor(self) -> Hospital:
        """Return a hospital that has stayed to the end. All of them have the same sum."""
        survivors = self.present("combine")
        require(bool(survivors), "no hospital stays to the end")
        return survivors[0]

    def plain_sum(self) -> list[int]:
        total = [sum(column) for column in zip(*(self.hospitals[j].inputs.update for j in self.members))]
        return [signed(x, 2**32) for x in total] if self.rnd.flags & WRAPS else total
