package service

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"consilium/internal/base/durable"
	"consilium/internal/test/require"
	"consilium/node/proposal"
	"consilium/protocol"
)

func TestTheLogNamesTheFolderOfASecondStudyOfAName(t *testing.T) {
	home := t.TempDir()
	second := &proposal.Study{Name: "pilot", ID: protocol.Hash{2}}
	for i, id := range []protocol.Hash{{1}, second.ID} { // before and after its own folder is written
		folder := resultsFolder(home, "pilot", i+1)
		require.NoError(t, os.MkdirAll(folder, 0o700))
		require.NoError(t, durable.WriteJSON(filepath.Join(folder, AboutFile), About{Study: id.String()}))
		if line := describeFinished(home, second); !strings.HasSuffix(line, "results/pilot-2") {
			t.Errorf("with %d folders: %s", i+1, line)
		}
	}
}
