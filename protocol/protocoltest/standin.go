package protocoltest

import (
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"
	"slices"
	"strconv"

	"consilium/paillier"
	"consilium/protocol"
	"consilium/protocol/scheme"
)

// standIn is a fast, insecure fake of scheme paillier for tests with many runs. It has the same sizes and rules of validity. A deal
// is the plaintext update with a digest that binds it to sender and round, and an opening is a digest of the sum, the set and its
// sender.
type standIn struct {
	self        protocol.Party
	description protocol.Description
	hash        protocol.Hash
	holders     int
	k           int
	parts       int                // Paillier ciphertexts in a deal
	vector      protocol.PartShape // that follows them in a hybrid round
}

var _ protocol.Scheme = (*standIn)(nil)

// Sizes at 3072 bits, in bytes.
const (
	ciphertextSize = 768
	standInBits    = 3072
)

func newStandIn(self protocol.Party, d protocol.Description) (*standIn, error) {
	holders := scheme.Holders(d.Thresholds)
	k := scheme.HolderThreshold(d.Thresholds)
	if err := scheme.CheckHolders(d.Thresholds, holders, k); err != nil {
		return nil, err
	}

	// In a plain round the update itself takes the place of the key.
	layout := protocol.HybridLayout{KeyLength: d.Length, KeyLimit: d.Limit}
	if d.Hybrid {
		var err error
		if layout, err = d.HybridLayout(); err != nil {
			return nil, err
		}
	}

	packing, err := paillier.NewPacking(standInBits, int64(layout.KeyLimit), d.Thresholds.Parties, int(layout.KeyLength))
	if err != nil {
		return nil, err
	}
	return &standIn{self, d, d.Hash(), holders, k, packing.Plaintexts(), layout.Update}, nil
}

func (s *standIn) Name() string { return protocol.SchemePaillier }

func (s *standIn) PartSize() uint64 { return uint64(s.parts) * ciphertextSize }

func (s *standIn) Shape(protocol.Party) []protocol.PartShape {
	per := protocol.ChunkSize / ciphertextSize
	return []protocol.PartShape{{Chunks: (s.parts+per-1)/per + s.vector.Chunks, Size: s.PartSize() + s.vector.Size}}
}

func (s *standIn) Openers() (protocol.Set, int) { return protocol.AllOf(s.holders), s.k }

func (s *standIn) Mask(protocol.Certified, protocol.Vector, protocol.Seed) (protocol.Body, error) {
	return protocol.Body{}, nil
}

func (s *standIn) Prove(deal protocol.Body, _ protocol.Seed) ([]byte, error) { return deal.Public, nil }

func (s *standIn) MostAnswers() int { return 0 }

func (s *standIn) Deal(update protocol.Vector, seed protocol.Seed) (protocol.Body, error) {
	content := s.appendUpdate(append([]byte{}, seed[:]...), update) // two deals of one update differ
	size := int(s.Shape(s.self)[0].Size)
	if len(content) > size {
		return protocol.Body{}, errors.New("the stand-in has no room for the update")
	}

	content = append(content, make([]byte, size-len(content))...)
	part := slices.AppendSeq(s.chunks(content[:s.PartSize()]), slices.Chunk(content[s.PartSize():], protocol.ChunkSize))
	return protocol.Body{Public: s.proof("deal", s.self, part), Parts: map[protocol.Party]protocol.Source{0: part}}, nil
}

// appendUpdate appends the encoding of an update.
func (s *standIn) appendUpdate(dst []byte, update protocol.Vector) []byte {
	if s.description.Hybrid {
		return appendDense(dst, update, s.description.Limit)
	}
	for _, v := range update {
		dst = binary.AppendVarint(dst, v)
	}
	return dst
}

// addUpdate adds an encoded update to sum.
func (s *standIn) addUpdate(sum protocol.Vector, data []byte) {
	if s.description.Hybrid {
		addDense(sum, data, s.description.Limit)
		return
	}
	for i := range sum {
		value, size := binary.Varint(data)
		data = data[max(size, 0):]
		sum[i] += value
	}
}

// chunks pads content to the size of the Paillier ciphertexts.
func (s *standIn) chunks(content []byte) protocol.Chunks {
	content = append(content, make([]byte, int(s.PartSize())-len(content))...)
	per := protocol.ChunkSize / ciphertextSize * ciphertextSize
	var chunks protocol.Chunks
	for ; len(content) > per; content = content[per:] {
		chunks = append(chunks, content[:per])
	}
	return append(chunks, content)
}

