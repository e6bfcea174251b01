package resultdir

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"consilium/internal/test/require"
)

func TestEachAudienceGetsOnlyItsFiles(t *testing.T) {
	folder := t.TempDir()
	for name := range strings.FieldsSeq(`answer-10.csv answer-2.csv curve-3.csv here-3.csv index.html model.safetensors own.safetensors
		predictions.json report.html results.json training.json notes.txt index-2.html answer-x.csv .model.safetensors.partial`) {
		require.NoError(t, os.WriteFile(filepath.Join(folder, name), nil, 0o600))
	}
	require.NoError(t, os.Symlink("results.json", filepath.Join(folder, "model-1.json")))

	for to, want := range map[Audience]string{
		Readers:      "index.html answer-2.csv answer-10.csv model.safetensors curve-3.csv",
		Participants: "index.html answer-2.csv answer-10.csv results.json model.safetensors curve-3.csv",
		Hospital: "index.html answer-2.csv answer-10.csv results.json predictions.json model.safetensors own.safetensors curve-3.csv " +
			"here-3.csv report.html training.json",
	} {
		found, err := ListFiles(folder, to)
		require.NoError(t, err)
		var names []string
		for _, f := range found {
			names = append(names, f.Name)
		}
		if got := strings.Join(names, " "); got != want {
			t.Errorf("audience %d gets %s\nwant %s", to, got, want)
		}
	}
}
