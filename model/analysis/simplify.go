package analysis

import (
	"fmt"
	"slices"
	"strings"

	"consilium/internal/base/words"
	"consilium/model/analysis/internal/engine"
	"consilium/model/analysis/internal/num"
	"consilium/model/table"
)

// A network with simplify = TRUE gives up the columns and units for which it would be refused. Its patients stay those of the approved
// call, also if an input goes whose invalid values have excluded some. So nothing is counted twice, and the comparison with earlier
// studies holds. Never read the call again without that input, as [Question.amended] does: two counts would differ by those patients.

func (q *Question) simplifies() bool { return q.network() != nil && q.network().Simplifies }

// enforcersStep counts the hospitals that apply the rule on groups. One that has lifted it must train the same network as they do.
func (q *Question) enforcersStep() engine.Step {
	if !q.simplifies() {
		return engine.Step{}
	}
	return engine.StoreCounts(keyEnforcers, 1, func(*table.Table) []float64 { return []float64{num.Indicator(!q.exact)} })
}

// findUnused returns the groups to give up, once all sizes are known. It returns nil if no input would remain.
func (q *Question) findUnused(state engine.State) (unused []float64) {
	if !q.simplifies() {
		return nil
	}

	remains := false
	for _, name := range q.network().Inputs() {
		var all, thin []float64 // thin levels are small or empty, and must not become the reference
		isSmall, canJoin, largeLevels := false, true, 0
		for i, g := range q.spec.Groups {
			if g.Inner || g.Variable().Name != name {
				continue
			}
			all = append(all, float64(i))
			small := q.spec.TooSmall(state, i) != ""
			isSmall = isSmall || small
			switch {
			case g.IsDerived():
				canJoin = canJoin && !small
			case small || q.spec.Size(state, i).Hospitals() == 0:
				thin = append(thin, float64(i))
			default:
				largeLevels++
			}
		}

		switch {
		case !isSmall:
			remains = true
		case canJoin && largeLevels >= 2:
			remains = true
			unused = append(unused, thin...)
		default:
			unused = append(unused, all...)
		}
	}

	if !remains {
		return nil
	}
	return unused
}

func isUnused(state engine.State, group int) bool {
	return slices.Contains(state[keyUnused], float64(group))
}

// keeps reports whether a result of simplified still distinguishes a level, or uses a number.
func (q *Question) keeps(v *table.Variable, level int) bool {
	return !slices.ContainsFunc(q.unused, func(i float64) bool {
		g := q.spec.Groups[int(i)]
		return g.Variable().Name == v.Name && (g.Levels == nil || g.Levels[0].Index == level)
	})
}

// removeJoinedLevels keeps a model from predicting for them: stage IV must not get the risk of stage I.
func (q *Question) removeJoinedLevels(d *table.Dictionary) {
	for i, v := range d.Variables {
		kept := func(texts []string) (some []string) {
			for level, text := range texts {
				if q.keeps(&v, level) {
					some = append(some, text)
				}
			}
			return some
		}
		if q.unused != nil && kept(v.Levels) != nil {
			d.Variables[i].Levels, d.Variables[i].Codes = kept(v.Levels), kept(v.Codes)
		}
	}
}

// simplified is [Question.given] for such a network.
func (q *Question) simplified(state engine.State) *Question {
	own, spec := *q, *q.spec
	if own.approved == nil {
		own.approved = q.network()
	}
	own.unused = state[keyUnused]
	spec.Method = own.approved.Narrowed(state, own.keeps)
	own.spec = &spec
	return &own
}

// describeSimplification says what a result of simplified has given up, or returns "".
func (q *Question) describeSimplification() string {
	if q.approved == nil {
		return ""
	}

	var changes []string
	for _, name := range q.approved.Inputs() {
		var joined, kept []string
		if v := q.context.Dictionary.Find(name); v != nil {
			for i, level := range v.Levels {
				if q.keeps(v, i) {
					kept = append(kept, level)
				} else {
					joined = append(joined, level)
				}
			}
		}

		if !slices.Contains(q.network().Inputs(), name) {
			changes = append(changes, name+" is left out")
		} else if joined != nil {
			changes = append(changes, fmt.Sprintf("%s = %s counts as %s in the training, and gets no prediction", name, words.Or(joined), kept[0]))
		}
	}

	switch hidden := q.network().Hidden(); {
	case slices.Equal(hidden, q.approved.Hidden()):
	case hidden == nil:
		changes = append(changes, "there is no hidden layer")
	default:
		changes = append(changes, fmt.Sprintf("the hidden units are %v instead of %v", hidden, q.approved.Hidden()))
	}
	return strings.Join(changes, "; ")
}
