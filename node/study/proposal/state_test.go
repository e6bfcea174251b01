package proposal

import (
	"fmt"
	"slices"
	"testing"

	"consilium/protocol"
)

// studyAfter returns a study about which hospitals have made statements, in this order.
func studyAfter(t *testing.T, limits protocol.Thresholds, by []protocol.Party, statements []Statement) *Study {
	w := newWorld(t, 1, limits)
	first := w.hospitals[0]
	w.propose(first)
	s := first.book.Studies()[0]
	for i, statement := range statements {
		statement.Study = s.ID
		signed := first.book.Sign(Notice{By: by[i], Statement: &statement}, w.hospitals[by[i]-1].id.Sign)
		if _, errs := first.book.Add(signed); len(errs) > 0 {
			t.Fatal(errs)
		}
	}
	return s
}

func TestRejectionStaysOne(t *testing.T) {
	ended := Statement{Stage: Ended, Result: protocol.Hash{1}}
	followed := Statement{Stage: No, Follows: true, Begun: true, After: true}
	for _, c := range []struct {
		statements []Statement
		mayRead    bool
	}{
		{[]Statement{{Stage: No}, ended}, false},
		{[]Statement{{Stage: No}, followed}, false},
		{[]Statement{{Stage: No, Begun: true}, ended}, false},
		{[]Statement{followed, ended}, true},
	} {
		for range 2 { // in either order
			s := studyAfter(t, protocol.Thresholds{Parties: 4}, []protocol.Party{4, 4}, c.statements)
			if s.MayRead(4) != c.mayRead || s.Approved().Has(4) != c.mayRead {
				t.Errorf("after %+v the book has %+v", c.statements, s.Said(4))
			}
			slices.Reverse(c.statements)
		}
	}
}

// A Byzantine proposer can hand each hospital another salt. It must neither keep the study open that way, nor end it early.
func TestStudyEndsWithDifferentSalts(t *testing.T) {
	for _, c := range []struct {
		hashes []byte
		ended  bool
	}{{[]byte{1}, false}, {[]byte{1, 1}, true}, {[]byte{1, 2}, false}, {[]byte{1, 2, 3}, true}} {
		var statements []Statement
		for _, hash := range c.hashes {
			statements = append(statements, Statement{Stage: Ended, Result: protocol.Hash{hash}})
		}
		s := studyAfter(t, protocol.Thresholds{Parties: 6, Liars: 1}, []protocol.Party{1, 2, 3}, statements)
		if _, ended := s.End(); ended != c.ended {
			t.Errorf("with the hashes %v it has ended: %v", c.hashes, ended)
		}
	}
}

func TestOnlyAHospitalsOwnDecisionNamesIt(t *testing.T) {
	sight := Sight{Name: func(p protocol.Party) string { return fmt.Sprint("h", int(p)) }}
	limits := protocol.Thresholds{Parties: 4}
	timeout := studyAfter(t, limits, nil, nil).timeoutReason()
	follower := Statement{Stage: No, Follows: true, Reason: "rejected by h4"}

	for _, c := range []struct {
		by         []protocol.Party
		statements []Statement
		want       string
	}{
		{[]protocol.Party{2}, []Statement{follower}, "too few hospitals take part"},
		{[]protocol.Party{2}, []Statement{{Stage: No, Follows: true, Begun: true}}, "too few hospitals take part"},
		{[]protocol.Party{2}, []Statement{{Stage: No, Follows: true, Reason: timeout}}, timeout},
		{[]protocol.Party{2, 3}, []Statement{follower, {Stage: No}}, "rejected by h3"},
		{[]protocol.Party{2, 3}, []Statement{follower, {Stage: No, Begun: true}}, "h3 withdrew"},
		{[]protocol.Party{2, 1}, []Statement{follower, {Stage: No}}, "stopped by h1, which proposed it"},
	} {
		s := studyAfter(t, limits, c.by, c.statements)
		s.Whole = true
		if got := s.reasonToEnd(nil, sight); got != c.want {
			t.Errorf("after %+v: got %q, want %q", c.statements, got, c.want)
		}
	}
}
