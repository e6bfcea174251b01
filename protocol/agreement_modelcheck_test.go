package protocol

import (
	"fmt"
	"testing"

	"consilium/internal/test/require"
)

// modelState is a state in a model of the agreement on two sets, A and B, over a few views. f liars vote for both sets at once.
// An adversary decides when each message arrives, and where. Honest hospitals with the same lock behave alike, so a state only
// counts them. The code itself says what one of them does (ruleTable). The model only chooses which messages each hospital has.
type modelState struct {
	locked [1 + 2*modelViews]uint8 // honest hospitals by lock: none, A or B at a view
	polka  [modelViews][2]bool     // a quorum of prevotes can be proved
	decide [2]bool                 // a quorum of precommits can be proved
}

const modelViews = 3

type model struct {
	t     Thresholds
	rules ruleTable
	seen  map[modelState]bool
	split bool
}

// ruleTable says what an honest hospital does in a view, according to the code.
type ruleTable struct {
	// prevotes[view][lock][value][lean]: lean 0 is a new proposal, and 1+w is one with a quorum of prevotes in view w.
	prevotes  [modelViews][1 + 2*modelViews][2][modelViews]bool
	precommit func(prevotes int) bool // with that many prevotes for a proposal
	decides   func(precommits int) bool
}

func (m *model) explore(s modelState, view int) {
	if m.split || view == modelViews || m.seen[s] {
		return
	}
	honest := m.t.Parties - m.t.Liars
	var only [2]int
	both := 0
	for lock, count := range s.locked {
		may := [2]bool{m.mayPrevote(s, view, lock, 0), m.mayPrevote(s, view, lock, 1)}
		switch {
		case may[0] && may[1]:
			both += int(count)
		case may[0]:
			only[0] += int(count)
		case may[1]:
			only[1] += int(count)
		}
	}
	m.seen[s] = true
	m.explore(s, view+1) // this view has no result
	for a := range honest + 1 {
		for b := range honest + 1 - a {
			if max(0, a-only[0])+max(0, b-only[1]) > both || a > only[0]+both || b > only[1]+both {
				continue
			}
			polka := [2]bool{m.rules.precommit(a + m.t.Liars), m.rules.precommit(b + m.t.Liars)}
			if polka == ([2]bool{}) {
				continue
			}
			next := s
			next.polka[view] = polka
			m.explore(next, view+1) // prevotes that hospitals learn of later
			m.precommits(next, view, 0, [2]int{})
		}
	}
}

func (m *model) mayPrevote(s modelState, view, lock, value int) bool {
	if m.rules.prevotes[view][lock][value][0] {
		return true
	}
	for w := range view {
		if s.polka[w][value] && m.rules.prevotes[view][lock][value][1+w] {
			return true
		}
	}
	return false
}

// precommits chooses how many hospitals of every kind precommit A and B in a view.
func (m *model) precommits(s modelState, view, lock int, cast [2]int) {
	if lock == 1+2*view { // all possible kinds
		for value := range 2 {
			s.decide[value] = s.decide[value] || m.rules.decides(cast[value]+m.t.Liars)
		}
		m.split = m.split || s.decide[0] && s.decide[1]
		m.explore(s, view+1)
		return
	}
	for a := range s.locked[lock] + 1 {
		for b := range s.locked[lock] - a + 1 {
			if a > 0 && !s.polka[view][0] || b > 0 && !s.polka[view][1] {
				continue
			}
			next := s
			next.locked[lock] -= a + b
			next.locked[1+2*view] += a
			next.locked[2+2*view] += b
			m.precommits(next, view, lock+1, [2]int{cast[0] + int(a), cast[1] + int(b)})
		}
	}
}

// modelBallot returns the agreement of one hospital, which is in a view and holds a lock.
func modelBallot(t *testing.T, th Thresholds, view, lock int) (*byzantineAgreement, [2]*proposalState) {
	t.Helper()
	d := testDescription(th.Parties)
	d.Thresholds = th
	d.Scheme = "model"
	r, err := NewRound(Config{
		Self:        1,
		Description: d,
		Signer:      nullSigner{},
		Sealer:      testSealer{},
		Random:      &counter{},
	}, modelScheme{})
	require.NoError(t, err)
	b := r.agreement
	var values [2]*proposalState
	for i := range values {
		c := choice{Holders: NewSet(1), Included: []partyHash{{Party(i + 1), Hash{1}}}}
		values[i] = &proposalState{payload: proposalPayload{Choice: c}, id: c.id(r.hash), checked: true, ok: true}
	}
	if lock > 0 {
		slot := Slot{Phase: Agree, View: uint32(lock-1) / 2, Step: stepPrecommit}
		require.NoError(t, r.broadcast(slot, votePayload{values[(lock-1)%2].id}.encode()))
	}
	b.started = true
	b.enterView(uint32(view))
	return b, values
}

func cast(b *byzantineAgreement, view int, step uint8, id Hash, votes int) {
	for p := range votes {
		b.viewAt(uint32(view)).add(step, Party(b.r.t.Parties-p), id)
	}
}

