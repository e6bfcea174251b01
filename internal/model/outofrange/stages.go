package outofrange

import (
	"fmt"
	"maps"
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

	stagesOf := map[string][]string{} // by their flags
	for _, stage := range t.Dictionary.Entries(nil) {
		if ordered[stage.Name] == nil || slices.Contains(subtracted, stage.Name) {
			continue
		}

		var flags []string
		for _, name := range subtracted {
			if v := t.Dictionary.Find(name); v != nil && len(v.Levels) == 2 && mayStandIn(t, name, stage.Name) {
				flags = append(flags, label(t.Dictionary.Entries([]string{name})[0]))
			}
		}
		if flags != nil {
			lost := words.And(flags)
			stagesOf[lost] = append(stagesOf[lost], label(stage))
		}
	}

	for _, flags := range slices.Sorted(maps.Keys(stagesOf)) {
		stages := stagesOf[flags]
		sentences = append(sentences, fmt.Sprintf("%s %s no usable value for most of your patients. Your table has %s, which the study "+
			"leaves out. If that says part of the same, the model learns neither from your patients.",
			words.And(stages), words.Plural(len(stages), "has", "have"), flags))
	}
	return sentences
}

// mayStandIn reports whether most of the rows with a value of a flag have none of a stage, and the others do not show that the two are
// unrelated: their stage gives at least nine in ten of them their flag.
func mayStandIn(t *table.Table, flag, stage string) bool {
	lacking := 0
	flagsByStage := map[float64][2]int{}
	for row, x := range t.Columns[flag] {
		switch level := t.Columns[stage][row]; {
		case math.IsNaN(x):
		case math.IsNaN(level):
			lacking++
		default:
			flags := flagsByStage[level]
			flags[int(x)]++
			flagsByStage[level] = flags
		}
	}

	var both, exceptions int
	for _, flags := range flagsByStage {
		both += flags[0] + flags[1]
		exceptions += min(flags[0], flags[1])
	}
	return lacking > both && 10*exceptions <= both
}
