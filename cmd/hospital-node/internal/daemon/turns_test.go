package daemon

import (
	"strings"
	"testing"
	"time"

	"consilium/internal/test/long"
	"consilium/internal/test/require"
	"consilium/node/service"
	"consilium/node/study/proposal"
)

// agreeWithoutLast lets a study get its last approval while the last member is off.
func (f *federation) agreeWithoutLast(name, text string) {
	f.t.Helper()
	f.agree(f.members[1:], name, text)
	time.Sleep(5 * time.Second)
	f.members[len(f.members)-1].stop()
	time.Sleep(15 * time.Second)
	f.each(f.members[:1], (*member).approve, name)
	time.Sleep(5 * time.Second)
}

// swap stops one member, and starts another once all have noticed that.
func swap(leaving, returning *member) {
	leaving.stop()
	time.Sleep(15 * time.Second)
	returning.start()
	time.Sleep(15 * time.Second)
}

// finishInTurns keeps one of the last two members off, until the first has the result. The last is off at the start.
func (f *federation) finishInTurns(name string) {
	f.t.Helper()
	on := f.members[len(f.members)-2]
	off := f.members[len(f.members)-1]
	for range 80 {
		if f.members[0].hasResult(name) == nil {
			return
		}
		swap(on, off)
		on, off = off, on
	}
	require.NoError(f.t, f.members[0].hasResult(name))
}

func (m *member) isIn(name string, state proposal.State, text string) error {
	return m.lists(name, func(l *service.Listed) bool { return l.State == state && strings.Contains(l.Now, text) })
}

func TestAQuestionIsAnsweredAlthoughTwoHospitalsNeverMeet(t *testing.T) {
	long.SkipIfShort(t)

	simulate(t, 4, func(t *testing.T, f *federation) {
		f.agreeWithoutLast("turns", question)
		f.members[2].stop()
		time.Sleep(15 * time.Second)
		require.NoError(t, f.members[0].isIn("turns", proposal.Waiting, "starts when H4 is connected"))

		f.finishInTurns("turns")
	})
}

// Hospital 3 is seen after the last approval, and then stays away. Its wait counts from that visit.
func TestAStudyEndsIfAnApproverNeverBegins(t *testing.T) {
	long.SkipIfShort(t)

	simulate(t, 4, func(t *testing.T, f *federation) {
		f.agreeWithoutLast("turns", "wait = '90s'\n"+question)
		time.Sleep(45 * time.Second)
		swap(f.members[2], f.members[3])
		time.Sleep(35 * time.Second)
		require.NoError(t, f.members[0].isIn("turns", proposal.Running, "waiting for H3"))

		f.until(func() error { return f.members[0].isIn("turns", proposal.Over, "ot all hospitals were connected") })
	})
}
