package keygen

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"math/big"

	"consilium/paillier"
)

// Config holds one party's parameters for a ceremony. Context, Bits, Threshold and Candidates must be the same at all parties.
type Config struct {
	Context    []byte // identifies the key's purpose: federation, epoch and the ordered members
	Bits       int    // length of N, a multiple of 128
	MinBits    int    // the shortest accepted N; paillier.MinBits outside tests
	Threshold  int    // k: the number of parties needed to decrypt; should exceed n/2, which is not checked here
	Candidates int    // per batch; 0 selects DefaultCandidates
	Random     io.Reader

	// Resume is the last checkpoint passed to Save, if the ceremony was interrupted.
	Resume Checkpoint
	// Save must make a checkpoint durable before it returns. Checkpoints contain secrets. It may be nil.
	Save func(Checkpoint) error
	// Report receives the progress of the ceremony. It may be nil.
	Report func(Progress)

	// Endorse signs the key and the transcript, a digest of all broadcasts. Verify checks another party's signature. If both are
	// nil, nothing is signed.
	Endorse func(key *paillier.ThresholdKey, transcript []byte) ([]byte, error)
	Verify  func(party int, key *paillier.ThresholdKey, transcript, endorsement []byte) error
}

// DefaultCandidates is the number of candidates in a batch.
const DefaultCandidates = 128

const minCandidates = 16

// Progress reports the state of a ceremony. The search is memoryless, so the expected number of remaining candidates never
// decreases.
type Progress struct {
	Stage            Stage
	Batch            int
	Products         int     // candidates multiplied so far
	Tested           int     // candidates tested for biprimality so far
	ExpectedProducts float64 // expected totals until a biprime is found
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
	Products int    // candidates multiplied so far
	Tested   int    // candidates tested so far
	Found    *Found `json:",omitempty"`
	Made     *Made  `json:",omitempty"`
}

// Found is a candidate that has passed all tests. It is removed from the checkpoint before its key is shared, so a ceremony that is
// interrupted during the sharing searches for a new one.
type Found struct {
	Session []byte
	Batch   int
	N       []byte
	Seeds   [][]byte   // this party's own
	Hashes  [][][]byte // of all parties' seeds; index 0 is party 1
}

// Made is a key that has passed the trial decryption, but that not all parties may have signed yet.
type Made struct {
	Key        []byte
	Share      []byte `json:",omitempty"` // empty if its owner stores it elsewhere
	Transcript []byte
}

// Result is a party's output.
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
		return errors.New("make a key: N would be shorter than the accepted minimum")
	case (c.Endorse == nil) != (c.Verify == nil):
		return errors.New("make a key: set both the function that signs endorsements and the one that verifies them, or neither")
	}

	c.Candidates = cmp.Or(c.Candidates, DefaultCandidates)
	if c.Candidates < minCandidates {
		return fmt.Errorf("make a key: a batch of %d candidates is too small to distinguish cheating from chance; at least "+
			"%d are needed", c.Candidates,
			minCandidates)
	}
	return nil
}

// check rejects a candidate that does not match the layout, as in a damaged checkpoint.
func (f *Found) check(l *layout) error {
	if f == nil {
		return nil
	}

	// A candidate has a seed of its own, and for each group of the sieve one for p and one for q (see seedIndexes).
	seeds := 1 + 2*len(l.groups)
	lists := append([][][]byte{f.Seeds}, f.Hashes...)
	valid := f.Batch >= 0 && f.modulus().BitLen() == l.bits && len(f.Hashes) == l.parties
	for _, list := range lists {
		valid = valid && len(list) == seeds
		for _, entry := range list {
			valid = valid && len(entry) == seedSize
		}
	}

	if !valid {
		return errors.New("the checkpoint is damaged: delete it to restart")
	}
	return nil
}

// modulus returns N of a found candidate.
func (f *Found) modulus() *big.Int { return new(big.Int).SetBytes(f.N) }
