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
	_, err := ParseTask("a.toml", []byte(both))
	if want := "the same key"; err == nil || !strings.Contains(err.Error(), want) {
		t.Errorf("got %v, want an error with %q", err, want)
	}
}
