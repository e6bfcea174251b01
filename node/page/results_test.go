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
	"consilium/node/results"
	"consilium/node/results/resultdir"
)

func TestTheResultsShowWhereTheModelDoesNotFit(t *testing.T) {
	const finding = "Glucose is typically 8 here, but 130 in the model."
	h := newHouse(t, Settings{})
	folder := results.Folder(h.pages.hospital.Home, "risk")
	hash := strings.Repeat("ab", 32)
	require.NoError(t, os.MkdirAll(folder, 0o700))
	require.NoError(t, durable.WriteJSON(filepath.Join(folder, resultdir.AboutFile), resultdir.About{Name: "risk", Study: hash}))
	require.NoError(t, localfit.Save(folder, []string{finding}))

	r := httptest.NewRequest(http.MethodGet, "/", nil)
	r.SetPathValue("hash", hash)
	page := httptest.NewRecorder()
	require.NoError(t, h.pages.results(page, r, visitor{Name: "Anna Weber"}))
	if !strings.Contains(page.Body.String(), finding) {
		t.Errorf("%q is missing in:\n%s", finding, page.Body)
	}
}
