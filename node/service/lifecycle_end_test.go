package service

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"consilium/internal/test/require"
	"consilium/node"
	"consilium/node/health"
	"consilium/protocol"
)

func TestTheLogOfSumsOutlivesAFailedCleanUp(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		loop := make(eventLoop, 1)
		l := newLife(t.TempDir(), protocol.Hash{1}, loop)
		require.NoError(t, os.MkdirAll(l.dir, 0o700))
		for _, name := range []string{"round-000007.key", "round-000006.sum", "round-000007.key.mine", "state"} {
			require.NoError(t, os.WriteFile(filepath.Join(l.dir, name), []byte("x"), 0o600))
		}

		var tasks node.Tasks
		end := func(saving error, want string) {
			t.Helper()
			l.End(t.Context(), &tasks, func() lifeResults { return lifeResults{Save: func() error { return saving }, Failed: func(error) {}} })
			(<-loop)()

			left, _ := fs.Glob(os.DirFS(l.dir), "*")
			if _, err := l.Cleaned(); strings.Join(left, " ") != want || !errors.Is(err, saving) {
				t.Errorf("it leaves %v, want %s; %v", left, want, err)
			}
		}

		end(errors.New("the results cannot be written"), "over round-000006.sum round-000007.key.mine state")
		time.Sleep(retryAfter)
		end(nil, "over round-000007.key.mine state")
		if l.MayStart(time.Now()) || l.Stage() != health.Over {
			t.Errorf("it is %s, and may start: %v", l.Stage(), l.MayStart(time.Now()))
		}
	})
}
