package outofrange

import (
	"fmt"
	"math"
	"slices"

	"consilium/internal/base/words"
	"consilium/model/nnetcall"
	"consilium/model/table"
)

// MergedStages is an ordered input that a network takes to say the same as a flag, which it does not in a hospital's table. --outcome
// merges the stages that a flag tells apart, or leaves out a flag that a stage determines. The proposer's table alone decides on that, and
// may only show a local habit.
type MergedStages struct {
	Input   string
	Warning string // for lay readers
}

// MergedConsent begins the code of the consent that a partner's approval needs in that case. The input's name follows.
const MergedConsent = "merged:"

// FindMergedStages returns the merged stages that a hospital's table contradicts.
func FindMergedStages(t *table.Table, questions []string) (found []MergedStages) {
	call, _ := nnetcall.Only(questions)
	lists := call.Lists()
	subtracted, _ := call.Subtracted()
	for _, stage := range t.Dictionary.Entries(nil) {
		if lists[nnetcall.Ordered][stage.Name] == nil || slices.Contains(subtracted, stage.Name) {
			continue
		}

		by := lists[nnetcall.MergedBy][stage.Name]
		if len(by) != 1 || !isFlag(t, by[0]) {
			found = append(found, findLostFlag(t, stage, subtracted)...)
			continue
		}
		if c := crossTabulate(t, by[0], stage.Name); c.exceptions >= minNotable && !c.isDetermined() {
			warning := fmt.Sprintf("%s: the model tells %s apart only by %s, which does not follow it in your table. That can make the "+
				"model wrong, so ask the proposer to add `--without %s`.",
				label(stage), words.And(lists[nnetcall.Merged][stage.Name]), label(t.Dictionary.Entries(by)[0]), words.Shell(by[0]))
			found = append(found, MergedStages{stage.Name, warning})
		}
	}
	return found
}

// findLostFlag returns the first of some subtracted flags that a stage determines, if patients with its rarer value lack the stage. They
// would get the commonest stage, which contradicts their flag.
func findLostFlag(t *table.Table, stage table.Entry, subtracted []string) []MergedStages {
	for _, name := range subtracted {
		if !isFlag(t, name) {
			continue
		}

		c := crossTabulate(t, name, stage.Name)
		if other := 1 - c.typical; c.unstaged[other] >= minNotable && c.staged != [2]int{} && c.isDetermined() {
			warning := fmt.Sprintf("%s is missing in %s with %s = %s, which the study leaves out. They would get the commonest answer, so "+
				"fill these gaps, or ask the proposer to add `--without %s`.", label(stage), words.Count(c.unstaged[other], "row"),
				label(t.Dictionary.Entries([]string{name})[0]), t.Dictionary.Find(name).Levels[other], words.Shell(stage.Name))
			return []MergedStages{{stage.Name, warning}}
		}
	}
	return nil
}

// minNotable is the number of rows from which a flag's departure from its stage needs a consent.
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
