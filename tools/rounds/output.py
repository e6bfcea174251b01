"""The object "output" of a round that has been played: "The format of a file" in docs/design/round-format.md."""

from hospital import Hospital
from messages import Kind
from parts import Part
from primitives import join_be, sha256
from replay import Object, Round


def summary(part: Part) -> Object:
    data = b"".join(part)
    return {"bytes": len(data), "head": data[:32].hex(), "sha256": sha256(data).hex()}


def describe_deal(dealer: Hospital) -> Object:
    body = dealer.bodies[Kind.DEAL]
    fields: Object = {"from": dealer.number, "public": body.public.hex()}
    if body.part:
        fields["part"] = summary(body.part)
    if dealer.private.parts:
        fields["private"] = [summary(part) for part in dealer.private.parts]
    return fields


def describe_message(played: Round, kind: Kind, sender: int, subject: int) -> Object:
    hospital = played.hospitals[sender]
    fields: Object = {"kind": kind.name, "from": sender}

    if kind is Kind.BOX:
        fields["to"] = subject
        fields["box_key"] = hospital.box_keys[subject].hex()

    if kind in (Kind.MASKED, Kind.OPEN):
        body = hospital.bodies[kind]
        fields["part"] = summary(body.part or [])
        if body.public:
            fields["public"] = body.public.hex()

    payload, signature = played.network.verify(kind, sender, subject)
    fields["payload"] = summary([payload])
    fields["signature"] = signature.hex()
    fields["sha256"] = sha256(played.network.messages[kind, sender, subject]).hex()
    return fields


def describe(played: Round) -> Object:
    dealers = [hospital for _, hospital in sorted(played.hospitals.items()) if Kind.DEAL in hospital.bodies]
    messages = sorted(played.network.messages, key=lambda message: (message[0].value, message[1:]))
    survivor = played.survivor()
    return {
        "description": played.rnd.encoded.hex(),
        "round": played.rnd.round.hex(),
        "deals": [describe_deal(dealer) for dealer in dealers],
        "messages": [describe_message(played, *message) for message in messages],
        "set_id": survivor.set_id.hex(),
        "sum": summary([join_be(survivor.sum, 8)]),
        "sum_hash": survivor.sum_hash.hex(),
    }
