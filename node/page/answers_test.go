package page

import (
	"html"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"consilium/internal/test/require"
	"consilium/node/study/proposal"
	"consilium/node/tables"
)

func TestAQuestionShowsItsCommandsAsText(t *testing.T) {
	h := newHouse(t, Settings{})
	for home, cell := range map[string]string{h.proposer: "no", h.home: "<b>`j`"} {
		file := filepath.Join(t.TempDir(), "rows.csv")
		require.NoError(t, os.WriteFile(file, []byte("ill\n"+strings.Repeat("yes\n"+cell+"\n", 20)), 0o600))
		_, err := tables.Add(t.Context(), home, file)
		require.NoError(t, err)
	}
	id := h.propose(map[string][]byte{
		proposal.StudyFile: []byte("name = 'ill'\ndictionary = 'd.toml'\n[analysis]\nIll = 'table1(ill)'\n"),
		"d.toml":           []byte("[variable]\nill = { levels = ['no', 'yes'] }\n"),
	}, "L. Keller")

	page := h.read("/studies/"+id, h.signIn(h.invite("Anna Weber", false)))
	same(t, strings.Contains(page, "<b>`j"), false)
	wantAll(t, html.UnescapeString(page), "<code>hospital-node study approve ill --answer 'recode.ill = { \"<b>`j`\" = \"…\" }'</code>")
}
