package outcome

import (
	"strings"
	"testing"
)

func TestAProposerReadsWhichStagesAreMerged(t *testing.T) {
	for level, want := range map[string]bool{"III": true, "not tested": false} {
		got := strings.Join(DescribeMergedStages(`nnet(y ~ ., ordered = list(stage = c("I", "II", "III")), `+
			`merged = list(stage = c("I", "`+level+`")), merged_by = list(stage = c("referred")))`), " ")
		if (got != "") != want || want && !strings.Contains(got, "stage = I and III apart only by referred") {
			t.Errorf("merged with %s: got %q, want a remark: %v", level, got, want)
		}
	}
}
