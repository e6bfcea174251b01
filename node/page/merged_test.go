package page

import (
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"consilium/internal/test/require"
	"consilium/node/service"
	"consilium/node/study/proposal"
	"consilium/node/tables"
)

func TestThePageAsksForAConsentToMergedStages(t *testing.T) {
	h := newHouse(t, Settings{})
	anna := h.signIn(h.invite("Anna Weber", false))
	for home, rows := range map[string]string{h.proposer: "I,no\nII,no\nIV,yes\n", h.home: "I,no\nI,yes\nII,no\nIV,no\nIV,yes\n"} {
		rows = strings.ReplaceAll(rows, "\n", ",no\n") + strings.ReplaceAll(rows, "\n", ",yes\n")
		require.NoError(t, os.WriteFile(filepath.Join(home, "table.csv"), []byte("stage,referred,died\n"+strings.Repeat(rows, 50)), 0o600))
		_, err := tables.Add(t.Context(), home, "")
		require.NoError(t, err)
	}

	const call = `nnet(died ~ ., missing = "typical", simplify = TRUE, tolerant = TRUE, ordered = list(stage = c("I", "II", "IV")), ` +
		`merged = list(stage = c("I", "IV")), merged_by = list(stage = c("referred")))`
	h.study = h.propose(map[string][]byte{
		proposal.StudyFile: []byte("name = 'stages'\ndictionary = 'd.toml'\n[analysis]\nQ = '" + call + "'\n"),
		"d.toml": []byte("[variable]\nstage = { levels = ['I', 'II', 'IV'] }\nreferred = { levels = ['no', 'yes'] }\n" +
			"died = { levels = ['no', 'yes'] }\n"),
	}, "L. Keller")

	path := "/studies/" + h.study
	page := h.read(path, anna)
	same(t, strings.Contains(page, `name="accept" value="merged:stage" required`), true)
	same(t, strings.Contains(page, "own totals</h2>"), false)

	h.ask(path, yes, as(anna))
	same(t, h.mine(), "")
	h.ask(path, url.Values{"answer": {"yes"}, "accept": {service.Exact, "merged:stage"}}, as(anna))
	same(t, h.mine(), "yes")
}
