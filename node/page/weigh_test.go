package page

import (
	"strings"
	"testing"

	"consilium/node/memory"
)

func TestAQuestionOfTheSameStudyIsNoEarlierStudy(t *testing.T) {
	for study, want := range map[string]string{
		"old": "The earlier study “Title” used 1 more of your patients.",
		"new": "The question “Smokers” used 1 more of your patients.",
	} {
		n := memory.Near{Now: memory.Group{Study: "new"}, Study: study, Before: "Smokers", Fewer: 1}
		if got := differencingWarning(n, "Title", "Bern"); !strings.HasPrefix(got, want) {
			t.Errorf("%q, want %q", got, want)
		}
	}
}
