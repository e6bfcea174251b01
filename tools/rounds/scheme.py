"""What a round asks of a scheme."""

from abc import ABC, abstractmethod
from typing import NamedTuple

from description import Description
from parts import Body, Part


class Deal(NamedTuple):
    public: bytes
    part: Part | None
    private: list[Part]  # for the hospitals 1 to n, or none


class Scheme(ABC):
    """One hospital's side of a scheme in one round."""

    def __init__(self, rnd: Description, number: int, seed: bytes) -> None:
        self.rnd = rnd
        self.number = number
        self.seed = seed

    @abstractmethod
    def deal(self, update: list[int]) -> Deal:
        """Make this hospital's deal."""

    @abstractmethod
    def accept(self, dealer: int, deal: Body, private: Part | None) -> None:
        """Check a deal and this hospital's private part of it, and keep what the opening and the sum need."""

    @abstractmethod
    def opening(self, members: list[int], set_id: bytes) -> Body:
        """Make this hospital's opening for the agreed set."""

    @abstractmethod
    def combine(self, members: list[int], set_id: bytes, openings: dict[int, Body]) -> list[int]:
        """Check the hospitals' openings, and return the sum of the members' updates."""
