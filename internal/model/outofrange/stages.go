package outofrange

import (
	"fmt"
	"math"
	"slices"

	"consilium/internal/base/words"
	"consilium/internal/model/nnetcall"
	"consilium/model/table"
)

// DescribeLostFlags warns a hospital that records a flag which a network subtracts, but mostly lacks one of its ordered inputs. --outcome
// leaves out a flag that a stage determines, and the call does not say which flag has yielded to which input.
func DescribeLostFlags(t *table.Table, questions []string) (sentences []string) {
	call, _ := nnetcall.Only(questions)
	subtracted, _ := call.Subtracted()
	ordered := call.Lists()[nnetcall.Ordered]

	for _, stage := range t.Dictionary.Entries(nil) {
		if ordered[stage.Name] == nil || slices.Contains(subtracted, stage.Name) {
			continue
		}

		var flags []string
		for _, name := range subtracted {
			if v := t.Dictionary.Find(name); v != nil && len(v.Levels) == 2 && mostlyLacks(t, stage.Name, name) {
				flags = append(flags, label(t.Dictionary.Entries([]string{name})[0]))
			}
		}
		if flags != nil {
			sentences = append(sentences, fmt.Sprintf("%s has no usable value for most of your patients. Your table has %s, which the study "+
				"leaves out. If that says part of the same, the model learns neither from your patients.", label(stage), words.And(flags)))
		}
	}
	return sentences
}

// mostlyLacks reports whether most of the rows with a value of a flag have none of an input.
func mostlyLacks(t *table.Table, input, flag string) bool {
	var recorded, lacking int
	for row, x := range t.Columns[flag] {
		if math.IsNaN(x) {
			continue
		}

		recorded++
		if math.IsNaN(t.Columns[input][row]) {
			lacking++
		}
	}
	return 2*lacking > recorded
}
