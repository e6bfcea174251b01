package model

import (
	"strings"
	"testing"
)

func TestATaskFileTakesTheWordsOfOtherTrainings(t *testing.T) {
	text := string(must[[]byte](t)(embeddedTasks.ReadFile("tasks/synthetic.toml")))

	renamed := strings.NewReplacer("local_epochs = 5", "local_steps = 3", "l2 = 0.0", "decay = 0.01").Replace(text)
	if got := must[*Task](t)(ParseTask("a.toml", []byte(renamed))).Training; got.LocalEpochs != 3 || got.L2 != 0.01 {
		t.Errorf("%+v", got)
	}

	both := strings.Replace(text, "l2 = 0.0", "local_steps = 3", 1)
	if _, err := ParseTask("a.toml", []byte(both)); err == nil || !strings.Contains(err.Error(), "the same key") {
		t.Error(err)
	}
}
