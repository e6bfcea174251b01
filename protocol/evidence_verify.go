package protocol

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
)

// This file verifies and encodes Evidence. Its "proofs" are proofs of misbehaviour, made of signed messages; zero-knowledge proofs
// belong to the schemes. The verify functions return nil if the accusation holds, so an error here may say that a message is valid.
// Throughout, hash is the hash of the round's Description.

// Verify returns nil if the evidence proves that e.Liar was Byzantine, and otherwise an error that says what is not proved. It
// needs only public data: verify checks signatures against the roster, sealer validates public keys for boxes, and scheme is that
// of the described round, instantiated for any hospital with the roster's key.
func (e Evidence) Verify(verify func(from Party, message, signature []byte) bool, sealer Sealer, scheme Scheme) error {
	d := e.Description
	hash := e.Description.Hash()
	if err := d.Thresholds.Validate(); err != nil {
		return err
	}

	for i := range e.Messages {
		m := &e.Messages[i]
		if m.Round != d.Round || m.Description != hash || m.From < 1 || int(m.From) > d.Thresholds.Parties {
			return fmt.Errorf("message %d is not of the described round", i+1)
		}
		if !verify(m.From, m.signedBytes(d.Federation, d.Epoch), m.Signature) {
			return fmt.Errorf("message %d is not signed by hospital %d", i+1, m.From)
		}
	}

	// The evidence begins with a fixed number of messages from the accused. Some kinds add messages of other hospitals.
	byAccused := map[EvidenceKind]int{
		Equivocation: 2, Malformed: 1, BrokenCommitment: 2, InvalidDeal: 1, WrongOpening: 1,
		InvalidAnswer: 2, UnjustifiedProposal: 1, WrongResult: 1, WrongSum: 1,
	}[e.Kind]
	hasWitnesses := e.Kind == WrongOpening || e.Kind == WrongResult || e.Kind == WrongSum
	if byAccused == 0 || len(e.Messages) < byAccused || !hasWitnesses && len(e.Messages) > byAccused {
		return fmt.Errorf("evidence of kind %v cannot have %d messages", e.Kind, len(e.Messages))
	}
	for _, m := range e.Messages[:byAccused] {
		if m.From != e.Liar {
			return fmt.Errorf("the evidence has a message of hospital %d, but accuses hospital %d", m.From, e.Liar)
		}
	}

	if e.Kind == UnjustifiedProposal {
		return e.verifyProposal(hash, func(m Message) bool {
			return m.From >= 1 && int(m.From) <= d.Thresholds.Parties && verify(m.From, m.signedBytes(d.Federation, d.Epoch), m.Signature)
		})
	}
	return e.verifyKind(hash, sealer, scheme)
}

// verifyKind checks the claim of the evidence, once its signatures and senders are known to be right.
func (e Evidence) verifyKind(hash Hash, sealer Sealer, scheme Scheme) error {
	first := &e.Messages[0]
	switch e.Kind {
	case Equivocation:
		if second := &e.Messages[1]; first.Slot != second.Slot || bytes.Equal(first.Payload, second.Payload) {
			return errors.New("the messages are not two for one slot")
		}
		return nil
	case Malformed:
		content, err := decodePayload(first.Slot, first.Payload)
		if err == nil {
			err = validator{e.Description, hash, scheme, sealer}.check(*first, content)
		}
		if err == nil {
			return errors.New("the message is well-formed")
		}
		return nil
	case BrokenCommitment:
		return e.verifyBrokenCommitment(hash)
	case InvalidDeal:
		deal, err := e.deal(*first)
		if err != nil {
			return err
		}
		return mustBeInvalid(scheme.Check(e.Liar, deal.Body), "deal")
	case InvalidAnswer:
		return e.verifyAnswer(hash, scheme)
	case WrongResult:
		return e.verifyResult()
	case WrongSum:
		return e.verifySum()
	}

	// Only WrongOpening is left. A scheme exposes a wrong opening either by comparing it with others or by verifying it alone.
	if convicting, ok := scheme.(OpeningsChecker); ok {
		return e.verifyAgainstOthers(convicting)
	}
	return e.verifyOpening(hash, scheme)
}

