package nnet

import (
	"slices"

	"consilium/model/analysis/internal/rcall"
	"consilium/model/formula"
	"consilium/model/table"
)

// readCodings reads the options ordered, merged and merged_by. Their variables need not be inputs, so that subtracting one from the
// formula leaves a valid call.
func (n *Network) readCodings(o *rcall.Options) {
	n.ordered = readLists(o, "ordered", `stage = c("I", "II", "III")`, readLevels)
	n.merged = readLists(o, "merged", `receptor = c("negative", "not tested")`, readMergedLevels)
	n.mergedBy = readLists(o, "merged_by", `receptor = c("grade")`, n.readDeterminers)

	if (n.ordered != nil || n.merged != nil) && !n.Simplifies {
		o.Fail(o.Expr, "ordered and merged need simplify = TRUE: add that option, or leave them out")
	}
}

// readLists reads option = list(category = c(…), …), by the categories' names.
func readLists[T any](o *rcall.Options, option, example string, read func(*rcall.Options, *table.Variable, []formula.Expr) []T) map[string][]T {
	list, isGiven := o.Value(option)
	if !isGiven {
		return nil
	}

	isMalformed := func(entry formula.Expr) bool {
		return entry.Kind != formula.Operator || entry.Text != "=" || !rcall.IsCall(entry.Args[1], "c") || len(entry.Args[1].Args) == 0
	}
	if !rcall.IsCall(list, "list") || slices.ContainsFunc(list.Args, isMalformed) {
		o.Fail(list, "%s must be a list of categories, as in %[1]s = list(%s)", option, example)
		return nil
	}

	lists := map[string][]T{}
	for _, entry := range list.Args {
		name := entry.Args[0]
		switch v := o.Dictionary.Find(name.Text); {
		case v == nil || v.Levels == nil || v.Value != nil:
			o.Fail(name, "%s takes only recorded categories of the dictionary: leave out %s", option, name.Text)
		case lists[v.Name] != nil:
			o.Fail(name, "%s names %s twice", option, v.Name)
		default:
			lists[v.Name] = read(o, v, entry.Args[1].Args)
		}
	}
	return lists
}

func readLevels(o *rcall.Options, v *table.Variable, texts []formula.Expr) (levels []int) {
	for _, text := range texts {
		level := slices.Index(v.Levels, text.Text)
		switch {
		case level < 0 || len(text.Args) > 0:
			o.Fail(text, "%s is not a level of %s, which has %q", text, v.Name, v.Levels)
		case slices.Contains(levels, level):
			o.Fail(text, "the level %s of %s is listed twice", text, v.Name)
		}
		levels = append(levels, level)
	}
	return levels
}

func readMergedLevels(o *rcall.Options, v *table.Variable, texts []formula.Expr) []int {
	levels := readLevels(o, v, texts)
	if len(levels) == len(v.Levels) {
		o.Fail(texts[0], "merged leaves no column for %s: subtract it from the formula instead", v.Name)
	}
	return levels
}

func (n *Network) readDeterminers(o *rcall.Options, v *table.Variable, texts []formula.Expr) (names []string) {
	if n.merged[v.Name] == nil {
		o.Fail(texts[0], "merged_by names %s, but merged does not: list its levels there", v.Name)
	}

	for _, text := range texts {
		if other := o.Dictionary.Find(text.Text); other != nil {
			names = append(names, other.Name)
		} else {
			o.Fail(text, "merged_by names %s, which is not in the dictionary", text.Text)
		}
	}
	return names
}

// checkCodings refuses an option for a variable that enters the network only through a term, whose own levels the option would not reach.
func (n Network) checkCodings(c rcall.Call) error {
	for _, input := range n.Inputs() {
		for _, source := range c.Sources(c.Dictionary, input) {
			if source != input && !n.Coding(source).IsPlain() {
				return c.Errorf("ordered and merged do not apply to %s: write %s in its place, or leave it out of these options", input, source)
			}
		}
	}
	return nil
}
