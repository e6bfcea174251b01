package service

import (
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"consilium/internal/base/durable"
	"consilium/internal/test/require"
	"consilium/node/results/resultdir"
	"consilium/node/study/proposal"
	"consilium/protocol"
)

func TestTheLogNamesTheFolderOfASecondStudyOfAName(t *testing.T) {
	home := t.TempDir()
	second := &proposal.Study{Name: "pilot", ID: protocol.Hash{2}}
	for i, id := range []protocol.Hash{{1}, second.ID} { // before and after its own folder is written
		folder := resultdir.Path(home, "pilot", i+1)
		require.NoError(t, os.MkdirAll(folder, 0o700))
		require.NoError(t, durable.WriteJSON(filepath.Join(folder, resultdir.AboutFile), resultdir.About{Study: id.String()}))
		if line := describeFinished(home, second); !strings.HasSuffix(line, "results/pilot-2") {
			t.Errorf("with %d folders: %s", i+1, line)
		}
	}
}

func TestAPausedStudyThatIsStoppedDoesNotGoOn(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f, name := runEndless(t)
		for i := range 4 {
			f.end(i)
		}

		log, err := os.Create(filepath.Join(t.TempDir(), "log"))
		require.NoError(t, err)
		defer log.Close()
		f.logger = slog.New(slog.NewTextHandler(log, nil))
		f.start(0)
		time.Sleep(idleInterval)
		f.answer(0, name, false)
		time.Sleep(idleInterval)
		f.end(0)

		if text, _ := os.ReadFile(log.Name()); !strings.Contains(string(text), "Paused") || strings.Contains(string(text), "pilot: goes on") {
			t.Errorf("the log has:\n%s", text)
		}
	})
}
