package service

import (
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"consilium/node/study/proposal"
)

func TestAScalerKeepsItsEarlierChecksBesideAMemberOn0150(t *testing.T) {
	t.Parallel()

	synctest.Test(t, func(t *testing.T) {
		const key = "checks_scalers = true\n"
		const rest = "scalers = [['age']]\n[[tensor]]\nname = 'w'\ndtype = 'F32'\n[[file]]\nname = 'a.py'\ntext = ''\n"
		f := newFederation(t, 3)
		expect := func(name string, isChecked bool) {
			text := fmt.Sprintf("name = %q\n[program]\nfile = 'p.toml'\n", name)
			files := map[string][]byte{proposal.StudyFile: []byte(text), "p.toml": []byte(key + rest)}
			client := NewClient(f.Homes[0])
			_, err := client.Propose(t.Context(), Wanted{Files: files, Draft: true})
			files, _ = client.Files(t.Context(), name)
			if got := string(files["p.toml"]); (got == key+rest) != isChecked || strings.Contains(got, key) != isChecked || err != nil {
				t.Errorf("%s: got %q (%v), want the key: %v", name, got, err, isChecked)
			}
		}
		expect("current", true)

		time.Sleep(time.Second)
		f.end(2)
		f.announce(0, 2, "0.15.0")
		expect("mixed", false)
	})
}
