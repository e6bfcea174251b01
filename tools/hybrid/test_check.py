"""The checker fails on vectors and deals that were altered."""

import json
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

import check
from deal import Deal
from primitives import CheckError
from recipient import receive, sum_updates


def flip(data: bytes, index: int) -> bytes:
    altered = bytearray(data)
    altered[index] ^= 1
    return bytes(altered)


class AlteredTest(unittest.TestCase):
    deal: Deal
    part: bytes

    @classmethod
    def setUpClass(cls) -> None:
        private = check.check_constants(check.load(check.VECTORS / "constants.json"))
        cls.deal = check.make_deal(check.load(check.VECTORS / "short.json")["input"], private.public)
        cls.part = cls.deal.part()

    def test_altered_constant_fails_the_command(self) -> None:
        vector = check.load(check.VECTORS / "constants.json")
        vector["noise_table"]["bytes"] += 16
        with tempfile.TemporaryDirectory() as folder:
            Path(folder, "constants.json").write_text(json.dumps(vector))
            result = subprocess.run([sys.executable, "-B", check.__file__, folder], capture_output=True, text=True)

        self.assertEqual(result.returncode, 1)
        self.assertIn("noise_table.bytes is 1360", result.stderr)

    def test_altered_intermediate_value_is_named(self) -> None:
        vector = check.load(check.VECTORS / "short.json")
        noise = vector["polynomials"][0]["noise"]
        noise["sha256"] = flip(bytes.fromhex(noise["sha256"]), 0).hex()
        with self.assertRaisesRegex(CheckError, r"^polynomials\.0\.noise\.sha256 is"):
            check.check_deal(vector, self.deal, [0], full=False)

    def test_no_field_is_passed_over(self) -> None:
        with self.assertRaisesRegex(CheckError, "key is missing"):
            check.compare({}, {"key": 1})
        with self.assertRaisesRegex(CheckError, "key is not in the specification"):
            check.compare({"key": 1}, {})

    def test_altered_key_fails_the_proof(self) -> None:
        deal = self.deal
        with self.assertRaisesRegex(CheckError, "does not verify"):
            receive(deal.round, deal.dealer, flip(self.part, 100), deal.proof.encoded)

    def test_altered_residue_fails_the_sum(self) -> None:
        deal = self.deal
        received = receive(deal.round, deal.dealer, flip(self.part, -8), deal.proof.encoded)
        with self.assertRaisesRegex(CheckError, "noise"):
            sum_updates(deal.round, [received], deal.key)
