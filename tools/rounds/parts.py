"""Parts, their hash trees, and the bodies that name them: step 2 of docs/design/round-format.md."""

from typing import NamedTuple

from primitives import H, Reader, be, cut, integer, require, sized

CHUNK_BYTES = 65536
REF_BYTES = 44
INLINE_LIMIT = 219136
ALWAYS_INLINE = 16384
BOX_ALWAYS_INLINE = 32768

HAS_PART = 1
HAS_PRIVATE_ROOT = 2

Part = list[bytes]


def opening_limit(n: int) -> int:
    return max(ALWAYS_INLINE, min(INLINE_LIMIT, 2**21 // n))


def to_part(data: bytes) -> Part:
    return cut(data, CHUNK_BYTES)


def from_part(part: Part | None, size: int, chunk_bytes: int = CHUNK_BYTES) -> bytes:
    """Concatenate a received part, which must be a string of that size, cut into chunks of that size."""
    data = b"".join(part or [])
    require(len(data) == size and part == cut(data, chunk_bytes), "a part does not have the prescribed size and chunks")
    return data


def left_leaves(count: int) -> int:
    """Return the largest power of two below count."""
    return 1 << ((count - 1).bit_length() - 1)


def node(left: bytes, right: bytes) -> bytes:
    return H(b"consilium/node/1", left, right)


def top(leaves: list[bytes]) -> bytes:
    if len(leaves) == 1:
        return leaves[0]
    s = left_leaves(len(leaves))
    return node(top(leaves[:s]), top(leaves[s:]))


def root(count: int, top_hash: bytes) -> bytes:
    return H(b"consilium/tree/1", be(count, 8), top_hash)


def tree(leaves: list[bytes]) -> bytes:
    return root(len(leaves), top(leaves))


def siblings(leaves: list[bytes], index: int) -> list[bytes]:
    if len(leaves) == 1:
        return []
    s = left_leaves(len(leaves))
    if index < s:
        return [top(leaves[s:]), *siblings(leaves[:s], index)]
    return [top(leaves[:s]), *siblings(leaves[s:], index - s)]


def top_from_siblings(leaf: bytes, index: int, count: int, path: list[bytes]) -> bytes:
    require((count == 1) == (not path), "a path has the wrong number of siblings")
    if count == 1:
        return leaf
    s = left_leaves(count)
    if index < s:
        return node(top_from_siblings(leaf, index, s, path[1:]), path[0])
    return node(path[0], top_from_siblings(leaf, index - s, count - s, path[1:]))


def size_of(part: Part) -> int:
    return sum(len(chunk) for chunk in part)


def ref(part: Part) -> bytes:
    require(bool(part), "a part has no chunks")
    return tree([H(b"consilium/chunk/1", chunk) for chunk in part]) + be(len(part), 4) + be(size_of(part), 8)


class Body(NamedTuple):
    public: bytes = b""
    part: Part | None = None
    private_root: bytes = b""

    @property
    def contents(self) -> bytes:
        present = HAS_PART * bool(self.part) + HAS_PRIVATE_ROOT * bool(self.private_root)
        return sized(self.public) + be(present, 1) + (ref(self.part) if self.part else b"") + self.private_root

    @property
    def root(self) -> bytes:
        return H(b"consilium/body/1", self.contents)


class Store:
    """The parts that are too large to be inline. Whoever fetches one trusts only its ref."""

    def __init__(self) -> None:
        self.parts: dict[bytes, Part] = {}

    def inline(self, part: Part | None, limit: int) -> bytes:
        """Return inline(part, limit), and keep the part if that leaves it out."""
        if part and size_of(part) <= limit:
            return b"\x01" + b"".join(sized(chunk) for chunk in part)
        if part:
            self.parts[ref(part)] = part
        return b"\x00"

    def header(self, body: Body, limit: int) -> bytes:
        return body.contents + self.inline(body.part, limit)

    def read_part(self, reference: bytes, payload: Reader, always_inline: int) -> Part:
        """Read the end of a payload, and return the part that it holds or names."""
        is_inline = payload.number(1)
        require(is_inline <= 1, f"{payload.name} is malformed")

        if is_inline:
            part = [payload.sized() for _ in range(integer(reference[32:36]))]
        else:
            require(integer(reference[36:]) > always_inline, f"the part of {payload.name} must be inline")
            require(reference in self.parts, f"{payload.name} names a part that nobody has")
            part = self.parts[reference]
        payload.end()

        require(ref(part) == reference, f"the part of {payload.name} does not match its ref")
        return part

    def read_body(self, payload: Reader) -> Body:
        """Read the header with which a payload ends."""
        public = payload.sized()
        present = payload.number(1)
        require(present <= HAS_PART + HAS_PRIVATE_ROOT, f"{payload.name} is malformed")
        reference = payload.read(REF_BYTES) if present & HAS_PART else b""
        private_root = payload.read(32) if present & HAS_PRIVATE_ROOT else b""

        if reference:
            return Body(public, self.read_part(reference, payload, ALWAYS_INLINE), private_root)

        require(payload.number(1) == 0, f"{payload.name} is malformed")
        payload.end()
        return Body(public, None, private_root)
