"""The description of a round: step 1 of docs/design/round-format.md."""

from typing import Any

from primitives import H, be, join_be, require, sized

WRAPS = 2
SAFE_QUORUM = 4
STRICT_QUORUM = 8


class Description:
    def __init__(self, fields: dict[str, Any]) -> None:
        self.federation: bytes = fields["federation"].encode()
        self.epoch: int = fields["epoch"]
        self.number: int = fields["number"]
        self.scheme: str = fields["scheme"]
        self.key = bytes.fromhex(fields["key"])
        self.n: int = fields["n"]
        self.c: int = fields["c"]
        self.L: int = fields["length"]
        self.B = int(fields["limit"])
        self.modulus: int = fields["modulus"]
        self.packing: int = fields["packing"]
        self.flags: int = fields["flags"]

        require(fields["f"] == 0, "the specification covers only f = 0")
        require(not self.flags & ~(WRAPS | SAFE_QUORUM | STRICT_QUORUM), "the specification does not cover these flags")
        if self.flags & WRAPS:
            require(self.B < 2**31, "the limit is too large for a sum that wraps")
        else:
            require(self.n * self.B < 2 ** (31 if self.modulus == 32 else 60), "the limit is too large for the sum")

        self.encoded = b"".join(
            [
                sized(self.federation),
                be(self.epoch, 8),
                bytes.fromhex(fields["roster"]),
                bytes.fromhex(fields["study"]),
                be(self.number, 8),
                sized(fields["step"].encode()),
                bytes.fromhex(fields["model_root"]),
                be(fields["model_chunks"], 4),
                be(fields["model_size"], 8),
                sized(self.scheme.encode()),
                self.key,
                be(self.n, 2),
                be(fields["f"], 2),
                be(self.c, 2),
                be(fields["smallest"], 4),
                be(self.L, 8),
                be(self.B, 8),
                be(fields["fraction_bits"], 4),
                be(self.modulus, 4),
                be(self.packing, 4),
                be(self.flags, 1),
                join_be(fields["deadlines"], 4),
                be(fields["patient"], 1),
            ]
        )
        self.round = H(b"consilium/description/1", self.encoded)

    @property
    def hospitals(self) -> range:
        return range(1, self.n + 1)

    @property
    def k(self) -> int:
        if self.flags & STRICT_QUORUM:
            return self.n - max(self.c, 1)
        if self.flags & SAFE_QUORUM:
            return (self.n + 1) // 2 + 1
        return self.n // 2 + 1
