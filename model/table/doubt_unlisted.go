package table

import (
	"fmt"
	"math"
	"slices"

	"consilium/internal/base/words"
)

// DoubtUnlistedFlags asks about each flag of which most values are neither a level nor among the texts that the hospital is sure to
// nominate. Its own words for yes and no would share one weight, and the flag would say nothing.
func (r *Report) DoubtUnlistedFlags(t *Table, m *Mapping, nominated map[string][]string) {
	for i, f := range r.Findings {
		v := t.Dictionary.Find(f.Variable)
		if f.unknownTexts == nil || f.Decide || t.Unlisted[f.Variable] == nil || len(v.Levels) != 2 || v.isLabel() {
			continue
		}

		levels := v.Open()
		for _, text := range nominated[v.Name] {
			levels.Add(text)
		}
		column := t.WithLevelsOf(&levels.Variable)

		// A hospital that uses both levels has further ones, and no words of its own. A private draft lists only the commonest.
		uses := func(level float64) bool {
			return CountValues(column, func(x float64) bool { return x == level }) >= minSharers
		}
		if uses(0) && uses(1) {
			continue
		}

		// A single word, or one for a missing value, has the shared weight to itself.
		var own []string
		for _, one := range f.unknownTexts {
			if _, isLevel := levels.Find(one.text); !isLevel && one.enough() && !meansUnknown(one.text) {
				own = append(own, one.text)
			}
		}
		unlisted := CountValues(column, IsUnlisted)
		if len(own) < 2 || unlisted < minToJudge || unlisted <= len(column)-CountValues(column, math.IsNaN) {
			continue
		}

		own = slices.Clip(own[:min(len(own), maxDraftedLevels)])
		answers := []Answer{
			{fmt.Sprintf(`they mean %s, or "" for missing`, words.Or(tomlTexts(v.Levels))), m.KeyedBy(t.Dictionary).recodeLine(v.Name, own, "…")},
			{"the study can do without this column", columnLine(v.Name, "")},
		}
		r.Findings[i] = Finding{
			Variable: v.Name,
			Message:  fmt.Sprintf("has mostly %s, which the study cannot tell apart", words.And(tomlTexts(own))),
			Hint:     describeAnswers(answers),
			Answers:  answers,
		}.asDoubt()
	}
}
