"""Private parts and the boxes that carry them: step 4 of docs/design/round-format.md."""

from cryptography.exceptions import InvalidTag
from cryptography.hazmat.primitives.ciphers.aead import AESGCM

from parts import Part, ref, root, siblings, top_from_siblings, tree
from primitives import CheckError, H, Reader, be, require


def leaf(salt: bytes, part: Part) -> bytes:
    return H(b"consilium/part/1", salt, ref(part))


class PrivateParts:
    """A dealer's parts for the hospitals 1 to n, and its commitment to them."""

    def __init__(self, seed: bytes, parts: list[Part]) -> None:
        self.parts = parts
        self.salts = [H(b"consilium/salt/1", seed, be(j, 2)) for j in range(1, len(parts) + 1)]
        self.leaves = [leaf(salt, part) for salt, part in zip(self.salts, parts)]
        self.root = tree(self.leaves) if parts else b""

    def path(self, j: int) -> bytes:
        hashes = siblings(self.leaves, j - 1)
        return self.salts[j - 1] + be(len(hashes), 1) + b"".join(hashes)

    def box(self, j: int, encapsulation: bytes, box_key: bytes) -> Part:
        cipher = AESGCM(box_key)
        plaintexts = [self.path(j), *self.parts[j - 1]]
        return [encapsulation] + [cipher.encrypt(be(t, 12), chunk, None) for t, chunk in enumerate(plaintexts, 1)]


def open_box(box: Part, box_key: bytes, j: int, n: int, private_root: bytes) -> Part:
    """Decrypt the box for hospital j of n, and check that its part is the one to which the dealer has committed."""
    require(len(box) >= 3, "a box has too few chunks")

    cipher = AESGCM(box_key)
    try:
        first, *part = [cipher.decrypt(be(t, 12), chunk, None) for t, chunk in enumerate(box[1:], 1)]
    except InvalidTag:
        raise CheckError("a box does not decrypt") from None

    path = Reader(first, "the path in a box")
    salt = path.read(32)
    hashes = [path.read(32) for _ in range(path.number(1))]
    path.end()

    top = top_from_siblings(leaf(salt, part), j - 1, n, hashes)
    require(root(n, top) == private_root, "a private part does not match the deal's private_root")
    return part
