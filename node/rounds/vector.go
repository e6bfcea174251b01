package rounds

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"consilium/internal/base/durable"
	"consilium/node"
	"consilium/node/study"
	"consilium/protocol"
	"consilium/sharing"
)

// Sum adds a vector to those of the other members of h's federation by secure aggregation with Shamir shares. All members call it
// with the same name, the same length of vector, and the same limit on the magnitude of a value. It returns the sum and the
// members whose vectors are in it: at least three, and fewer than all if some were offline. Sum waits for a quorum until ctx
// ends, and a hospital computes one sum at a time. Whatever the limit, a value beyond (2⁶⁰−1)/n among n members is refused, since the
// sum could overflow.
//
// A name stands for one sum. After a crash, a call with the same arguments resumes it or returns the stored result; another
// vector under that name is refused.
//
// Sum applies no disclosure rules, asks nobody for approval, and writes nothing into the hospital's record. The caller decides
// what may be summed. In particular, two sums of the same vectors over different sets of members reveal their difference.
func Sum(ctx context.Context, h *node.Hospital, name string, vector []int64, limit int64) (sum []int64, included []string, err error) {
	if len(vector) == 0 || limit < 1 {
		return nil, nil, fmt.Errorf("sum %s: it needs at least one value, and a limit of at least 1", name)
	}
	if i := slices.IndexFunc(vector, func(x int64) bool { return x > limit || x < -limit }); i >= 0 {
		return nil, nil, fmt.Errorf("sum %s: value %d is beyond the limit of ±%d", name, i, limit)
	}

	// The study contributes the name, the scheme and the deadlines. Its task is a placeholder that nothing reads.
	s, err := study.New(study.Study{Name: name, Task: "synthetic", Scheme: protocol.SchemeShamir})
	if err == nil {
		_, err = s.Settle(h.Roster.Thresholds())
	}
	if err != nil {
		return nil, nil, fmt.Errorf("sum %s: %w", name, err)
	}

	// One indicator for each member follows the values, so that the sum itself says who is in it.
	work := vectorSum{update: slices.Concat(vector, make([]int64, h.Parties())), limit: limit}
	work.update[len(vector)+int(h.Self)-1] = 1
	if err := work.bind(h.StudyDir(s.Hash()), h.Parties()); err != nil {
		return nil, nil, fmt.Errorf("sum %s: %w", name, err)
	}

	n, err := New(h, Config{Study: s, Work: work})
	if err != nil {
		return nil, nil, fmt.Errorf("sum %s: %w", name, err)
	}
	state, err := n.Run(ctx)
	if err != nil {
		return nil, nil, fmt.Errorf("sum %s: %w", name, err)
	}

	sum = make([]int64, len(work.update))
	if _, err := binary.Decode(state, binary.BigEndian, sum); err != nil {
		return nil, nil, fmt.Errorf("sum %s: the members' vectors differ in length: %w", name, err)
	}
	for i, indicator := range sum[len(vector):] {
		if indicator != 0 {
			included = append(included, h.Name(protocol.Party(i+1)))
		}
	}
	return sum[:len(vector):len(vector)], included, nil
}

// vectorSum is a Work of one round, whose final state is the sum.
type vectorSum struct {
	update protocol.Vector
	limit  int64
}

func (vectorSum) Start() ([]byte, error) { return nil, nil }

func (v vectorSum) Next(state []byte) (Step, bool, error) {
	return Step{Name: "sum", Length: len(v.update), Limit: v.limit}, len(state) == 0, nil
}

func (v vectorSum) Update([]byte) (protocol.Vector, error) { return slices.Clone(v.update), nil }

func (vectorSum) Apply(_ []byte, sum protocol.Vector) ([]byte, error) {
	return binary.Append(nil, binary.BigEndian, []int64(sum))
}

// bind ties the sum in dir to this input, or fails if it began with another one. Without that, a reused name would silently
// return the earlier result.
func (v vectorSum) bind(dir string, members int) error {
	input, err := binary.Append(nil, binary.BigEndian, append([]int64{v.limit}, v.update...))
	if err != nil {
		return err
	}
	digest := sha256.Sum256(input)
	file := filepath.Join(dir, "input")

	switch stored, err := durable.ReadFile(file); {
	case err != nil || bytes.Equal(stored, digest[:]):
		return err
	case stored != nil:
		return fmt.Errorf("this hospital has used the name for another vector or limit (%s): choose a new name", file)
	}

	// The scheme refuses such a value too, but only once the others have come and the name is used up.
	most := sharing.MaxInt / int64(members)
	if i := slices.IndexFunc(v.update, func(x int64) bool { return x > most || x < -most }); i >= 0 {
		return fmt.Errorf("value %d could overflow a sum over %d members: scale the values down to ±%d", i, members, most)
	}

	if err := os.MkdirAll(dir, 0o700); err != nil {
		return err
	}
	return durable.WriteFile(file, digest[:], 0o600)
}
