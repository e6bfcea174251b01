"""The checker passes over no field of the vectors."""

import contextlib
import json
import re
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

import check
from output import describe
from primitives import CheckError
from replay import Federation, Round


def leaves(container, path):
    """Yield the path, the container and the key of each number, string and truth value."""
    for key, value in container.items() if isinstance(container, dict) else enumerate(container):
        if isinstance(value, (dict, list)):
            yield from leaves(value, f"{path}.{key}")
        else:
            yield f"{path}.{key}", container, key


@contextlib.contextmanager
def changed(container, key):
    """Give a field another value of the same form for a while."""
    value = container[key]
    if key == "last_phase":
        container[key] = "attest" if value == "combine" else "combine"
    elif isinstance(value, str):
        container[key] = value[:-1] + ("1" if value.endswith("0") else "0")
    else:
        container[key] = value ^ True

    yield
    container[key] = value


def all_vectors():
    # The ratchet's rounds are the quickest to play.
    paths = sorted(check.VECTORS.glob("*.json"), key=lambda path: path.stem != "ratchet")
    return [check.load(path) for path in paths]


class FieldTest(unittest.TestCase):
    def test_every_output_is_compared(self):
        for vector in all_vectors():
            federation = Federation(vector)
            for inputs in vector["rounds"]:
                published = inputs.pop("output")  # so that nothing can be copied from it
                played = Round(federation, inputs)
                played.play()
                computed = describe(played)

                for path, container, key in leaves(published, "output"):
                    with changed(container, key), self.assertRaises(CheckError, msg=path) as caught:
                        check.compare(published, computed, "output")
                    self.assertTrue(str(caught.exception).startswith(f"{path} is"), path)

    def test_every_input_but_the_private_key_of_the_kem_matters(self):
        """Change the first field of each name."""
        noticed = {}
        for vector in all_vectors():
            for path, container, key in leaves(vector, "file"):
                name = re.sub(r"\.\d+", "", path)
                if name in noticed or ".output." in name:
                    continue

                with changed(container, key):
                    try:
                        check.check(vector)
                        noticed[name] = False
                    except CheckError:
                        noticed[name] = True

        self.assertEqual([name for name in noticed if not noticed[name]], ["file.rounds.hospitals.kem_private"])

    def test_no_output_may_be_missing_or_added(self):
        with self.assertRaisesRegex(CheckError, r"output\.1 is missing"):
            check.compare([1], [1, 2], "output")
        with self.assertRaisesRegex(CheckError, r"output\.key is not in the specification"):
            check.compare({"key": 1}, {}, "output")


class DescriptionTest(unittest.TestCase):
    def test_parameters_outside_the_specification(self):
        for name, fields, complaint in [
            ("shamir", {"limit": str(2**58)}, "too large"),
            ("masked", {"limit": str(2**29)}, "too large"),
            ("packed", {"limit": str(2**31)}, "too large"),
            ("packed", {"packing": 3}, "too few colluders"),
            ("shamir", {"f": 1}, "only f = 0"),
            ("shamir", {"flags": 16}, "does not cover"),
        ]:
            with self.subTest(name=name, fields=fields), self.assertRaisesRegex(CheckError, complaint):
                vector = check.load(check.VECTORS / f"{name}.json")
                vector["rounds"][0]["description"] |= fields
                check.check(vector)


class CommandTest(unittest.TestCase):
    def failure(self, vector):
        with tempfile.TemporaryDirectory() as folder:
            if vector:
                Path(folder, "vector.json").write_text(json.dumps(vector))
            result = subprocess.run([sys.executable, "-B", check.__file__, folder], capture_output=True, text=True)

        self.assertEqual(result.returncode, 1)
        return result.stderr

    def test_changed_field_is_named(self):
        vector = check.load(check.VECTORS / "ratchet.json")
        with changed(vector["rounds"][2]["output"]["messages"][8], "box_key"):
            self.assertIn("FAILED: rounds.2.output.messages.8.box_key is", self.failure(vector))

    def test_folder_without_vectors_fails(self):
        self.assertIn("has no vectors", self.failure(None))
