package job

import (
	"encoding/json"
	"testing"

	"consilium/internal/test/require"
	"consilium/node/record"
)

func TestWhichApprovalsCoverNominations(t *testing.T) {
	for _, c := range []struct {
		name, approval, begunWith string
		want                      bool
	}{
		{"none, as after a restore", `{}`, "", false},
		{"a longer list", `{"table": "old", "nominations": ["c", "b", "a"]}`, "", true},
		{"a shorter list", `{"table": "old", "nominations": ["a", "c"]}`, "", false},
		{"an empty list, although the study has begun with its table", `{"table": "old", "nominations": []}`, "old", false},
		{"one of 0.19.0 before the start", `{"table": "old"}`, "", false},
		{"one of 0.19.0, with whose table the study has begun", `{"table": "old"}`, "old", true},
		{"one of 0.19.0, after which the table has changed", `{"table": "old"}`, "new", false},
	} {
		var approval, stored record.Event
		require.NoError(t, json.Unmarshal([]byte(c.approval), &approval))
		line, err := json.Marshal(approval.Clean())
		require.NoError(t, err)
		require.NoError(t, json.Unmarshal(line, &stored))

		if got := (Nominations{Digests: []string{"a", "b"}, begunWith: c.begunWith}).AreWithin(stored); got != c.want {
			t.Errorf("%s: covered is %v, want %v", c.name, got, c.want)
		}
	}
}
