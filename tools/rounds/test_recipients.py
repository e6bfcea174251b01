"""Recipients refuse what the network or a cheating hospital has changed. No test here looks at a published output."""

import unittest

import check
import shamir
from messages import Kind
from primitives import CheckError, join_le, split_le
from replay import Federation, Round
from ristretto import IDENTITY, ORDER


def flip(data, index):
    altered = bytearray(data)
    altered[index] ^= 1
    return bytes(altered)


def flip_part(part, chunk=0, index=0):
    altered = list(part)
    altered[chunk] = flip(part[chunk], index)
    return altered


def overwrite(part, start):
    return [start + part[0][len(start) :], *part[1:]]


def first_round(name, all_stay=False):
    vector = check.load(check.VECTORS / f"{name}.json")
    inputs = vector["rounds"][0]
    if all_stay:
        for hospital in inputs["hospitals"]:
            hospital["last_phase"] = "combine"
    return Round(Federation(vector), inputs)


def alter_result(owner, method, change):
    honest = getattr(owner, method)
    setattr(owner, method, lambda *arguments: change(honest(*arguments)))


def alter_in_transit(played, kind, change):
    """Change every message of a kind after it has been signed."""
    network = played.network
    honest = network.send

    def send(key, sent, sender, subject, payload):
        honest(key, sent, sender, subject, payload)
        if sent is kind:
            network.messages[kind, sender, subject] = change(network.messages[kind, sender, subject])

    network.send = send


def alter_payload(played, kind, change):
    """Let hospital 1 change its payloads of a kind before it signs them."""
    cheat = played.hospitals[1]
    honest = cheat.send
    cheat.send = lambda sent, payload, subject=0: honest(sent, change(payload) if sent is kind else payload, subject)


def alter_body(played, method, field, change):
    """Let hospital 1 change a field of its deal, masked update or opening before it commits to it."""
    alter_result(played.hospitals[1].scheme, method, lambda body: body._replace(**{field: change(getattr(body, field))}))


def alter_share(played, change):
    """Let hospital 1 deal another private part to hospital 4, which is not seeded."""
    alter_body(played, "deal", "private", lambda parts: [*parts[:3], change(parts[3])])


def after_commit(played, action):
    """Let hospital 1 act between making its deal and sending it."""
    cheat = played.hospitals[1]
    honest = cheat.send_body

    def send_body(kind, *arguments):
        honest(kind, *arguments)
        if kind is Kind.DEAL:
            action(cheat.private)

    cheat.send_body = send_body


class RefusalTest(unittest.TestCase):
    def assert_refused(self, played, complaint):
        with self.assertRaisesRegex(CheckError, complaint):
            played.play()


class MessageTest(RefusalTest):
    def test_changed_signature_or_payload(self):
        for kind in Kind:
            for index in (-1, -65):
                with self.subTest(kind=kind, index=index):
                    played = first_round("paillier" if kind in (Kind.COMMIT, Kind.LIST) else "ratchet")
                    alter_in_transit(played, kind, lambda message: flip(message, index))
                    self.assert_refused(played, f"signature of the {kind.name} .* does not verify")

    def test_changed_envelope(self):
        for index in (7, 8, 40, 47, 49):  # number, round, phase, subject and sender
            with self.subTest(index=index):
                played = first_round("ratchet")
                alter_in_transit(played, Kind.BOX, lambda message: flip(message, index))
                self.assert_refused(played, "another round, slot or sender")

    def test_signed_payload_that_disagrees(self):
        for name, kind, index, complaint in [
            ("ratchet", Kind.DESCRIBE, 10, "another description"),
            ("paillier", Kind.LIST, -1, "other commitments"),
            ("paillier", Kind.DEAL, 0, "does not match its commitment"),
            ("ratchet", Kind.DEAL, -1, "does not match its ref"),
            ("ratchet", Kind.BOX, -1, "does not match its ref"),
            ("ratchet", Kind.MASKED, 0, "another group"),
            ("ratchet", Kind.OPEN, 0, "another group"),
            ("ratchet", Kind.RESULT, 0, "another sum"),
        ]:
            with self.subTest(kind=kind, index=index):
                played = first_round(name)
                alter_payload(played, kind, lambda payload: flip(payload, index))
                self.assert_refused(played, complaint)

    def test_small_part_that_is_not_inline(self):
        for name, kind in [("paillier", "DEAL"), ("shamir", "BOX")]:
            with self.subTest(kind=kind):
                played = first_round(name)
                inline = played.network.store.inline
                played.network.store.inline = lambda part, limit: inline(part, 0)
                self.assert_refused(played, f"{kind} of hospital . must be inline")

    def test_changed_part_that_is_fetched(self):
        played = first_round("shamir")
        parts = played.network.store.parts

        def corrupt(inline):
            parts.update({reference: overwrite(part, bytes(8)) for reference, part in parts.items()})
            return inline

        alter_result(played.network.store, "inline", corrupt)
        self.assert_refused(played, "does not match its ref")


