package outcome

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"consilium/model/table"
)

func TestOnlyThePrivateMethodTakesASingleLevelOrManyColumns(t *testing.T) {
	var codes []string
	for code := range 30 {
		codes = append(codes, fmt.Sprint("C", code))
	}
	var wide []table.Variable
	for i := range 10 {
		wide = append(wide, table.Variable{Name: fmt.Sprint("diag_", i), Levels: codes})
	}

	for refusal, inputs := range map[string][]table.Variable{
		"stage has a single level": {{Name: "stage", Levels: []string{"II"}}},
		"need 290 columns":         wide,
	} {
		died := table.Variable{Name: "died", Levels: []string{"no", "yes"}}
		data := Data{Dictionary: &table.Dictionary{Variables: append(slices.Clone(inputs), died)}}

		m, err := Resolve(data, Spec{Request: Request{Term: "died", IsPrivate: true}})
		if err != nil || len(m.Inputs()) != len(inputs) {
			t.Errorf("a private model of %s and the rest: got %+v, %v", inputs[0].Name, m, err)
		}
		if _, err := Resolve(data, Spec{Request: Request{Term: "died"}}); err == nil || !strings.Contains(err.Error(), refusal) {
			t.Errorf("an exact model: got %v, want %q", err, refusal)
		}
	}
}
