package page

import (
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"consilium/internal/test/require"
	"consilium/node/study/proposal"
	"consilium/node/trainer"
)

func TestThePageWarnsOfAProgramThatCannotStart(t *testing.T) {
	h := newHouse(t, Settings{})
	for _, home := range []string{h.proposer, h.home} {
		require.NoError(t, os.WriteFile(filepath.Join(home, "config.toml"), []byte("name = 'x'\nprogram = 'unix:/no/such/socket'\n"), 0o600))
	}
	bundle := &trainer.Bundle{Run: []string{"train.py"}, Files: []trainer.File{{Name: "train.py", Text: "pass\n"}}}
	bundle.Tensors = []trainer.Tensor{{Name: "w", DType: "F32", Shape: []int{2}}}
	bundle.Untrained = strings.Repeat("0", 64)
	text := "name = 'scans'\nrounds = 1\n[program]\nfile = 'program.toml'\n"
	id := h.propose(map[string][]byte{proposal.StudyFile: []byte(text), "program.toml": bundle.Encode()}, "L. Keller")

	cookie := h.signIn(h.invite("A. Weber", false))
	page, err := io.ReadAll(h.ask("/studies/"+id, nil, func(r *http.Request) { r.AddCookie(cookie) }).Body)
	require.NoError(t, err)
	for _, want := range []string{"A task for your IT department", "systemctl enable --now"} {
		if !strings.Contains(string(page), want) {
			t.Errorf("the page lacks %q:\n%s", want, page)
		}
	}
}
