package questions_test

import (
	"testing"

	"consilium/internal/test/long"
	"consilium/internal/test/require"
	"consilium/model/analysis"
	"consilium/model/table"
)

// A year that interacts is fitted on shares also among seven hospitals, whose field has less room than that of four.
func TestYearAmongSevenHospitals(t *testing.T) {
	long.SkipIfShort(t)

	c := sweptWard(t)
	c.rescale("age", 0.1, 2015)
	all := together(c.hospitals...)
	c.hospitals = make([]*table.Table, 7)
	for h := range c.hospitals {
		c.hospitals[h] = all.Select(func(row int) bool { return row%7 == h })
	}

	texts := []string{"lm(bmi ~ age*arm)"}
	if long.Run() {
		texts = append(texts, "glm(died ~ age*arm, binomial)")
	}
	for _, text := range texts {
		want, err := answerBySums(ask(t, analysis.Context{Dictionary: c.dictionary}, text), c)
		require.NoError(t, err)
		got, _ := answered(t, analysis.Context{Dictionary: c.dictionary}, c.hospitals, text)
		near(t, text, got.Terms, want.Terms)
	}
}
