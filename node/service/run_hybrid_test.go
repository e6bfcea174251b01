package service

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"consilium/internal/test/long"
	"consilium/internal/test/require"
	"consilium/node/identity"
	"consilium/node/nodetest"
	"consilium/node/study/proposal"
	"consilium/node/trainer"
	"consilium/node/trainer/trainertest"
	"consilium/paillier/testkey"
	"consilium/protocol"
)

// homesWithAKey returns four homes that share a test key, which three of them can use.
func homesWithAKey(t *testing.T) *nodetest.Federation {
	homes := nodetest.Honest(t, 4)
	public, shares, err := testkey.Deal(512, 4, 3)
	require.NoError(t, err)

	homes.Roster.Signatures = nil
	homes.Roster.InsecureTestKey = true
	require.NoError(t, homes.Roster.SetPaillierKey(public))
	for i, id := range homes.Identities {
		require.NoError(t, homes.Roster.Sign(id))
		require.NoError(t, identity.KeepShare(homes.Homes[i], shares[i]))
	}
	return homes
}

// The fourth member is a helper: it runs no program and deals nothing, but decrypts the sums of the others.
func TestAHybridProgramIsProposedAndTrained(t *testing.T) {
	long.SkipIfShort(t)
	t.Parallel()

	f := startFederation(t, homesWithAKey(t))
	for _, home := range f.Homes[:3] {
		config := fmt.Sprintf("name = \"x\"\nprogram = %q\n", strings.Join(trainertest.Command(), " "))
		require.NoError(t, os.WriteFile(filepath.Join(home, "config.toml"), []byte(config), 0o600))
	}

	settings := map[string]any{"values": protocol.MinHybridLength}
	bundle := &trainer.Bundle{Files: []trainer.File{{Name: "train.py", Text: "pass\n"}}}
	cfg := trainer.Config{Command: trainertest.Command(), Folder: t.TempDir()}
	require.NoError(t, trainer.Inspect(t.Context(), cfg, bundle, trainer.Start{Settings: settings}))
	text := fmt.Sprintf(`name = "wide"
scheme = "paillier"
hybrid = true
helpers = ["h4"]
rounds = 2
[program]
file = "program.toml"
settings = {values = %d}
`, settings["values"])

	files := map[string][]byte{proposal.StudyFile: []byte(text), "program.toml": bundle.Encode()}
	shown, err := NewClient(f.Homes[0]).Propose(t.Context(), Wanted{Files: files, Accept: exactly})
	require.NoError(t, err)
	if !strings.Contains(shown.Text, "lattice encryption") || strings.Contains(shown.Text, "applies to steps of") {
		t.Errorf("approvers do not read that the steps are hybrid:\n%s", shown.Text)
	}

	f.answerAll(shown.Name, 1, 2, 3)
	for i := range 4 {
		f.wait(i, shown.Name, proposal.Finished)
	}
	f.sameResults(shown.Name, 0, 1, 2, 3)
}
