package proposal

import (
	"bytes"
	"cmp"
	"crypto/ed25519"
	"crypto/sha256"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"consilium/internal/base/panics"
	"consilium/node/identity"
	"consilium/node/study"
	"consilium/protocol"
)

// Book holds the signed notices of a federation. Hospitals with the same notices derive the same state, in whatever order they
// arrived.
type Book struct {
	t       protocol.Thresholds
	roster  protocol.Hash
	keys    []ed25519.PublicKey
	studies map[protocol.Hash]*Study
	digest  protocol.Hash // of all notices; zero: compute it again
}

// Study is a proposal, with the statements of hospitals about it.
type Study struct {
	ID        protocol.Hash
	By        protocol.Party
	Proposal  *Proposal
	Spec      *study.Study // parsed and settled for this federation; it never changes
	Name      string
	Purpose   string
	Documents []Document
	Hash      protocol.Hash // of Spec, which the messages of rounds sign
	Needs     int           // hospitals that have to approve
	Whole     bool          // it cannot do without any hospital
	Wait      time.Duration // how long to wait for hospitals that have approved and are not connected

	t      protocol.Thresholds
	notice *Notice
	said   []*Notice // by party − 1; nil: it has made no statement
}

// NewBook makes an empty book for the federation of a roster. keys are those of its members.
func NewBook(t protocol.Thresholds, roster protocol.Hash, keys []ed25519.PublicKey) *Book {
	return &Book{
		t:       t,
		roster:  roster,
		keys:    keys,
		studies: map[protocol.Hash]*Study{},
	}
}

// Sign signs a notice for the federation. sign uses a hospital's key: see identity.Identity.Sign.
func (b *Book) Sign(n Notice, sign func(domain string, message []byte) []byte) *Notice {
	n.Signature = sign(domain, n.signed(b.roster))
	return &n
}

// Add adds notices, in any order. It returns the new ones, and an error for each that no honest hospital makes. It drops
// statements about an unknown study: they come again together with that study.
func (b *Book) Add(notices ...*Notice) (news []*Notice, errs []error) {
	// Two passes, proposals first, so that a statement finds its study wherever it stands in the list.
	for _, proposals := range []bool{true, false} {
		for _, n := range notices {
			if (n.Proposal != nil) != proposals {
				continue
			}
			isNew, err := b.add(n)
			if err != nil {
				errs = append(errs, err)
			}
			if isNew {
				news = append(news, n)
			}
		}
	}

	if len(news) > 0 {
		b.digest = protocol.Hash{}
		b.forgetReplaced()
	}
	return news, errs
}

// Restore is Add for the notices that this hospital has stored. It keeps a study that an earlier release accepted even if this one
// would refuse its questions.
func (b *Book) Restore(notices ...*Notice) (news []*Notice, errs []error) {
	for _, n := range notices {
		if n.Proposal != nil {
			n.Proposal.stored = true
		}
	}
	return b.Add(notices...)
}

func (b *Book) add(n *Notice) (isNew bool, err error) {
	if n.Statement != nil && b.studies[n.Statement.Study] == nil {
		return false, nil
	}
	if err := n.check(); err != nil {
		return false, err
	}
	if int(n.By) > len(b.keys) {
		return false, fmt.Errorf("the notice is from hospital %d, which is not in the roster", n.By)
	}

	id := b.studyID(n)
	if n.Proposal != nil && b.studies[id] != nil {
		return false, nil
	}
	if !identity.Verify(b.keys[n.By-1], domain, n.signed(b.roster), n.Signature) {
		return false, fmt.Errorf("the notice is not signed by hospital %d", n.By)
	}
	if n.Proposal != nil {
		return true, b.propose(id, n)
	}

	// The book keeps one statement of each hospital about a study: that of the highest rank.
	said := b.studies[n.Statement.Study].said
	named := n.withHash()
	if old := said[n.By-1]; old != nil && !replaces(named, old) {
		return false, nil
	}
	// The flag is set on the caller's notice, which Add returns among the new ones. The book keeps a copy with its hash.
	n.first = said[n.By-1] == nil
	said[n.By-1] = named
	return true, nil
}

// replaces reports whether a hospital's statement n supersedes its statement old: it does if its rank is higher. A hospital that
// signs two of one rank has equivocated, and the lower hash wins, so that all hospitals keep the same one.
func replaces(n, old *Notice) bool {
	was := old.Statement.rank()
	is := n.Statement.rank()
	if was != is {
		return is > was
	}
	return bytes.Compare(n.hash[:], old.hash[:]) < 0
}

// propose parses a proposal, chooses its scheme for this federation (Settle), and adds the study. The text comes from a peer, so a
// panic becomes an error.
func (b *Book) propose(id protocol.Hash, n *Notice) error {
	s, err := n.Proposal.Parse(id)
	if err != nil {
		return fmt.Errorf("the proposed study cannot be run: %w", err)
	}
	if err := panics.Catch(func() error { _, err := s.Settle(b.t); return err }); err != nil {
		return fmt.Errorf("this federation cannot run the proposed study: %w", err)
	}
	wait, err := s.WaitFor()
	if err != nil {
		return err
	}
	documents, err := n.Proposal.Documents()
	if err != nil {
		return err
	}

	b.studies[id] = &Study{
		ID:        id,
		By:        n.By,
		Proposal:  n.Proposal,
		Spec:      s,
		Name:      s.Name,
		Purpose:   s.Purpose,
		Documents: documents,
		Hash:      s.Hash(),
		Needs:     s.Approvals(b.t),
		Whole:     s.Asks() && !s.Samples() || s.Kind().OnShares(),
		Wait:      wait,
		t:         s.RoundThresholds(b.t),
		notice:    n.withHash(),
		said:      make([]*Notice, b.t.Parties),
	}
	return nil
}

