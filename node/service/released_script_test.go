package service

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"consilium/node/study/proposal"
)

func TestAProposalNamesTheMemberThatCannotFollowAScript(t *testing.T) {
	t.Parallel()

	synctest.Test(t, func(t *testing.T) {
		f := newFederation(t, 3)
		time.Sleep(time.Second)
		f.end(2)
		f.announce(0, 2, "0.15.0")

		const amsgrad = "optimiser = 'amsgrad'\nepsilon = 1e-8\n[[loop.group]]\ntensors = ['w']\nrates = [0.1]"
		for keys, unknown := range map[string]string{"epochs = 2": "", "best = 'loss'": "best=", "patience = 2": "best=", amsgrad: "amsgrad"} {
			packed := "method = 'fit'\nmetrics = ['loss']\n[loop]\n" + keys + "\n[[tensor]]\nname = 'w'\ndtype = 'F32'\nkind = 'weight'\n"
			files := map[string][]byte{proposal.StudyFile: []byte("name = 'a'\n[program]\nfile = 'p.toml'\n"), "p.toml": []byte(packed)}
			_, err := NewClient(f.Homes[0]).Propose(t.Context(), Wanted{Files: files, Draft: true})

			want := "H3 runs a version that does not know " + unknown
			if (err == nil) != (unknown == "") || err != nil && !strings.Contains(err.Error(), want) {
				t.Errorf("with %s: got %v, want a refusal of %q", keys, err, unknown)
			}
		}
	})
}