class BoxTest(RefusalTest):
    def test_changed_box(self):
        for index, (change, complaint) in enumerate(
            [
                (lambda box: flip_part(box, 0), "unknown encapsulation"),
                (lambda box: flip_part(box, 1), "does not decrypt"),
                (lambda box: flip_part(box, -1, -1), "does not decrypt"),
                (lambda box: [box[0], box[2], box[1]], "does not decrypt"),
                (lambda box: box[:-1], "too few chunks"),
            ]
        ):
            with self.subTest(index=index):
                played = first_round("ratchet")
                after_commit(played, lambda private: alter_result(private, "box", change))
                self.assert_refused(played, complaint)

    def test_share_that_was_not_committed_to(self):
        def change(private):
            private.parts[3] = flip_part(private.parts[3])

        for name in ("shamir", "ratchet"):
            with self.subTest(name=name):
                played = first_round(name)
                after_commit(played, change)
                self.assert_refused(played, "does not match the deal's private_root")

    def test_changed_path(self):
        for index in (0, -1):  # the salt and a sibling
            with self.subTest(index=index):
                played = first_round("ratchet")
                after_commit(played, lambda private: alter_result(private, "path", lambda path: flip(path, index)))
                self.assert_refused(played, "does not match the deal's private_root")


class ShamirTest(RefusalTest):
    def test_malformed_shares(self):
        for change, complaint in [
            (lambda part: overwrite(part, join_le([shamir.p], 8)), "not below p"),
            (lambda part: part[:-1], "prescribed size"),
        ]:
            with self.subTest(complaint=complaint):
                played = first_round("shamir")
                alter_share(played, change)
                self.assert_refused(played, complaint)

    def test_a_further_opening_agrees(self):
        played = first_round("shamir", all_stay=True)
        played.play()
        self.assertEqual(played.network.senders(Kind.OPEN), [1, 2, 3, 4])

    def test_a_further_opening_reveals_a_changed_share(self):
        played = first_round("shamir", all_stay=True)
        alter_share(played, flip_part)
        self.assert_refused(played, "do not lie on the same polynomials")

    def test_with_k_openings_only_the_true_sum_reveals_a_changed_share(self):
        played = first_round("shamir")
        alter_share(played, lambda part: flip_part(part, 0, 16))  # at a value that is far from the limit
        self.assert_refused(played, "not the sum of the updates")


