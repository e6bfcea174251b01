package driver

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/libp2p/go-libp2p/core/network"

	"consilium/node/frame"
	"consilium/node/store"
	"consilium/node/streams"
	"consilium/protocol"
)

// studyProtocol serves the text of the running study, so that a member with a different one can report the differences.
const (
	studyProtocol = "/consilium/study/1"
	studyTimeout  = 10 * time.Second
	maxStudyText  = 1 << 20 // bytes
)

// handleDifference handles a hospital whose description of the current round differs from this one's. If a quorum agrees on a
// description that differs in its state, the node fetches that state, once for each round. That happens when this hospital alone
// had finished the previous round, and the others then upgraded and recomputed it.
func (n *Node) handleDifference(ctx context.Context, r *protocol.Refusal) error {
	theirs := *r.Described
	if n.isStale(theirs) || theirs.Round != n.round { // that round has ended meanwhile
		return nil
	}

	err := n.countDifference(r.From, theirs.Hash(), r.Why)
	if n.replacing { // the quorum's state is being fetched
		return nil
	}
	// replaced is one more than the last round in which the state was replaced, so that this happens once in a round.
	if differs := (*DiffersError)(nil); errors.As(err, &differs) && n.replaced != theirs.Round+1 {
		mine, describeErr := n.describe()
		if describeErr == nil && mine.State != theirs.State && theirs.Study == mine.Study {
			n.replaced = theirs.Round + 1
			n.replacing = true
			return n.follow(ctx, theirs, true)
		}
	}
	return err
}

// countDifference records the hash of what a hospital computes instead. Once a quorum agrees on the same hash, this hospital is the
// one in the wrong, and the result is a *DiffersError.
func (n *Node) countDifference(from protocol.Party, theirs protocol.Hash, why string) error {
	n.hospital.Refused(from, why)
	n.hospital.Trouble(from, why)

	n.differing[from] = theirs
	same := 0
	for _, hash := range n.differing {
		if hash == theirs {
			same++
		}
	}
	if same < n.thresholds().Quorum() {
		return nil
	}
	return &DiffersError{Hospitals: same, What: why}
}

// otherStudies caches how other hospitals' studies differ from this one.
type otherStudies struct {
	sync.Mutex
	differences map[protocol.Hash]string // by study
}

// reportOtherStudy informs the driver that a hospital runs a different study. That is a fault only for studies started by hand,
// whose files should have been identical; hospitals move through proposed studies at their own pace.
func (n *Node) reportOtherStudy(ctx context.Context, party protocol.Party, theirs protocol.Hash) {
	if n.cfg.TakesPart != nil || n.tookPartIn(theirs) {
		return
	}
	sendOrDone(ctx, n.exchangeReports, exchangeReport{party: party, study: theirs, differs: n.explainOtherStudy(ctx, party, theirs)})
}

// explainOtherStudy describes how another study differs from this one. It fetches each study's text once, and does not cache a
// failure.
func (n *Node) explainOtherStudy(ctx context.Context, from protocol.Party, theirs protocol.Hash) string {
	n.otherStudies.Lock()
	defer n.otherStudies.Unlock()
	if why := n.otherStudies.differences[theirs]; why != "" {
		return why
	}

	const why = "it has another study"
	text, err := n.fetchStudy(ctx, from)
	if err != nil {
		n.hospital.Logger.Debug("fetch another study", "hospital", n.hospital.Name(from), "error", err)
		return why
	}
	n.otherStudies.differences[theirs] = why + ": " + n.study.Differences(text)
	return n.otherStudies.differences[theirs]
}

// tookPartIn reports whether this home has state of a study, which others may still be serving.
func (n *Node) tookPartIn(study protocol.Hash) bool {
	_, _, found, err := store.ReadState(n.hospital.StudyDir(study))
	return err == nil && found
}

func (n *Node) fetchStudy(ctx context.Context, from protocol.Party) ([]byte, error) {
	ctx, cancel := context.WithTimeout(ctx, studyTimeout)
	defer cancel()

	s, err := n.hospital.NewStream(ctx, from, studyProtocol)
	if err != nil {
		return nil, err
	}
	defer s.Close()
	_ = s.SetDeadline(time.Now().Add(studyTimeout))
	return frame.Read(s, maxStudyText)
}

// serveStudy sends the text of this node's study.
func (n *Node) serveStudy(s network.Stream, _ streams.Caller) {
	defer s.Close()
	_ = s.SetDeadline(time.Now().Add(studyTimeout))
	if err := n.hospital.Traffic.WriteFrame(s, n.study.Text); err != nil {
		_ = s.Reset()
	}
}

// isStale reports whether a description belongs to another study, in a round that this home has finished or was left in. Such messages
// are ignored: a member could otherwise replay them to stop every later study, and an honest one sends them while it serves an earlier
// study.
func (n *Node) isStale(d protocol.Description) bool {
	if d.Study == n.study.Hash {
		return false
	}
	round, _, found, err := store.ReadState(n.hospital.StudyDir(d.Study))
	return err == nil && found && round >= d.Round
}

// DiffersError reports that a quorum agrees on a description of the round that differs from this hospital's.
type DiffersError struct {
	Hospitals int
	What      string
}

func (e *DiffersError) Error() string {
	return fmt.Sprintf("%d hospitals agree with each other and not with this one: %s; compare study.toml and roster.toml with theirs",
		e.Hospitals, e.What)
}