// verifyProposal checks that a leader proposed a choice that fails the agreement's external validity predicate. signed verifies the
// attestations that the proposal carries.
func (e Evidence) verifyProposal(hash Hash, signed func(Message) bool) error {
	p, err := contentOf[proposalPayload](e.Messages[0])
	if err == nil && p.justified(e.Description, hash, e.Messages[0].Slot.Phase, signed) {
		err = errors.New("the proposal is justified")
	}
	return err
}

// verifyAnswer checks that the private part which a dealer published in answer to a complaint does not belong to its deal, or fails
// the scheme's check. The messages are the deal and the answer, and the subject of the answer's slot is the complainant.
func (e Evidence) verifyAnswer(hash Hash, scheme Scheme) error {
	deal, err := contentOf[dealPayload](e.Messages[0])
	if err != nil {
		return err
	}
	answer, err := contentOf[answerPayload](e.Messages[1])
	if err != nil {
		return err
	}

	subject := e.Messages[1].Slot.Subject
	if !answer.belongsTo(deal, scheme.Shape(e.Liar), subject) {
		return nil
	}

	published, err := e.body(answer.Body)
	if err != nil {
		return err
	}
	part := Body{
		Public: deal.Body.Public,
		Parts:  map[Party]Source{subject: published.Parts[0]},
		Name:   deal.Body.dealName(hash, e.Liar),
	}
	if ref := deal.Body.Part; ref != (Ref{}) { // the check also needs the deal's public part, such as its Feldman commitments
		verified, err := e.body(header{Part: ref, Inline: deal.Body.Inline})
		if err != nil {
			return err
		}
		part.Parts[0] = verified.Parts[0]
	}
	return mustBeInvalid(scheme.Check(e.Liar, part), "answer")
}

// verifyResult checks that a result contradicts those of max(2, f+1) witnesses, which agree with each other. One of them is
// honest, so their sum is the right one. A vote to abort is never evidence.
func (e Evidence) verifyResult() error {
	wrong, err := contentOf[resultPayload](e.Messages[0])
	if err != nil {
		return err
	}

	others := e.Messages[1:]
	signers := NewSet(e.Liar)
	var right Hash
	for _, m := range others {
		result, err := contentOf[resultPayload](m)
		if err != nil {
			return err
		}
		if signers.Has(m.From) || right != (Hash{}) && result.Sum != right {
			return errors.New("the results are not those of others who agree")
		}
		right = result.Sum
		signers.Add(m.From)
	}

	if len(others) < e.Description.Thresholds.minWitnesses() || wrong.Reason != "" || right == (Hash{}) || wrong.Sum == right {
		return errors.New("too few others have another result")
	}
	return nil
}

// verifyAgainstOthers checks that an opening is inconsistent with other openings of the same set.
func (e Evidence) verifyAgainstOthers(scheme OpeningsChecker) error {
	var posts []Post
	var set Hash
	for i, m := range e.Messages {
		opened, err := contentOf[openPayload](m)
		if err != nil {
			return err
		}
		if i > 0 && opened.Set != set {
			return errors.New("the openings are of different sets")
		}
		set = opened.Set
		body, err := e.body(opened.Body)
		if err != nil {
			return err
		}
		posts = append(posts, Post{m.From, body})
	}

	return mustBeInvalid(scheme.Convicts(set, posts[0], posts[1:]), "opening")
}

