package keygen

import (
	"errors"
	"fmt"
	"io"
	"math/big"

	"consilium/paillier"
)

// Config holds what a party contributes to a ceremony. Context, Bits, Threshold and Candidates are the same at all parties.
type Config struct {
	Context    []byte // names what the key is for: federation, epoch, members in their order
	Bits       int    // length of N, a multiple of 128
	MinBits    int    // the shortest accepted N; paillier.MinBits outside tests
	Threshold  int    // k: the number of parties that decrypt; more than half
	Candidates int    // in a batch; 0: DefaultCandidates
	Random     io.Reader

	// Resume is the last argument of Save, if the ceremony was interrupted.
	Resume Checkpoint
	// Save makes a checkpoint durable before the ceremony continues. Checkpoints contain secrets. nil keeps none.
	Save func(Checkpoint) error
	// Report receives the progress of the ceremony; nil: it is not reported.
	Report func(Progress)

	// Endorse signs the key and a digest of all broadcasts. Verify checks another party's signature. If they are nil, there is
	// nothing to sign.
	Endorse func(key *paillier.ThresholdKey, transcript []byte) ([]byte, error)
	Verify  func(party int, key *paillier.ThresholdKey, transcript, endorsement []byte) error
}

// DefaultCandidates is the number of candidates in a batch.
const DefaultCandidates = 128

const minCandidates = 16

// Progress says how far a ceremony is. Tries have no memory: the expected number of remaining candidates never decreases.
type Progress struct {
	Stage            Stage
	Batch            int
	Products         int
	Tested           int     // candidates multiplied, and tested, so far
	ExpectedProducts float64 // until one is found, on average
	ExpectedTested   float64
}

// Stage is a part of the ceremony.
type Stage string

// Stages, in their order.
const (
	StageMeet    Stage = "meet"    // wait for all parties
	StageSearch  Stage = "search"  // look for N
	StageShare   Stage = "share"   // N is found, and the key is shared
	StageTrial   Stage = "trial"   // decrypt a test value
	StageEndorse Stage = "endorse" // sign
	StageDone    Stage = "done"
)

// Checkpoint is what a party saves to resume after a restart. It is as secret as a key share.
type Checkpoint struct {
	Products int
	Tested   int    // candidates so far
	Found    *Found `json:",omitempty"`
	Made     *Made  `json:",omitempty"`
}

// Found is a candidate that passed all tests. It leaves the checkpoint before its sharing begins. A ceremony that is interrupted
// after that looks for another candidate.
type Found struct {
	Session []byte
	Batch   int
	N       []byte
	Seeds   [][]byte   // this party's own
	Hashes  [][][]byte // of all parties' seeds: [0] is party 1's
}

// Made is a key that decrypts, and that perhaps not all parties have signed.
type Made struct {
	Key        []byte
	Share      []byte `json:",omitempty"` // empty: its owner keeps it elsewhere
	Transcript []byte
}

// Result holds what a party has at the end.
type Result struct {
	Key          *paillier.ThresholdKey
	Share        *paillier.KeyShare // nil after a resumption without it
	Transcript   []byte             // digest of all broadcasts
	Endorsements [][]byte           // by party, 0 unused
	Products     int
	Tested       int
}

func (c *Config) validate() error {
	switch {
	case c.Random == nil:
		return errors.New("make a key: no source of randomness")
	case c.Bits < c.MinBits:
		return errors.New("make a key: N would be shorter than the least that is taken")
	case (c.Endorse == nil) != (c.Verify == nil):
		return errors.New("make a key: endorsements are made and verified, or neither")
	}
	if c.Candidates == 0 {
		c.Candidates = DefaultCandidates
	}
	if c.Candidates < minCandidates {
		return fmt.Errorf("make a key: %d candidates at once are too few to tell a liar from chance; %d are the least", c.Candidates,
			minCandidates)
	}
	return nil
}

// check refuses a candidate that cannot have been found with this layout, as in a damaged file.
func (f *Found) check(l *layout) error {
	if f == nil {
		return nil
	}
	seeds := 1 + 2*len(l.groups)
	lists := append([][][]byte{f.Seeds}, f.Hashes...)
	right := f.Batch >= 0 && f.modulus().BitLen() == l.bits && len(f.Hashes) == l.parties
	for _, list := range lists {
		right = right && len(list) == seeds
		for _, entry := range list {
			right = right && len(entry) == seedSize
		}
	}
	if !right {
		return errors.New("the checkpoint is damaged: delete it to restart")
	}
	return nil
}

// modulus returns N of a found candidate.
func (f *Found) modulus() *big.Int { return new(big.Int).SetBytes(f.N) }