class MaskedTest(RefusalTest):
    def test_changed_share(self):
        for index in (0, 32):  # of s and of b
            with self.subTest(index=index):
                played = first_round("ratchet")
                alter_share(played, lambda part: flip_part(part, 0, index))
                self.assert_refused(played, "share does not match its commitments")

    def test_share_that_is_not_reduced(self):
        played = first_round("ratchet")
        alter_share(played, lambda part: overwrite(part, join_le([split_le(part[0], 32)[0] + ORDER], 32)))
        self.assert_refused(played, "scalar is not canonical")

    def test_malformed_commitment(self):
        for index, (change, complaint) in enumerate(
            [
                (flip_part, "not a canonical point"),
                (lambda part: overwrite(part, part[0][:31] + bytes([part[0][31] | 128])), "not a canonical point"),
                (lambda part: overwrite(part, IDENTITY), "secret is zero"),
            ]
        ):
            with self.subTest(index=index):
                played = first_round("ratchet")
                alter_body(played, "deal", "part", change)
                self.assert_refused(played, complaint)

    def test_masked_update_beyond_the_limit(self):
        played = first_round("ratchet")
        top_bit = 1 << 63
        alter_body(played, "masked_update", "part", lambda part: overwrite(part, join_le([split_le(part[0], 8)[0] ^ top_bit], 8)))
        self.assert_refused(played, "value of the sum is out of range")

    def test_changed_opening(self):
        for index, hospital in [(0, 1), (32, 2)]:  # a member's b, and the dropout's s
            with self.subTest(hospital=hospital):
                played = first_round("masked")
                alter_body(played, "opening", "part", lambda part: flip_part(part, 0, index))
                self.assert_refused(played, f"secret of hospital {hospital} does not match")


class PaillierTest(RefusalTest):
    def test_changed_proof_of_plaintext_knowledge(self):
        for index in (0, 100, -1):  # the challenge, z₁ and z₂
            with self.subTest(index=index):
                played = first_round("paillier")
                alter_body(played, "deal", "public", lambda proof: flip(proof, index))
                self.assert_refused(played, "proof of plaintext knowledge does not verify")

    def test_changed_proof_of_decryption(self):
        for index in (0, -1):  # the challenge and z
            with self.subTest(index=index):
                played = first_round("paillier")
                alter_body(played, "opening", "public", lambda proof: flip(proof, index))
                self.assert_refused(played, "proof of decryption does not verify")

    def test_changed_residue(self):
        for method, proof in [("deal", "plaintext knowledge"), ("opening", "decryption")]:
            with self.subTest(method=method):
                played = first_round("paillier")
                alter_body(played, method, "part", lambda part: flip_part(part, 0, -1))
                self.assert_refused(played, f"proof of {proof} does not verify")

    def test_response_out_of_range(self):
        for method, start, stop in [("deal", 16, 272), ("deal", 272, 273), ("opening", 16, 17)]:  # z₁, z₂ and z
            with self.subTest(method=method, start=start):
                played = first_round("paillier")
                alter_body(played, method, "public", lambda proof: proof[:start] + b"\xff" * (stop - start) + proof[stop:])
                self.assert_refused(played, "out of range")

    def test_residue_that_is_no_unit(self):
        played = first_round("paillier")
        key = played.federation.key
        alter_body(played, "deal", "part", lambda part: overwrite(part, key.residues([key.N])))
        self.assert_refused(played, "not a unit")

    def test_deal_copied_from_another_hospital(self):
        played = first_round("paillier")
        victim = played.hospitals[3]
        alter_result(played.hospitals[1].scheme, "deal", lambda _: victim.scheme.deal(victim.inputs.update))
        self.assert_refused(played, "proof of plaintext knowledge does not verify")

    def test_sum_that_honest_dealers_cannot_produce(self):
        scheme = first_round("paillier").hospitals[1].scheme
        honest = [scheme.pack([scheme.rnd.B])] * scheme.count
        self.assertEqual(scheme.unpack(honest, 1)[0], scheme.rnd.B)

        for excess, complaint in [(scheme.counter_unit, "counter"), (1, "lane"), (scheme.counter_unit // 2, "unused bit")]:
            with self.subTest(complaint=complaint), self.assertRaisesRegex(CheckError, complaint):
                scheme.unpack([*honest[:-1], honest[-1] + excess], 1)
