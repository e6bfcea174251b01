package rounds

import (
	"path/filepath"
	"slices"
	"sync"
	"time"

	"consilium/node/identity"
	"consilium/node/roster"
	"consilium/node/store"
	"consilium/node/study"
)

// Allowed returns a *SetError if earlier sums leave no admissible set for the study's first sum (see [Sums]). Such a study is
// refused early, since the others would wait for this hospital in vain. w is nil for a study with a training program.
func (s *Sums) Allowed(w StudyWork) error {
	if s.study.Privacy != nil { // it has no first sum: see study.Study.ComputedAt
		return nil
	}
	// A computation on shares has no dropouts, so the only possible set is the whole roster.
	if s.study.Kind().OnShares() {
		return s.checkFullSet()
	}
	if err := s.loadFirstSums(); err != nil {
		return err
	}

	smallest := s.minMembers
	if w != nil {
		state, err := w.Start()
		if err != nil {
			return err
		}
		step, _, err := w.Next(state)
		if err != nil {
			return err
		}
		smallest = max(smallest, step.Smallest)
	}

	s.makeRule(atFirst, smallest)
	if s.rule.impossible != nil {
		return s.rule.impossible
	}
	return nil
}

// EarlierSet is the set of hospitals in an earlier first sum over a hospital's table. It is all that other hospitals learn about
// that sum.
type EarlierSet struct {
	Time    time.Time      `json:"time"`
	Members []store.Member `json:"members"`
	Missing []store.Member `json:"missing,omitempty"` // the other members of the roster at that time
}

// maxSets limits the sets that a hospital sends or reads. Nearly all sums over a table have the same set.
const maxSets = 32

// EarlierSets returns the distinct sets of the latest first sums over a table. name and file are as for [OpenSums].
func EarlierSets(home, name, file string) (all []EarlierSet, err error) {
	s := &Sums{home: home}
	if s.table, err = filepath.Abs(name); err != nil {
		return nil, err
	}
	s.content = sync.OnceValues(func() (string, error) { return hashOf(file) })
	if err := s.loadFirstSums(); err != nil {
		return nil, err
	}

	for _, p := range slices.Backward(s.past.at(atFirst)) {
		known := func(e EarlierSet) bool {
			return slices.Equal(e.Members, p.Members) && slices.Equal(e.Missing, p.Missing)
		}
		if len(all) < maxSets && !slices.ContainsFunc(all, known) {
			all = append(all, EarlierSet{p.Time, p.Members, p.Missing})
		}
	}
	return all, nil
}

// AllowedBy is like [Sums.Allowed] for another hospital, given that hospital's earlier sets.
func AllowedBy(r *roster.Roster, s *study.Study, sets []EarlierSet) error {
	if s.Privacy != nil {
		return nil
	}

	sums := &Sums{study: s, members: membersOf(r), floor: s.RoundThresholds(r.Thresholds()).SmallestSet()}
	for _, set := range sets[:min(len(sets), maxSets)] {
		if slices.ContainsFunc(set.Members, func(m store.Member) bool { return roster.CheckName(m.Name) != nil }) {
			continue // the names come from a peer, and end up in an error's text
		}
		sums.past.add(store.Sum{Time: set.Time, At: atFirst, Members: set.Members, Missing: set.Missing})
	}

	if s.Kind().OnShares() {
		return sums.checkFullSetLoaded()
	}
	sums.makeRule(atFirst, s.MinMembers(r.Thresholds()))
	if sums.rule.impossible != nil {
		return sums.rule.impossible
	}
	return nil
}

// membersOf returns the members of a roster, in its order.
func membersOf(r *roster.Roster) (all []store.Member) {
	for _, m := range r.Members {
		all = append(all, store.Member{Key: identity.Fingerprint(m.PublicKey()), Name: m.Name})
	}
	return all
}
