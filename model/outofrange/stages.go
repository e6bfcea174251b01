package outofrange

import (
	"fmt"
	"maps"
	"math"
	"slices"

	"consilium/internal/base/words"
	"consilium/model/nnetcall"
	"consilium/model/table"
)

// DescribeLostFlags warns a hospital that records a flag which a network subtracts, but often lacks one of its ordered inputs. --outcome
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
			if !isFlag(t, name) {
				continue
			}

			flag := label(t.Dictionary.Entries([]string{name})[0])
			c := crossTabulate(t, name, stage.Name)
			if other := 1 - c.typical; c.mayStandIn() {
				flags = append(flags, flag)
			} else if c.unstaged[other] >= minNotable && c.isDetermined() {
				sentences = append(sentences, fmt.Sprintf("%s is missing in %s with %s = %s, which the study leaves out. They get the commonest "+
					"answer, which can make the model wrong. Ask your data team to fill these gaps.",
					label(stage), words.Count(c.unstaged[other], "row"), flag, t.Dictionary.Find(name).Levels[other]))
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

// MergedStages is an ordered input whose stages a network has merged for the sake of a flag, which does not tell them apart in a
// hospital's table. The proposer's table alone decides on that, and may only show a local habit.
type MergedStages struct {
	Input, Flag string
	Warning     string // for lay readers
}

// MergedConsent begins the code of the consent that a partner's approval needs in that case. The input's name follows.
const MergedConsent = "merged:"

// FindMergedStages returns the merged stages that a hospital's table contradicts.
func FindMergedStages(t *table.Table, questions []string) (found []MergedStages) {
	call, _ := nnetcall.Only(questions)
	lists := call.Lists()
	for _, stage := range t.Dictionary.Entries(nil) {
		by := lists[nnetcall.MergedBy][stage.Name]
		if lists[nnetcall.Ordered][stage.Name] == nil || len(by) != 1 || !isFlag(t, by[0]) {
			continue
		}

		if c := crossTabulate(t, by[0], stage.Name); c.exceptions >= minNotable && !c.isDetermined() {
			warning := fmt.Sprintf("%s: the model tells %s apart only by %s, which does not follow it in your table. That can make the "+
				"model wrong, so ask the proposer to add `--without %s`.",
				label(stage), words.And(lists[nnetcall.Merged][stage.Name]), label(t.Dictionary.Entries(by)[0]), words.Shell(by[0]))
			found = append(found, MergedStages{stage.Name, by[0], warning})
		}
	}
	return found
}

// minNotable is the number of rows from which a flag's departure from its stage deserves a warning.
const minNotable = 5

func isFlag(t *table.Table, name string) bool {
	v := t.Dictionary.Find(name)
	return v != nil && len(v.Levels) == 2
}

// crossTable counts the rows that have a value of a flag.
type crossTable struct {
	staged, unstaged [2]int // by the flag's value
	exceptions       int    // staged rows with the value that is rarer at their stage
	typical          int    // the flag's usual value at the commonest stage, which fills the gaps
}

func crossTabulate(t *table.Table, flag, stage string) (c crossTable) {
	flagsByStage := map[float64][2]int{}
	for row, x := range t.Columns[flag] {
		switch level := t.Columns[stage][row]; {
		case math.IsNaN(x):
		case math.IsNaN(level):
			c.unstaged[int(x)]++
		default:
			c.staged[int(x)]++
			flags := flagsByStage[level]
			flags[int(x)]++
			flagsByStage[level] = flags
		}
	}

	var most [2]int
	for _, flags := range flagsByStage {
		c.exceptions += min(flags[0], flags[1])
		most = [2]int{max(most[0], flags[0]), max(most[1], flags[1])}
	}
	if most[1] > most[0] {
		c.typical = 1
	}
	return c
}

// isDetermined reports whether the stage gives the flag, with few exceptions even beside the flag's rarer value.
func (c crossTable) isDetermined() bool { return 10*c.exceptions <= min(c.staged[0], c.staged[1]) }

// mayStandIn reports whether most rows have no stage, and the others do not show that the two are unrelated: their stage gives at least
// nine in ten of them their flag.
func (c crossTable) mayStandIn() bool {
	both := c.staged[0] + c.staged[1]
	return c.unstaged[0]+c.unstaged[1] > both && 10*c.exceptions <= both
}
