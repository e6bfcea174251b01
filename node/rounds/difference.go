package rounds

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/libp2p/go-libp2p/core/network"

	"consilium/node/frame"
	"consilium/node/store"
	"consilium/node/study"
	"consilium/protocol"
)

// studyProtocol gives a member the text of the study, so that it can say what differs.
const (
	studyProtocol = "/consilium/study/1"
	studyTimeout  = 10 * time.Second
)

// noteDifference records that a hospital describes the round otherwise. It follows a quorum that has come to this round from
// another model, once: this hospital alone had ended the round before, and then all have upgraded and recomputed it.
func (n *Node) noteDifference(ctx context.Context, r *protocol.Refusal) error {
	theirs := *r.Described
	if n.past(theirs) || theirs.Round != n.round { // it is of a round that has ended meanwhile
		return nil
	}
	err := n.differs(r.From, theirs.Hash(), r.Why)
	if n.replacing { // the quorum's model is on its way
		return nil
	}
	if quorum := (*DiffersError)(nil); errors.As(err, &quorum) && n.replaced != theirs.Round+1 {
		mine, describeErr := n.describe()
		if describeErr == nil && mine.State != theirs.State && theirs.Study == mine.Study {
			n.replaced, n.replacing = theirs.Round+1, true
			return n.follow(ctx, theirs)
		}
	}
	return err
}

// differs counts the hospitals that compute something else. It returns an error when a quorum agrees on that: then this
// hospital is wrong.
func (n *Node) differs(from protocol.Party, with protocol.Hash, why string) error {
	n.hospital.Refused(from, why)
	n.hospital.Trouble(from, why)
	n.differing[from] = with
	same := 0
	for _, hash := range n.differing {
		if hash == with {
			same++
		}
	}
	if same < n.hospital.Roster.Thresholds().Quorum() {
		return nil
	}
	return &DiffersError{Hospitals: same, What: why}
}

// strangers explains how other studies differ from this one.
type strangers struct {
	sync.Mutex
	differ map[protocol.Hash]string // by study
}

// reportOtherStudy tells the driver of a hospital in another study, and how that differs. Nothing differs between proposed
// studies, whose members take part in several: only files that were given by hand should have been the same.
func (n *Node) reportOtherStudy(ctx context.Context, party protocol.Party, theirs protocol.Hash) {
	if n.cfg.TakesPart != nil || n.tookPartIn(theirs) {
		return
	}
	hand(ctx, n.comparisons, comparison{party: party, study: theirs, differs: n.explain(ctx, party, theirs)})
}

// explain says how another study differs. It fetches the text of each study once, and tries again with the next hospital where
// one does not give it.
func (n *Node) explain(ctx context.Context, from protocol.Party, theirs protocol.Hash) string {
	n.strangers.Lock()
	defer n.strangers.Unlock()
	if why := n.strangers.differ[theirs]; why != "" {
		return why
	}
	const why = "it has another study"
	text, err := n.fetchStudy(ctx, from)
	if err != nil {
		n.hospital.Logger.Debug("fetch another study", "hospital", n.hospital.Name(from), "error", err)
		return why
	}
	n.strangers.differ[theirs] = why + ": " + n.cfg.Study.Differences(text)
	return n.strangers.differ[theirs]
}

// tookPartIn reports whether this home has computed in a study. Others may still serve it.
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
	return frame.Read(s, study.MaxFile)
}

// serveStudy sends the text of this node's study.
func (n *Node) serveStudy(s network.Stream) {
	defer s.Close()
	_ = s.SetDeadline(time.Now().Add(studyTimeout))
	if err := n.writeFrame(s, n.cfg.Study.Text()); err != nil {
		_ = s.Reset()
	}
}

// past reports whether a description is of another study, and of a round that is over here. Otherwise a member that keeps such
// messages could stop every later study with them. A hospital that still serves an earlier study sends them in good faith.
func (n *Node) past(d protocol.Description) bool {
	if d.Study == n.cfg.Study.Hash() {
		return false
	}
	round, _, found, err := store.ReadState(n.hospital.StudyDir(d.Study))
	return err == nil && found && round > d.Round
}

// DiffersError says that a quorum describes the round otherwise than this hospital.
type DiffersError struct {
	Hospitals int
	What      string
}

func (e *DiffersError) Error() string {
	return fmt.Sprintf("%d hospitals agree with each other and not with this one: %s; compare study.toml and roster.toml with theirs",
		e.Hospitals, e.What)
}
