package modelfile

import (
	"encoding/json"
	"strings"
	"testing"

	"consilium/internal/test/require"
)

func TestAManifestKeepsFloatsAndIntegersApart(t *testing.T) {
	var written, read Manifest
	written.Settings.NormKey = 2.0
	written.Settings.Settings = map[string]any{"a": 1.0, "b": int64(1), "c": []map[string]any{{"d": []any{2.0, 0.5, 1e30}}}}
	text, err := json.Marshal(written)
	require.NoError(t, err)
	require.NoError(t, json.Unmarshal(text, &read))

	text, err = json.Marshal(read)
	require.NoError(t, err)
	if want := `{"a":1.0,"b":1,"c":[{"d":[2.0,0.5,1e+30]}]}`; !strings.Contains(string(text), want) || read.Settings.NormKey != 2.0 {
		t.Errorf("the manifest is %s, want the settings %s and a norm of 2", text, want)
	}
}