// forgetReplaced drops proposals that their hospital has replaced, unless a person elsewhere has answered them. Each hospital has
// Places slots for proposals, and a higher Number in a slot replaces a lower one. Without that bound one member could fill the
// others' disks.
func (b *Book) forgetReplaced() {
	type place struct {
		by    protocol.Party
		place int
	}
	latest := map[place]uint64{}
	for _, s := range b.studies {
		at := place{s.By, s.Proposal.Place}
		latest[at] = max(latest[at], s.Proposal.Number)
	}
	maps.DeleteFunc(b.studies, func(_ protocol.Hash, s *Study) bool {
		return s.Proposal.Number < latest[place{s.By, s.Proposal.Place}] && !s.answered()
	})
}

// answered reports whether a person has ever answered at another hospital than the proposing one. Later statements of that
// hospital do not change it. Otherwise one hospital would forget a study that others keep, and their books would differ for ever.
func (s *Study) answered() bool {
	return slices.ContainsFunc(s.said,
		func(n *Notice) bool { return n != nil && n.By != s.By && (!n.Statement.Follows || n.Statement.After) })
}

// studyID returns the ID of the study that a notice proposes.
func (b *Book) studyID(n *Notice) protocol.Hash { return sha256.Sum256(n.signed(b.roster)) }

// Proposed returns the study that a notice proposes, or nil if the book does not have it.
func (b *Book) Proposed(n *Notice) *Study { return b.studies[b.studyID(n)] }

// Holds reports whether the book has the study of a notice. Notices of other studies are dropped at once.
func (b *Book) Holds(n *Notice) bool {
	if n.Statement != nil {
		return b.studies[n.Statement.Study] != nil
	}
	return b.Proposed(n) != nil
}

// Replaces reports whether a proposal replaces one that is still open.
func (b *Book) Replaces(n *Notice) bool {
	for _, s := range b.studies {
		if s.By == n.By && s.Proposal.Place == n.Proposal.Place && s.Proposal.Number < n.Proposal.Number && !s.State().Closed() {
			return true
		}
	}
	return false
}

// Study returns the study with an ID, or nil.
func (b *Book) Study(id protocol.Hash) *Study { return b.studies[id] }

// Studies lists all studies, the oldest first, in the same order at all hospitals.
func (b *Book) Studies() []*Study {
	return slices.SortedFunc(maps.Values(b.studies), compare)
}

func compare(a, b *Study) int {
	return cmp.Or(a.Proposal.Time.Compare(b.Proposal.Time), bytes.Compare(a.ID[:], b.ID[:]))
}

// FreePlace returns a slot outside kept in which a hospital has no open study, and the Number that its next proposal there must have.
func (b *Book) FreePlace(by protocol.Party, kept []int) (place int, number uint64, err error) {
	var latest [Places + 1]uint64
	var taken [Places + 1]bool
	for _, s := range b.studies {
		if s.By == by {
			latest[s.Proposal.Place] = max(latest[s.Proposal.Place], s.Proposal.Number)
			taken[s.Proposal.Place] = taken[s.Proposal.Place] || !s.State().Closed()
		}
	}
	for place := 1; place <= Places; place++ {
		if !taken[place] && !slices.Contains(kept, place) {
			return place, latest[place] + 1, nil
		}
	}
	return 0, 0, fmt.Errorf("this hospital already has %d open studies: stop one of them first", Places)
}

// Notices returns all notices, each study before the statements about it.
func (b *Book) Notices() (all []*Notice) {
	for _, s := range b.Studies() {
		all = append(all, s.notice)
		for _, n := range s.said {
			if n != nil {
				all = append(all, n)
			}
		}
	}
	return all
}

// idSize is how many bytes of a notice's hash are sent when two hospitals compare their books.
const idSize = 16

// IDs returns 16 bytes of each notice's hash, in the order of Notices.
func (b *Book) IDs() (ids []byte) {
	for _, n := range b.Notices() {
		ids = append(ids, n.hash[:idSize]...)
	}
	return ids
}

// Digest returns the same hash at two hospitals with the same notices.
func (b *Book) Digest() protocol.Hash {
	if (b.digest == protocol.Hash{}) {
		b.digest = sha256.Sum256(b.IDs())
	}
	return b.digest
}

// Lacked returns the notices that another hospital lacks, given its IDs.
func (b *Book) Lacked(ids []byte) ([]*Notice, error) {
	if len(ids)%idSize != 0 {
		return nil, errors.New("the list of notices ends in the middle of an ID")
	}
	held := map[string]bool{}
	for part := range slices.Chunk(ids, idSize) {
		held[string(part)] = true
	}
	return slices.DeleteFunc(b.Notices(), func(n *Notice) bool { return held[string(n.hash[:idSize])] }), nil
}
