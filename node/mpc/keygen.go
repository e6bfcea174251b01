package mpc

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"consilium/node"
	"consilium/node/ceremony"
	"consilium/node/roster"
	"consilium/protocol"
	"consilium/protocol/interactive"
	"consilium/protocol/keygen"
	"consilium/protocol/scheme"
)

// keygenName is the name of every key generation. It omits the key's parameters, which the hospitals compare in the first message
// instead, so that a hospital with different ones is reported rather than waited for.
const keygenName = "keygen"

// KeyReport is the result of a key generation and its cost at this hospital.
type KeyReport struct {
	Result   keygen.Result
	Cost     Report // summed over all attempts
	Attempts int    // 1 plus the number of retries
}

// ForKeyHolders returns the mesh for [Mesh.MakeKey] in a federation of any size. It links the members that will hold the key, and
// is nil at any other.
func ForKeyHolders(h *node.Hospital) *Mesh {
	holders := scheme.Holders(h.Roster.Thresholds())
	if int(h.Self) > holders {
		return nil
	}
	// 1 is the version number of the ceremony's protocol, as in New.
	return newMesh(h, 1, holders)
}

// MakeKey runs the distributed generation of a threshold Paillier key among the hospitals of the mesh, and returns the roster of the
// next epoch, which contains the key and is signed by all of them. If a hospital restarts or stops, MakeKey passes the reason to the
// last callback and resumes the ceremony from its checkpoint. Any error is the ceremony's or the context's.
func (m *Mesh) MakeKey(ctx context.Context, c *ceremony.Ceremony, report func(keygen.Progress), onRetry func(error)) (*roster.Roster,
	*KeyReport, error) {
	r := &KeyReport{}
	for {
		r.Attempts++
		cost, err := m.Compute(ctx, keygenName, keygen.Program(c.Config(report), &r.Result))
		r.Cost.add(cost)
		if err == nil {
			next, err := c.Finish(&r.Result)
			return next, r, err
		}

		var restarted *RestartedError
		var ended *EndedError
		if ctx.Err() != nil || !errors.As(err, &restarted) && !errors.As(err, &ended) {
			return nil, r, m.withNames(err)
		}

		if restarted != nil {
			onRetry(restarted)
		} else {
			onRetry(ended)
		}
		if err := c.Reload(); err != nil {
			return nil, r, err
		}
	}
}

// ceremonyError wraps an error of the ceremony in a text that has hospitals' names instead of party numbers.
type ceremonyError struct {
	text  string
	cause error
}

func (e *ceremonyError) Error() string { return e.text }
func (e *ceremonyError) Unwrap() error { return e.cause }

// withNames rewrites the errors that blame a party so that they name the hospital. It returns other errors unchanged.
func (m *Mesh) withNames(err error) error {
	var cheat *keygen.CheatError
	var dispute *keygen.DisputeError
	var mismatch *keygen.MismatchError
	var different *interactive.DifferentError
	name := func(party int) string { return m.name(protocol.Party(party)) }

	text := ""
	switch {
	case errors.As(err, &cheat):
		text = fmt.Sprintf("%s deviated from the ceremony (%s): %s", name(cheat.Party), cheat.Step, cheat.Why)
	case errors.As(err, &dispute):
		text = fmt.Sprintf("%s says that %s sent it something wrong (%s): one of the two deviated from the ceremony",
			name(dispute.By), name(dispute.Accused), dispute.Step)
	case errors.As(err, &mismatch):
		var names []string
		for _, party := range mismatch.Parties {
			names = append(names, name(party))
		}
		text = fmt.Sprintf("started with different key parameters than this hospital: %s: compare --bits, the roster and the version of "+
			"hospital-node",
			strings.Join(names, ", "))
	case errors.As(err, &different):
		text = fmt.Sprintf("%s reports another version of a broadcast: either its sender equivocated, or %s is malicious",
			name(different.Party), name(different.Party))
	default:
		return err
	}
	return &ceremonyError{text, err}
}

func (r *Report) add(other Report) {
	r.Rounds += other.Rounds
	r.Messages += other.Messages
	r.BytesSent += other.BytesSent
	r.BytesReceived += other.BytesReceived
	r.Elapsed += other.Elapsed
	r.Computing += other.Computing
}
