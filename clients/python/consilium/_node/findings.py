"""What the checks report. The node acts on a finding's kind and name, and words the whole sentence, so a text can be changed freely."""
import dataclasses
from collections.abc import Sequence
from typing import Any, Literal


@dataclasses.dataclass(frozen=True)
class Finding:
    """The node's trainer.Finding."""
    kind: Literal["warning", "differs", "unverified", "note"]
    text: str
    name: str = ""
    claim: str = ""

    def __mod__(self, values: Any) -> "Finding":
        """Fills in the text's placeholders."""
        return dataclasses.replace(self, text=self.text % values)


def warning(text: str) -> Finding:
    """Something may be wrong, perhaps only with one hospital's rows. The approvers read it, and it refuses nothing."""
    return Finding("warning", text)


def differs(name: str, text: str) -> Finding:
    """The training or a metric will differ from the pooled one. The node refuses the script unless fit's accept has that name."""
    return Finding("differs", text, name)


def unverified(claim: str, reason: str) -> Finding:
    """A check gave no answer. reason ends with a full stop, and only the author reads it."""
    return Finding("unverified", reason, claim=claim)


def note(text: str, name: str = "") -> Finding:
    """Advice that concerns only the author. It is not packed, unless the node knows its name."""
    return Finding("note", text, name)


def describe(faults: Sequence[Finding]) -> dict[str, Any]:
    """The field of the model's frame."""
    return dict(findings=[dataclasses.asdict(fault) for fault in faults])
