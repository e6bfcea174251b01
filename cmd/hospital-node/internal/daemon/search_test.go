package daemon

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"consilium/internal/test/long"
	"consilium/internal/test/require"
	"consilium/node/proposal"
	"consilium/node/service"
)

// schedule draws what the operators of five hospitals do. The seed fixes the draws, but not the order of the nodes' goroutines.
type schedule struct {
	*federation
	random    *rand.Rand
	remaining []*member
	studies   []string
	code      string // of the latest roster that was proposed
}

func TestSchedulesOfWholeNodes(t *testing.T) {
	few := 2
	if testing.Short() {
		few = 1
	}

	for seed := range long.Seeds(t, few, 200) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			simulate(t, 5, func(_ *testing.T, f *federation) {
				s := &schedule{federation: f, random: rand.New(rand.NewPCG(seed, 0)), remaining: slices.Clone(f.members)}
				for range 24 {
					s.step()
					time.Sleep(10 * time.Millisecond << s.random.IntN(8))
				}
				s.settle()
				s.check()
			})
		})
	}
}

func pick[T any](random *rand.Rand, from []T) T { return from[random.IntN(len(from))] }

// step takes one action, which a node may well refuse.
func (s *schedule) step() {
	m := pick(s.random, s.remaining)
	draw := s.random.IntN(100)
	if draw < 12 || len(s.studies) == 0 {
		name := fmt.Sprint("study", len(s.studies))
		s.studies = append(s.studies, name)
		text := pick(s.random, []string{question, question, "needs = 4\nwait = '2s'\ntask = 'synthetic'\nrounds = 3\n"})
		m.start()
		s.log(m, "proposes "+name, m.propose(name, text))
		return
	}

	study := pick(s.random, s.studies[max(0, len(s.studies)-2):])
	switch {
	case draw < 37:
		for _, m := range s.most(s.members) {
			if m.lists(study, func(l *service.Listed) bool { return l.Mine == "" }) == nil {
				s.log(m, "approves "+study, m.approve(study))
			}
		}
	case draw < 45: // a rejection, a withdrawal or a stop, depending on who and when
		s.log(m, "leaves "+study, m.reject(study))
	case draw < 55:
		s.log(m, "deletes "+study, m.delete(study))
	case draw < 63:
		m.stop()
		s.log(m, "is switched off", nil)
	case draw < 76:
		m.restart()
		s.log(m, "restarts", nil)
	case draw < 86:
		s.startAll()
	default:
		s.changeMembers(m)
	}
}

func (s *schedule) log(m *member, action string, err error) {
	s.t.Logf("%s %s %s: %v", time.Now().Format("04:05.000"), m.name, action, err)
}

func (s *schedule) most(members []*member) []*member {
	return slices.DeleteFunc(slices.Clone(members), func(*member) bool { return s.random.IntN(8) == 0 })
}

func (s *schedule) startAll() {
	for _, m := range s.members {
		m.start()
	}
}

// changeMembers advances the pending change of members, or else lets a member propose one.
func (s *schedule) changeMembers(by *member) {
	if s.code != "" && slices.ContainsFunc(s.remaining, func(m *member) bool { return m.hasRoster(s.code) != nil }) {
		for _, m := range s.most(s.remaining) {
			s.log(m, "confirms", m.confirm(s.code))
		}
		return
	}

	if leaver := pick(s.random, s.remaining); leaver != by && len(s.remaining) > 3 {
		code, err := by.remove(leaver)
		s.log(by, "removes "+leaver.name, err)
		require.NoError(s.t, err)
		s.code = code
		s.remaining = slices.DeleteFunc(s.remaining, func(m *member) bool { return m == leaver })
	}
}

// settle ends the faults: all nodes run, and their operators agree to whatever is pending.
func (s *schedule) settle() {
	s.startAll()
	if s.code != "" {
		s.each(s.remaining, (*member).confirm, s.code)
		s.each(s.remaining, (*member).hasRoster, s.code)
	}

	s.until(func() (open error) {
		for _, m := range s.remaining {
			all, err := m.client.List(s.t.Context())
			open = errors.Join(open, err)
			for _, l := range all {
				if l.State.Closed() {
					continue
				}
				open = errors.Join(open, fmt.Errorf("%s is %s at %s: %s", l.Name, l.State, m.name, l.Now))
				if l.Mine == "" && m.approve(l.Name) != nil { // as for a question that would reveal the totals of a former member
					s.log(m, "leaves "+l.Name, m.reject(l.Name))
				}
			}
		}
		return open
	})
}

func (s *schedule) check() {
	s.run(s.remaining, "last", training)

	for _, name := range s.studies {
		if slices.ContainsFunc(s.remaining, func(m *member) bool { return m.hasResult(name) == nil }) {
			s.each(s.remaining, (*member).hasResultIfEntitled, name)
		}
		s.checkSameResult(s.remaining, name)
		s.each(s.remaining, (*member).isClean, name)
	}
	s.checkHomes()
}

func (m *member) hasResultIfEntitled(name string) error {
	return m.lists(name, func(l *service.Listed) bool {
		return l.State == proposal.Finished && (l.Results != "" || l.Deleted || l.Mine != "yes")
	})
}