// proof returns a fake proof that binds a part to its purpose, sender, round and the given hashes.
func (s *standIn) proof(what string, from protocol.Party, part protocol.Chunks, places ...protocol.Hash) []byte {
	d := sha256.New()
	d.Write([]byte(what))
	d.Write(s.hash[:])
	d.Write([]byte{byte(from), byte(from >> 8)})
	for _, place := range places {
		d.Write(place[:])
	}
	for _, chunk := range part {
		d.Write(chunk)
	}
	// The padding stands for the bulk of a real proof.
	return append(d.Sum(nil), make([]byte, 4*ciphertextSize)...)
}

func (s *standIn) verify(what string, from protocol.Party, body protocol.Body, places ...protocol.Hash) (protocol.Chunks, error) {
	if body.Parts[0] == nil {
		return nil, &protocol.Invalid{Why: "no content"}
	}

	part, err := protocol.ReadAll(body.Parts[0])
	if err != nil {
		return nil, err
	}

	if string(body.Public) != string(s.proof(what, from, part, places...)) {
		return nil, &protocol.Invalid{Why: "the proof of a " + what + " does not verify"}
	}
	return part, nil
}

func (s *standIn) Check(from protocol.Party, deal protocol.Body) error {
	_, err := s.verify("deal", from, deal)
	return err
}

// sum adds the deals of a set up.
func (s *standIn) sum(set protocol.Certified) (protocol.Vector, error) {
	sum := make(protocol.Vector, s.description.Length)
	for _, deal := range set.Included {
		if deal.Body.Parts == nil {
			return nil, protocol.ErrMoreOpenings
		}

		part, err := protocol.ReadAll(deal.Body.Parts[0])
		if err != nil {
			return nil, err
		}

		s.addUpdate(sum, slices.Concat(part...)[len(protocol.Seed{}):])
	}

	if s.description.Wraps {
		for i, value := range sum {
			sum[i] = int64(int32(value))
		}
	}
	return sum, nil
}

// partial returns the opening of hospital p for a sum, which is given as [formatSum] writes it.
func (s *standIn) partial(p protocol.Party, sum []byte, set protocol.Hash) protocol.Chunks {
	d := sha256.New()
	fmt.Fprintf(d, "partial %d [%s] %x", p, sum, set)
	return s.chunks(d.Sum(nil))
}

// formatSum writes the values in decimal. The traces of runs depend on this form.
func formatSum(sum protocol.Vector) (text []byte) {
	for i, value := range sum {
		if i > 0 {
			text = append(text, ' ')
		}
		text = strconv.AppendInt(text, value, 10)
	}
	return text
}

func (s *standIn) Open(set protocol.Certified, _ protocol.Seed) (protocol.Body, error) {
	sum, err := s.sum(set)
	if err != nil {
		return protocol.Body{}, err
	}
	part := s.partial(s.self, formatSum(sum), set.ID)
	return protocol.Body{Public: s.proof("opening", s.self, part, set.ID), Parts: map[protocol.Party]protocol.Source{0: part}}, nil
}

// CheckOpening verifies one opening.
func (s *standIn) CheckOpening(set protocol.Certified, opening protocol.Post) error {
	sum, err := s.sum(set)
	if err != nil {
		return err
	}
	return s.checkAgainst(formatSum(sum), set.ID, opening)
}

// checkAgainst verifies that an opening is of the formatted sum of a set.
func (s *standIn) checkAgainst(sum []byte, set protocol.Hash, opening protocol.Post) error {
	part, err := s.verify("opening", opening.From, opening.Body, set)
	if err != nil {
		return err
	}

	want := s.partial(opening.From, sum, set)
	for i := range want {
		if len(part) != len(want) || string(part[i]) != string(want[i]) {
			return &protocol.Invalid{Why: "an opening of another sum"}
		}
	}
	return nil
}

func (s *standIn) Combine(set protocol.Certified, openings []protocol.Post) (protocol.Vector, error) {
	if len(openings) < s.k {
		return nil, protocol.ErrMoreOpenings
	}

	sum, err := s.sum(set)
	if err != nil {
		return nil, err
	}

	formatted := formatSum(sum)
	for _, opening := range openings[:s.k] {
		err := s.checkAgainst(formatted, set.ID, opening)
		if invalid := (*protocol.Invalid)(nil); errors.As(err, &invalid) {
			return nil, &protocol.BadOpening{From: opening.From, Why: invalid.Why}
		}
		if err != nil {
			return nil, err
		}
	}
	return sum, nil
}
