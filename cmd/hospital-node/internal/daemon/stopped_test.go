package daemon

import (
	"bytes"
	"fmt"
	"os"
	"testing"

	"filippo.io/age"

	"consilium/internal/test/long"
	"consilium/internal/test/require"
	"consilium/node/backup"
)

func TestARestoredHomeFetchesTheStoppedModelOfEarlierMembers(t *testing.T) {
	long.SkipIfShort(t)

	simulate(t, 4, func(t *testing.T, f *federation) {
		remaining := f.members[:3]
		stopper, holder, restored := remaining[0], remaining[1], remaining[2]
		key, err := age.GenerateHybridIdentity()
		require.NoError(t, err)
		var saved bytes.Buffer
		_, err = backup.Write(&saved, restored.dir, backup.About{}, key.Recipient())
		require.NoError(t, err)

		f.agree(f.members, "pilot", network)
		f.until(func() error { return restored.hasTrained("pilot", 1) })
		require.NoError(t, stopper.reject("pilot"))
		code, err := stopper.remove(f.members[3])
		require.NoError(t, err)
		f.each(remaining, (*member).confirm, code)
		f.each(remaining, (*member).hasRoster, code)

		restored.stop()
		require.NoError(t, os.RemoveAll(restored.dir))
		_, _, err = backup.Restore(&saved, restored.dir, key)
		require.NoError(t, err)
		restored.start()
		f.each(remaining[2:], (*member).confirm, code)

		f.until(func() error {
			own, kept := restored.results("pilot"), holder.results("pilot")
			if own.Why == "" || own.Round != kept.Round || !bytes.Equal(restored.model("pilot"), holder.model("pilot")) {
				return fmt.Errorf("the restored hospital has the model of round %d, want that of round %d", own.Round, kept.Round)
			}
			return nil
		})
	})
}