// verifyBrokenCommitment checks that a deal, the second message, does not open the dealer's commitment, the first.
func (e Evidence) verifyBrokenCommitment(hash Hash) error {
	committed, err := contentOf[commitPayload](e.Messages[0])
	if err != nil {
		return err
	}
	deal, err := contentOf[dealPayload](e.Messages[1])
	if err != nil {
		return err
	}

	if commitment(hash, e.Liar, deal.Nonce, deal.Body.root()) == committed.Commitment {
		return errors.New("the deal is the one that was committed to")
	}
	return nil
}

// verifyOpening checks that an opening fails to verify against its set. The opening is followed by a message that spells out the
// set, and by the deals. Scheme masked has two sets: the maskers, whose deals of masks were agreed on first (Certified.Joined), and
// those of them whose masked updates are in the sum. There, a masked update of the set and a message that spells out the maskers come
// before the deals.
func (e Evidence) verifyOpening(hash Hash, scheme Scheme) error {
	checker, ok := scheme.(OpeningChecker)
	if !ok {
		return fmt.Errorf("scheme %s cannot verify one opening", scheme.Name())
	}
	opened, err := contentOf[openPayload](e.Messages[0])
	if err != nil {
		return err
	}

	rest := e.Messages[1:]
	c, err := choiceWithID(rest, hash, opened.Set)
	if err != nil {
		return err
	}
	rest = rest[1:]

	set := Certified{ID: opened.Set}
	if e.Description.Scheme == SchemeMasked {
		for _, in := range c.Included {
			set.Included = append(set.Included, Post{From: in.Party})
		}
		if set.JoinedID, err = joinedIDOf(rest, c); err != nil {
			return err
		}
		if c, err = choiceWithID(rest[1:], hash, set.JoinedID); err != nil {
			return err
		}
		rest = rest[2:]
	}
	if set.Joined, err = e.deals(c, rest, scheme); err != nil {
		return err
	}
	if set.Included == nil {
		set.Included = set.Joined
	}

	body, err := e.body(opened.Body)
	if err != nil {
		return err
	}
	return mustBeInvalid(checker.CheckOpening(set, Post{e.Liar, body}), "opening")
}

// joinedIDOf returns the ID of the maskers, which it reads from the masked update of the set's first hospital.
func joinedIDOf(messages []Message, c choice) (joined Hash, err error) {
	if len(messages) == 0 || len(c.Included) == 0 {
		return joined, errors.New("a masked update is missing")
	}
	masked, err := contentOf[maskedPayload](messages[0])
	if err == nil && (messages[0].From != c.Included[0].Party || masked.id() != c.Included[0].Hash) {
		err = errors.New("the masked update is of another set")
	}
	return masked.Joined, err
}

// deals returns the deals of a choice from their messages, and checks that each has the certified root and is valid.
func (e Evidence) deals(c choice, messages []Message, scheme Scheme) (list []Post, err error) {
	if len(c.Included) != len(messages) {
		return nil, errors.New("the opening is of another set")
	}

	for i, in := range c.Included {
		m := messages[i]
		deal, err := e.deal(m)
		if err != nil {
			return nil, err
		}
		if header, _ := contentOf[dealPayload](m); m.From != in.Party || header.Body.root() != in.Hash {
			return nil, fmt.Errorf("the deal of hospital %d is another one", in.Party)
		}
		if err := scheme.Check(m.From, deal.Body); err != nil {
			return nil, fmt.Errorf("the deal of hospital %d: %w", in.Party, err)
		}
		list = append(list, deal)
	}
	return list, nil
}

// mustBeInvalid turns the result of a scheme's check into a verdict on evidence: it returns nil only for *Invalid.
func mustBeInvalid(err error, what string) error {
	if invalid := (*Invalid)(nil); errors.As(err, &invalid) {
		return nil
	}
	if err == nil {
		return fmt.Errorf("the %s is valid", what)
	}
	return err
}

// contentOf decodes the payload of m, which must be of type T.
func contentOf[T any](m Message) (T, error) {
	content, err := decodePayload(m.Slot, m.Payload)
	typed, ok := content.(T)
	if err == nil && !ok {
		err = fmt.Errorf("a message for slot %v where another belongs", m.Slot)
	}
	return typed, err
}

