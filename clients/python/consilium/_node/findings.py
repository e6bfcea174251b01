"""What the checks report. The node acts on a finding's kind, so its sentence can be reworded."""
from collections.abc import Sequence
from typing import Any

NOTE = "For the author: "


class Finding(str):
    """A whole sentence. parts are its kind and its own words, without the phrases that mark the kind."""
    parts: dict[str, str]

    @classmethod
    def of(cls, sentence: str, **parts: str) -> "Finding":
        finding = cls(sentence)
        finding.parts = parts
        return finding

    def __mod__(self, values: Any) -> "Finding":
        return Finding.of(str(self) % values, **self.parts | {"text": self.parts["text"] % values})


def differs(name: str, text: str) -> Finding:
    """The training or a metric will differ from the pooled one. The node refuses the script unless fit's accept has that name."""
    return Finding.of(text, kind="differs", name=name, text=text)


def unverified(claim: str, reason: str) -> Finding:
    """A check gave no answer. reason ends with a full stop, and only the author reads it."""
    return Finding.of(f"It could not be verified that {claim}, because {reason}", kind="unverified", claim=claim, text=reason)


def note(text: str) -> Finding:
    """Advice that concerns only the author, and is not packed."""
    return Finding.of(NOTE + text, kind="note", text=text)


def describe(faults: Sequence[str]) -> dict[str, Any]:
    """The fields of the model's frame. A plain sentence is a warning, which may be due to one hospital's rows."""
    return dict(faults=list(faults), findings=[getattr(fault, "parts", dict(kind="warning", text=fault)) for fault in faults])