func rulesOfTheCode(t *testing.T, th Thresholds) ruleTable {
	var rules ruleTable
	for view := range modelViews {
		for lock := range 1 + 2*view {
			for value := range 2 {
				for lean := range 1 + view {
					b, values := modelBallot(t, th, view, lock)
					p := values[value]
					p.payload.ValidView = uint32(lean)
					if lean > 0 {
						cast(b, lean-1, stepPrevote, p.id, th.Quorum())
					}
					b.viewAt(uint32(view)).proposals = []*proposalState{p}
					require.NoError(t, b.prevote(b.viewAt(uint32(view))))
					mine := b.viewAt(uint32(view)).votesOf(stepPrevote, 1)
					rules.prevotes[view][lock][value][lean] = len(mine) > 0 && mine[0] == p.id
				}
			}
		}
	}
	rules.precommit = func(prevotes int) bool {
		b, values := modelBallot(t, th, 0, 0)
		b.viewAt(0).proposals = values[:1]
		cast(b, 0, stepPrevote, values[0].id, min(prevotes, th.Parties))
		if len(b.viewAt(0).votesOf(stepPrevote, 1)) == 0 {
			b.viewAt(0).add(stepPrevote, 1, Hash{})
		}
		require.NoError(t, b.precommit(b.viewAt(0)))
		mine := b.viewAt(0).votesOf(stepPrecommit, 1)
		return len(mine) > 0 && mine[0] == values[0].id
	}
	rules.decides = func(precommits int) bool {
		b, values := modelBallot(t, th, 0, 0)
		b.viewAt(0).proposals = values[:1]
		cast(b, 0, stepPrecommit, values[0].id, min(precommits, th.Parties))
		return b.decide()
	}
	return rules.cached(th.Parties)
}

// cached runs the code once for every number of votes.
func (r ruleTable) cached(n int) ruleTable {
	precommit := make([]bool, 2*n)
	decides := make([]bool, 2*n)
	for votes := range precommit {
		precommit[votes] = r.precommit(votes)
		decides[votes] = r.decides(votes)
	}
	r.precommit = func(votes int) bool { return precommit[votes] }
	r.decides = func(votes int) bool { return decides[votes] }
	return r
}

func splits(th Thresholds, rules ruleTable) bool {
	m := &model{t: th, rules: rules, seen: map[modelState]bool{}}
	var s modelState
	s.locked[0] = uint8(th.Parties - th.Liars)
	m.explore(s, 0)
	return m.split
}

// TestNoScheduleDecidesTwoSets: for n ≤ 10 and every (n, f, c) no schedule opens two sets. Hospitals open only a set that they
// have decided, so it is enough that no two are decided. To prove that the model can find a split, the test also runs it without
// a rule.
func TestNoScheduleDecidesTwoSets(t *testing.T) {
	for n := 3; n <= 10; n++ {
		for f := 0; 3*f < n; f++ {
			th := Thresholds{Parties: n, Liars: f} // the schedules include dropouts
			rules := rulesOfTheCode(t, th)
			if splits(th, rules) {
				t.Errorf("n %d, f %d: two sets are decided", n, f)
			}
			unlocked := rules
			for view := range unlocked.prevotes {
				for lock := range unlocked.prevotes[view] {
					unlocked.prevotes[view][lock] = unlocked.prevotes[view][0]
				}
			}
			if !splits(th, unlocked) {
				t.Errorf("n %d, f %d: the model does not see that locks are needed", n, f)
			}
			if low := th.Quorum() - 1; 2*low <= n+f {
				few := rules
				few.precommit = func(votes int) bool { return votes >= low }
				few.decides = few.precommit
				if !splits(th, few) {
					t.Errorf("n %d, f %d: the model does not see that quorums must intersect", n, f)
				}
			}
			for c := 0; c <= MostDropouts(n, f); c++ {
				// Even with two certificates an honest hospital opens only one set. k−f honest openings of each set would need
				// more hospitals than there are.
				if k := (Thresholds{Parties: n, Liars: f, Dropouts: c}).Openings(); 2*(k-f) <= n-f {
					t.Errorf("n %d, f %d, c %d: two sets find k openings", n, f, c)
				}
			}
		}
	}
}

type nullSigner struct{}

func (nullSigner) Sign([]byte) []byte                { return make([]byte, SignatureSize) }
func (nullSigner) Verify(Party, []byte, []byte) bool { return true }

type modelScheme struct{ Scheme }

func (modelScheme) Name() string            { return "model" }
func (modelScheme) PartSize() uint64        { return 100 }
func (modelScheme) Shape(Party) []PartShape { return []PartShape{{}} }
func (modelScheme) MostAnswers() int        { return 0 }
func (modelScheme) Check(Party, Body) error { return nil }
func (modelScheme) Openers() (Set, int)     { return AllOf(4), 3 }

func (m modelState) String() string { return fmt.Sprint(m.locked, m.polka, m.decide) }
