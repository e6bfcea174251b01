"""Encodings, hashes and streams: "Notation and primitives" in docs/design/round-format.md."""

import hashlib
import io
from collections.abc import Iterable, Mapping

from cryptography.hazmat.primitives.ciphers import Cipher, algorithms, modes
from cryptography.hazmat.primitives.hashes import SHA256
from cryptography.hazmat.primitives.kdf import hkdf


class CheckError(Exception):
    """A value is not what the specification requires."""


def require(condition: bool, complaint: str) -> None:
    if not condition:
        raise CheckError(complaint)


def ceil_div(a: int, b: int) -> int:
    return -(-a // b)


def signed(x: int, modulus: int) -> int:
    """Return the residue of x that is nearest to zero, and the negative one of two that are equally near."""
    half = modulus // 2
    return (x + half) % modulus - half


def be(x: int, size: int) -> bytes:
    return x.to_bytes(size, "big", signed=x < 0)


def integer(data: bytes) -> int:
    return int.from_bytes(data, "big")


def cut(data: bytes, size: int) -> list[bytes]:
    return [data[i : i + size] for i in range(0, len(data), size)]


def join_be(values: Iterable[int], size: int) -> bytes:
    return b"".join(be(x, size) for x in values)


def split_be(data: bytes, size: int) -> list[int]:
    return [integer(word) for word in cut(data, size)]


def join_le(values: Iterable[int], size: int) -> bytes:
    return b"".join(x.to_bytes(size, "little") for x in values)


def split_le(data: bytes, size: int) -> list[int]:
    return [int.from_bytes(word, "little") for word in cut(data, size)]


def sized(data: bytes) -> bytes:
    return be(len(data), 4) + data


def listed(values: Mapping[int, bytes]) -> bytes:
    """Return list(hospitals, h) for a mapping from each hospital j to h(j)."""
    return be(len(values), 2) + b"".join(be(j, 2) + values[j] for j in sorted(values))


def sha256(data: bytes) -> bytes:
    return hashlib.sha256(data).digest()


def H(*fields: bytes) -> bytes:
    return sha256(b"".join(sized(f) for f in fields))


def XOF(name: bytes, *fields: bytes, size: int) -> bytes:
    fields = (b"consilium/paillier/1/" + name, *fields)
    return hashlib.shake_256(b"".join(be(len(f), 8) + f for f in fields)).digest(size)


def HKDF(secret: bytes, salt: bytes, info: bytes, size: int) -> bytes:
    return hkdf.HKDF(SHA256(), size, salt, info).derive(secret)


def Expand(key: bytes, info: bytes, size: int) -> bytes:
    return hkdf.HKDFExpand(SHA256(), size, info).derive(key)


class Stream:
    """stream(key, index)."""

    def __init__(self, key: bytes, index: int) -> None:
        self.cipher = Cipher(algorithms.AES(key), modes.CTR(be(index, 8) + be(0, 8))).encryptor()

    def read(self, size: int) -> bytes:
        return self.cipher.update(bytes(size))


class Reader:
    """The fields of an encoding, one after the other. Complaints call the encoding by its name."""

    def __init__(self, data: bytes, name: str) -> None:
        self.buffer = io.BytesIO(data)
        self.name = name

    def read(self, size: int) -> bytes:
        data = self.buffer.read(size)
        require(len(data) == size, f"{self.name} is too short")
        return data

    def number(self, size: int) -> int:
        return integer(self.read(size))

    def sized(self) -> bytes:
        return self.read(self.number(4))

    def end(self) -> None:
        require(not self.buffer.read(1), f"{self.name} is too long")
