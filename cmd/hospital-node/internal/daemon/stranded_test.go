package daemon

import (
	"bytes"
	"os"
	"strings"
	"testing"
	"time"

	"filippo.io/age"

	"consilium/internal/test/long"
	"consilium/internal/test/require"
	"consilium/node/backup"
	"consilium/node/service"
	"consilium/node/study/proposal"
)

const shortNetwork = "dictionary = 'dictionary.toml'\n[analysis]\nQ = 'nnet(back ~ age, hidden = 2, rounds = 30, patience = 30)'\n"

// The restored home runs a training that has ended long ago, and has no trace of its own confirmation.
func TestAHomeRestoredIntoATrainingFollowsToTheNextRoster(t *testing.T) {
	long.SkipIfShort(t)

	simulate(t, 4, func(t *testing.T, f *federation) {
		remaining, m := f.members[:3], f.members[2]
		f.agree(f.members, "pilot", shortNetwork)
		f.each(f.members, (*member).computes, "pilot")

		key, err := age.GenerateHybridIdentity()
		require.NoError(t, err)
		var archive bytes.Buffer
		m.stop()
		_, err = backup.Write(&archive, m.dir, backup.About{}, key.Recipient())
		require.NoError(t, err)
		if study, _ := m.stored("pilot"); study.State().Closed() {
			t.Fatal("the training has ended before the backup")
		}

		m.start()
		f.each(f.members, (*member).hasResult, "pilot")
		code, err := f.members[0].remove(f.members[3])
		require.NoError(t, err)
		f.each(remaining, (*member).confirm, code)
		f.each(remaining, (*member).hasRoster, code)
		f.members[3].stop()

		m.stop()
		require.NoError(t, os.RemoveAll(m.dir))
		_, _, err = backup.Restore(&archive, m.dir, key)
		require.NoError(t, err)

		m.start()
		f.each(remaining, (*member).hasRoster, code)
		f.each(remaining, (*member).hasResult, "pilot")
		f.checkSameResult(remaining, "pilot")
	})
}

// The hospital was away at the end of the training and at the change of members, so it needs a person's confirmation.
func TestAStrandedHospitalIsNotAdvisedToStopTheStudy(t *testing.T) {
	long.SkipIfShort(t)

	simulate(t, 5, func(t *testing.T, f *federation) {
		f.agree(f.members, "pilot", shortNetwork)
		f.each(f.members, (*member).computes, "pilot")
		f.agree(f.members, "queued", "dictionary = 'dictionary.toml'\n[analysis]\nQ = 'table1(age ~ back)'\n")
		late := f.members[3]
		f.until(func() error {
			return late.lists("queued", func(l *service.Listed) bool { return l.State == proposal.Waiting })
		})
		late.stop()
		f.each(f.members[:3], (*member).hasResult, "pilot")
		f.until(func() error { return f.members[0].reject("queued") })

		code, err := f.members[0].remove(f.members[4])
		require.NoError(t, err)
		f.each(f.members[:3], (*member).confirm, code)
		f.each(f.members[:3], (*member).hasRoster, code)
		f.members[4].stop()

		late.start()
		time.Sleep(time.Minute)
		for _, name := range []string{"pilot", "queued"} {
			require.NoError(t, late.lists(name, func(l *service.Listed) bool {
				return strings.Contains(l.Now, "Do not stop it") && !strings.Contains(l.Now, "study stop")
			}))
		}

		f.until(func() error { return late.confirm(code) })
		f.until(func() error { return late.hasResult("pilot") })
	})
}
