package effects

import (
	"slices"
	"testing"

	"consilium/model/nnetcall"
)

func TestInputsAreRelatedOnlyWhileTheModelHasBoth(t *testing.T) {
	call, _ := nnetcall.Read(`nnet(y ~ ., merged_by = list("valve" = c("echo"), "killip" = c("shock")))`)
	if got := findRelated([]string{"age", "valve", "echo", "killip"}, call); !slices.Equal(got, []string{"echo", "valve"}) {
		t.Errorf("got %q, want echo and valve", got)
	}
}
