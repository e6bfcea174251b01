package daemon

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"consilium/cmd/hospital-node/internal/home"
	"consilium/internal/base/durable"
	"consilium/internal/test/long"
	"consilium/internal/test/require"
	"consilium/node/policy"
	"consilium/node/service"
)

// Whether a snapshot is needed is the node's own answer to whether its study is over.
func TestDataRemoveAgreesWithTheNode(t *testing.T) {
	long.SkipIfShort(t)

	for name, c := range map[string]struct {
		act    func(f *federation, m *member)
		needed bool
	}{
		"undecided": {func(*federation, *member) {}, false},
		"approved":  {func(f *federation, m *member) { require.NoError(f.t, m.approve("pilot")) }, true},
		"withdrawn": {func(f *federation, m *member) {
			require.NoError(f.t, errors.Join(m.approve("pilot"), m.reject("pilot")))
		}, false},
		"finished": {func(f *federation, _ *member) {
			f.each(f.members, (*member).approve, "pilot")
			f.each(f.members, (*member).hasResult, "pilot")
		}, false},
		"withdrawn on a full disk": {func(f *federation, m *member) {
			require.NoError(f.t, m.approve("pilot"))
			defer durable.SimulateFull(m.dir, func(name string) bool { return strings.Contains(name, "notices-") })()
			_ = m.reject("pilot") // the notice fails, and is signed from the record once the disk has room
		}, false},
	} {
		t.Run(name, func(t *testing.T) {
			simulate(t, 3, func(t *testing.T, f *federation) {
				m := f.members[0]
				require.NoError(t, f.members[1].propose("pilot", question))
				f.each(f.members, (*member).knows, "pilot")
				c.act(f, m)
				f.each(f.members[:1], func(m *member, name string) error {
					return m.lists(name, func(l *service.Listed) bool { return c.needed == (l.Mine == "yes" && !l.State.Closed()) })
				}, "pilot")

				for _, state := range []string{"on", "off"} {
					listed, err := home.RemoveData(t.Context(), m.dir, home.Removal{})
					require.NoError(t, err)
					if got := len(listed.Snapshots[0].NeededBy) > 0; got != c.needed {
						t.Errorf("with the node %s, the snapshot is needed: %v, want %v", state, got, c.needed)
					}
					m.stop()
				}
			})
		})
	}
}

func TestApproversReadWhatARestoreHasForgotten(t *testing.T) {
	long.SkipIfShort(t)

	newDesk(t).play(t, four, 1, func(s *schedule) {
		blank, partial, intact := s.remaining[1], s.remaining[2], s.remaining[3]
		s.backUp(blank)
		s.run(s.members, "first", question)
		s.backUp(partial)
		s.run(s.members, "second", question)
		s.restore(blank)
		s.restore(partial)
		require.NoError(s.t, s.members[0].propose("third", question))
		s.each(s.members, (*member).knows, "third")

		for h, remembered := range map[*hospital]int{blank: 0, partial: 1, intact: 2} {
			shown, err := h.client.Show(s.t.Context(), "third", "")
			require.NoError(s.t, err)
			text := strings.Join(strings.Fields(shown.Text), " ")
			if strings.Contains(text, "cannot be compared") != (h != intact) || strings.Contains(text, "no earlier study") ||
				remembered > 0 && !strings.Contains(text, fmt.Sprint(remembered, " earlier stud")) {
				s.t.Errorf("%s remembers %d of 2 studies, and its approver reads:\n%s", h.name, remembered, shown.Text)
			}
		}
		s.settle()
	})
}

func TestANewRuleDoesNotStopARunningStudy(t *testing.T) {
	long.SkipIfShort(t)

	newDesk(t).play(t, four, 1, func(s *schedule) {
		h := s.remaining[1]
		s.stepTime.Store(int64(time.Second))
		s.begin(s.remaining, "pilot", nnetKind, nil)
		s.each(s.members, (*member).computes, "pilot")

		rules := filepath.Join(h.dir, policy.File)
		require.NoError(s.t, os.WriteFile(rules, []byte("refuse.variables = ['back']\n"), 0o600))
		s.each(s.members, (*member).hasResult, "pilot")
		require.NoError(s.t, os.Remove(rules))
	})
}
