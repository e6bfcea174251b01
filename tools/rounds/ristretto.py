"""The group ristretto255 (RFC 9496), from libsodium. A point is its encoding of 32 bytes."""

import ctypes
import ctypes.util

ORDER = 2**252 + 27742317777372353535851937790883648493
IDENTITY = bytes(32)
G = bytes.fromhex("e2f2ae0a6abc4e71a884a961c500515f58e30b6aa582dd8db6a65945e08d2d76")

sodium = ctypes.CDLL(ctypes.util.find_library("sodium") or "libsodium.so")
if sodium.sodium_init() < 0:
    raise ImportError("libsodium cannot be initialised")


def is_point(data: bytes) -> bool:
    # libsodium 1.0.18 ignores the highest bit, which a canonical encoding does not have.
    return len(data) == 32 and data[31] < 128 and sodium.crypto_core_ristretto255_is_valid_point(data) == 1


def add(a: bytes, b: bytes) -> bytes:
    result = ctypes.create_string_buffer(32)
    if len(a) != 32 or len(b) != 32 or sodium.crypto_core_ristretto255_add(result, a, b) != 0:
        raise ValueError("a summand is not a point")
    return result.raw


def multiply(scalar: int, point: bytes) -> bytes:
    if not is_point(point):
        raise ValueError("the factor is not a point")

    # For a valid point, libsodium reports a failure only if the product is the identity.
    result = ctypes.create_string_buffer(32)
    failed = sodium.crypto_scalarmult_ristretto255(result, (scalar % ORDER).to_bytes(32, "little"), point)
    return IDENTITY if failed else result.raw
