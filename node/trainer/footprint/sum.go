package footprint

import (
	"cmp"
	"math"

	"consilium/node/trainer"
	"consilium/paillier"
	"consilium/protocol"
	"consilium/protocol/scheme"
)

// UsualKeyBits is the size of the Paillier key that `keys make` generates by default.
const UsualKeyBits = paillier.DefaultBits

// Sum describes one round of secure aggregation, as far as its cost depends on it.
type Sum struct {
	Scheme     string
	Hybrid     bool // the study's key; short sums stay plain in spite of it
	KeyBits    int  // of the Paillier key; 0: UsualKeyBits
	Thresholds protocol.Thresholds
	Length     uint64 // values in an update
	Limit      uint64 // largest |value| in an update

	nodeMemory int64 // without encryption; 0: that of a small model
}

// TrainingSum returns the sum of a program's round of training. The caller adds the scheme and the thresholds.
func TrainingSum(plan *trainer.Plan) Sum {
	s := Sum{Length: uint64(plan.Longest()), Limit: uint64(plan.Limit()), nodeMemory: Memory(plan.Bundle)}
	if plan.Quantises() { // four values of 8 bits fill a word
		s.Limit = math.MaxInt32
	}
	return s
}

// IsHybrid reports whether the round uses hybrid encryption.
func (s Sum) IsHybrid() bool { return s.Hybrid && s.Length >= protocol.MinHybridLength }

// These constants are fitted to the nodes of programs at 4 to 18 hospitals, which the test lists. They include network and disk.
const (
	secondsPerMember = 4e-3  // for the messages of a round
	secondsPerByte   = 14e-9 // to send a byte, and to receive one
	secondsPerMask   = 5e-9  // for a value of one pairwise mask
	secondsPerLWE    = 18e-9 // to encrypt a byte of a ring-LWE ciphertext, and to decrypt a byte of the sum

	encryptorMemory = 20e6 // bytes of the precomputed table with a key of 2048 bits
)

// partialSeconds is the processor time of a partial decryption with a key of 2048 bits, by paillier.Kernel (docs/reference/performance.md).
var partialSeconds = map[string]float64{"ifma": 2.3e-3, "fma": 3.7e-3, "adx": 11.6e-3, "portable": 15.8e-3}

// kernel is paillier.Kernel, except in tests.
var kernel = paillier.Kernel

// Seconds estimates the processor time that the sum takes each hospital, without computing its update. It holds for a server with
// this machine's kernel of package paillier.
func (s Sum) Seconds() float64 {
	n := float64(s.Thresholds.Parties)
	seconds := secondsPerMember*n + secondsPerByte*float64(s.Sent())

	switch s.Scheme {
	case protocol.SchemeMasked:
		seconds += secondsPerMask * n * float64(s.Length)
	case protocol.SchemePaillier:
		// A hospital encrypts and partially decrypts each ciphertext, verifies n deals, and combines k openings. The work is counted
		// in partial decryptions, whose time is cubic in the size of the key.
		k := float64(scheme.HolderThreshold(s.Thresholds))
		partials := (1 + 0.04*n + 0.06*k) * float64(s.ciphertexts())
		seconds += partials*partialSeconds[kernel()]*math.Pow(s.keyScale(), 3) + secondsPerLWE*float64(s.lweSize())
	}
	return seconds
}

// Sent estimates the bytes of updates and openings that each hospital sends.
func (s Sum) Sent() int64 {
	t := s.Thresholds
	peers := float64(t.Parties - 1)

	switch s.Scheme {
	case protocol.SchemeMasked:
		modulus := scheme.Modulus(s.Scheme, t, s.Limit)
		sliced, _ := scheme.Sliced(t, s.Length, modulus)
		vectors := scheme.Vectors(t, sliced)
		if s.addsFirst() {
			vectors = 2 * peers / float64(t.Parties)
		}
		return int64(vectors * float64(s.Length) * float64(modulus/8))
	case protocol.SchemePaillier: // a hospital fetches all deals, but only the openings that it needs
		return int64(peers*float64(s.DealSize())) + int64(scheme.HolderThreshold(t)-1)*int64(s.paillierSize())
	}
	return int64(8 * peers * float64(s.Length))
}

// addsFirst reports whether masked updates are added in slices before the opening, and so need no spare copies.
func (s Sum) addsFirst() bool {
	if s.Scheme != protocol.SchemeMasked || s.Thresholds.Liars > 0 {
		return false
	}
	sliced, _ := scheme.Sliced(s.Thresholds, s.Length, scheme.Modulus(s.Scheme, s.Thresholds, s.Limit))
	return sliced
}

// Memory estimates a node's peak memory in bytes under scheme paillier.
func (s Sum) Memory() int64 {
	// The k openings are in memory together, beside a few lists of ciphertexts, in a form that the kernels and the garbage collector
	// make twice as large. The other hospitals' ring-LWE ciphertexts stay on disk.
	lists := uint64(scheme.HolderThreshold(s.Thresholds) + 4)
	table := int64(encryptorMemory * s.keyScale() * s.keyScale())
	return cmp.Or(s.nodeMemory, baseMemory) + table + int64(2*lists*s.paillierSize()+s.lweSize())
}

// DealSize returns the bytes of a hospital's encrypted update under scheme paillier.
func (s Sum) DealSize() uint64 { return s.paillierSize() + s.lweSize() }

// paillierSize returns the bytes of the Paillier ciphertexts in a deal, which is also the size of an opening.
func (s Sum) paillierSize() uint64 { return uint64(s.ciphertexts()) * uint64(2*s.keyBits()/8) }

// ciphertexts returns the number of Paillier ciphertexts in a deal, or 0 if the sum is too wide, which its round refuses.
func (s Sum) ciphertexts() int {
	length, limit := s.Length, s.Limit
	if s.IsHybrid() {
		layout := s.hybridLayout()
		length, limit = layout.KeyLength, layout.KeyLimit
	}

	packing, err := paillier.NewPacking(s.keyBits(), int64(limit), s.Thresholds.Parties, int(length))
	if err != nil {
		return 0
	}
	return packing.Plaintexts()
}

// lweSize returns the bytes of the ring-LWE ciphertext in a deal.
func (s Sum) lweSize() uint64 {
	if !s.IsHybrid() {
		return 0
	}
	return s.hybridLayout().Update.Size
}

// hybridLayout returns the zero layout if the sum is too wide.
func (s Sum) hybridLayout() protocol.HybridLayout {
	layout, _ := protocol.Description{Thresholds: s.Thresholds, Length: s.Length, Limit: s.Limit}.HybridLayout()
	return layout
}

func (s Sum) keyBits() int { return cmp.Or(s.KeyBits, UsualKeyBits) }

// keyScale returns the size of the key relative to 2048 bits.
func (s Sum) keyScale() float64 { return float64(s.keyBits()) / 2048 }
