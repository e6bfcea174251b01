package vectors

import (
	"crypto/sha256"
	"encoding/hex"
	"slices"
	"strconv"

	"consilium/protocol"
)

// These types are the JSON of a file of vectors. docs/design/round-format.md describes each field.

type file struct {
	Signers  []signer     `json:"signers"`
	Ratchet  bool         `json:"ratchet"`
	Paillier *paillierKey `json:"paillier,omitempty"`
	Rounds   []*round     `json:"rounds"`
}

type signer struct {
	Private hexBytes `json:"private"`
	Public  hexBytes `json:"public"`
}

type paillierKey struct {
	Key    hexBytes   `json:"key"`
	Shares []hexBytes `json:"shares"`
}

type round struct {
	Description description `json:"description"`
	Hospitals   []*hospital `json:"hospitals"`
	Exchanges   []exchange  `json:"exchanges"`

	Maskers []protocol.Party `json:"maskers,omitempty"`
	Set     []protocol.Party `json:"set"`
	Output  output           `json:"output"`
}

type description struct {
	Federation   string        `json:"federation"`
	Epoch        uint64        `json:"epoch"`
	Roster       protocol.Hash `json:"roster"`
	Study        protocol.Hash `json:"study"`
	Number       uint64        `json:"number"`
	Step         string        `json:"step"`
	ModelRoot    protocol.Hash `json:"model_root"`
	ModelChunks  uint32        `json:"model_chunks"`
	ModelSize    uint64        `json:"model_size"`
	Scheme       string        `json:"scheme"`
	Key          protocol.Hash `json:"key"`
	Parties      int           `json:"n"`
	Byzantine    int           `json:"f"`
	Dropouts     int           `json:"c"`
	Smallest     uint32        `json:"smallest"`
	Length       uint64        `json:"length"`
	Limit        decimal       `json:"limit"`
	FractionBits uint32        `json:"fraction_bits"`
	Modulus      uint32        `json:"modulus"`
	Packing      uint32        `json:"packing"`
	Flags        uint8         `json:"flags"`
	Deadlines    [6]uint32     `json:"deadlines"`
	Patient      uint8         `json:"patient"`
}

// Bits of description.Flags that the vectors use.
const (
	flagWraps      = 2
	flagSafeQuorum = 4
)

func (d description) decoded() protocol.Description {
	return protocol.Description{
		Federation: d.Federation,
		Epoch:      d.Epoch,
		Roster:     d.Roster,
		Study:      d.Study,
		Round:      d.Number,
		Step:       d.Step,
		State:      protocol.Ref{Root: d.ModelRoot, Chunks: d.ModelChunks, Size: d.ModelSize},
		Scheme:     d.Scheme,
		Key:        d.Key,
		Thresholds: protocol.Thresholds{
			Parties:    d.Parties,
			Liars:      d.Byzantine,
			Dropouts:   d.Dropouts,
			SafeQuorum: d.Flags&flagSafeQuorum != 0,
		},
		Smallest:     d.Smallest,
		Length:       d.Length,
		Limit:        uint64(d.Limit),
		FractionBits: d.FractionBits,
		Modulus:      d.Modulus,
		Packing:      d.Packing,
		Wraps:        d.Flags&flagWraps != 0,
		Deadlines: protocol.Deadlines{
			Commit:   d.Deadlines[0],
			Training: d.Deadlines[1],
			Deal:     d.Deadlines[2],
			Attest:   d.Deadlines[3],
			View:     d.Deadlines[4],
			Stall:    d.Deadlines[5],
			Patient:  d.Patient == 1,
		},
	}
}

type hospital struct {
	Number     protocol.Party `json:"number"`
	LastPhase  string         `json:"last_phase"`
	Pattern    []decimal      `json:"pattern"`
	Random     hexBytes       `json:"random"`
	KEMPrivate hexBytes       `json:"kem_private"`
	KEMPublic  hexBytes       `json:"kem_public"`
}

// update returns nil for a hospital that abstains.
func (h *hospital) update(length uint64) protocol.Vector {
	if len(h.Pattern) == 0 {
		return nil
	}

	update := make(protocol.Vector, length)
	for i := range update {
		update[i] = int64(h.Pattern[i%len(h.Pattern)])
	}
	return update
}

type exchange struct {
	From          protocol.Party `json:"from"`
	To            protocol.Party `json:"to"`
	Encapsulation hexBytes       `json:"encapsulation"`
	Secret        hexBytes       `json:"secret,omitempty"`
}

type output struct {
	Description hexBytes      `json:"description"`
	Round       protocol.Hash `json:"round"`
	Deals       []deal        `json:"deals"`
	Messages    []message     `json:"messages"`
	SetID       protocol.Hash `json:"set_id"`
	Sum         summary       `json:"sum"`
	SumHash     protocol.Hash `json:"sum_hash"`
}

type deal struct {
	From    protocol.Party `json:"from"`
	Public  hexBytes       `json:"public"`
	Part    *summary       `json:"part,omitempty"`
	Private []summary      `json:"private,omitempty"`
}

type message struct {
	Kind      string         `json:"kind"`
	From      protocol.Party `json:"from"`
	To        protocol.Party `json:"to,omitempty"`
	BoxKey    hexBytes       `json:"box_key,omitempty"`
	Public    hexBytes       `json:"public,omitempty"`
	Part      *summary       `json:"part,omitempty"`
	Payload   summary        `json:"payload"`
	Signature hexBytes       `json:"signature"`
	Encoded   protocol.Hash  `json:"sha256"`
}

// summary stands for a long byte string.
type summary struct {
	Bytes  int           `json:"bytes"`
	Head   hexBytes      `json:"head"`
	SHA256 protocol.Hash `json:"sha256"`
}

func summarise(chunks ...[]byte) summary {
	content := slices.Concat(chunks...)
	return summary{len(content), content[:min(32, len(content))], sha256.Sum256(content)}
}

type hexBytes []byte

func (b hexBytes) MarshalText() ([]byte, error) { return hex.AppendEncode(nil, b), nil }

func (b *hexBytes) UnmarshalText(text []byte) (err error) {
	*b, err = hex.AppendDecode(nil, text)
	return err
}

// decimal is written as a string, because many readers of JSON round numbers above 2⁵³.
type decimal int64

func (d decimal) MarshalText() ([]byte, error) { return strconv.AppendInt(nil, int64(d), 10), nil }

func (d *decimal) UnmarshalText(text []byte) error {
	v, err := strconv.ParseInt(string(text), 10, 64)
	*d = decimal(v)
	return err
}
