package health

import (
	"errors"
	"testing"
	"time"
)

func TestANilWaitHoldsNothingBack(t *testing.T) {
	var w *OutageWait
	if w.Hold(errors.New("it ended"), 0, time.Unix(0, 0)) || w.Cause() != nil {
		t.Error("an answer is held back")
	}
}