// deal returns the public content of the deal in m, in the form that Scheme.Check takes.
func (e Evidence) deal(m Message) (Post, error) {
	deal, err := contentOf[dealPayload](m)
	if err != nil {
		return Post{}, err
	}
	body, err := e.body(deal.Body)
	body.Name = deal.Body.dealName(e.Description.Hash(), m.From)
	return Post{m.From, body}, err
}

// body returns the public content that a header announces, taken from the header itself or from e.Parts. Part 0 of a body is its
// public part; part j is private to hospital j.
func (e Evidence) body(h header) (Body, error) {
	body := Body{Public: h.Public, Parts: map[Party]Source{}}
	// A third party cannot read private parts. A deal of scheme masked has some, but its public Feldman commitments can be checked, and
	// can expose a wrong opening, without them.
	if h.Private != (Hash{}) && e.Description.Scheme != SchemeMasked {
		return Body{}, errors.New("there are parts for single hospitals")
	}

	switch {
	case h.Part == (Ref{}):
		return body, nil
	case h.Inline != nil:
		body.Parts[0] = h.Inline
		return body, nil
	}

	for _, p := range e.Parts {
		if ref, err := RefOf(p.Source); err == nil && ref == h.Part {
			body.Parts[0] = p.Source
			return body, nil
		}
	}
	return Body{}, errors.New("the content of a message is missing")
}

const evidenceMagic = "consilium/evidence/1"

// Encode returns the canonical encoding of e, for a file.
func (e Evidence) Encode() ([]byte, error) {
	b := appendBytes(nil, []byte(evidenceMagic))
	b = appendBytes(b, e.Description.Encode())
	b = e.Liar.Append(append(b, uint8(e.Kind)))

	b = binary.BigEndian.AppendUint16(b, uint16(len(e.Messages)))
	for _, m := range e.Messages {
		b = appendBytes(b, m.Encode())
	}

	b = binary.BigEndian.AppendUint16(b, uint16(len(e.Parts)))
	for _, part := range e.Parts {
		chunks, err := ReadAll(part.Source)
		if err != nil {
			return nil, fmt.Errorf("encode evidence: %w", err)
		}
		b = part.Ref.Append(b)
		b = appendInline(b, chunks)
	}
	return b, nil
}

// maxEvidence limits the messages and the parts of one Evidence. The largest has all deals, an opening, two sets and a masked update.
const maxEvidence = MaxParties + 4

// DecodeEvidence is the inverse of Encode, and accepts nothing else. It verifies nothing.
func DecodeEvidence(data []byte) (Evidence, error) {
	r := reader{data: data}
	if magic := r.bytes(len(evidenceMagic)); r.err != nil || string(magic) != evidenceMagic {
		return Evidence{}, errors.New("decode evidence: this is not an evidence file")
	}

	encoded := r.bytes(maxDescription)
	e := Evidence{Kind: EvidenceKind(r.uint8()), Liar: r.party()}
	for range r.count(maxEvidence) {
		m, err := DecodeMessage(r.bytes(MaxMessage))
		if r.err == nil {
			r.err = err
		}
		if r.err != nil {
			break
		}
		e.Messages = append(e.Messages, m)
	}

	for range r.count(maxEvidence) {
		ref := r.ref()
		chunks := r.inline(ref)
		if r.err != nil {
			break
		}
		e.Parts = append(e.Parts, Part{ref, chunks})
	}

	if err := r.end(); err != nil {
		return Evidence{}, fmt.Errorf("decode evidence: %w", err)
	}
	var err error
	if e.Description, err = DecodeDescription(encoded); err != nil {
		return Evidence{}, fmt.Errorf("decode evidence: %w", err)
	}
	return e, nil
}
