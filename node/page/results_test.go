package page

import (
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"consilium/internal/base/durable"
	"consilium/internal/test/require"
	"consilium/model/localfit"
	"consilium/model/validation"
	"consilium/node/results"
	"consilium/node/results/resultdir"
)

func TestTheResultsShowTheLocalFitAndAValidation(t *testing.T) {
	const finding = "Glucose is typically 8 here, but 130 in the model."
	const score = "AUC 0.64, 138 events observed"
	h := newHouse(t, Settings{})
	folder := results.Folder(h.pages.hospital.Home, "risk")
	hash := strings.Repeat("ab", 32)
	require.NoError(t, os.MkdirAll(folder, 0o700))
	require.NoError(t, durable.WriteJSON(filepath.Join(folder, resultdir.AboutFile), resultdir.About{Name: "risk", Study: hash}))
	require.NoError(t, localfit.Save(folder, []string{finding}))
	require.NoError(t, os.WriteFile(filepath.Join(folder, validation.File), []byte(score), 0o600))

	r := httptest.NewRequest(http.MethodGet, "/", nil)
	r.SetPathValue("hash", hash)
	page := httptest.NewRecorder()
	require.NoError(t, h.pages.results(page, r, visitor{Name: "Anna Weber"}))
	for _, want := range []string{finding, score} {
		if !strings.Contains(page.Body.String(), want) {
			t.Errorf("%q is missing in:\n%s", want, page.Body)
		}
	}
}
