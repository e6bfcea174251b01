package table

import "testing"

func TestATimeForTheEventsAloneIsAskedAbout(t *testing.T) {
	const dictionary = "[variable]\ndays = { range = [0, 400] }\ndied = { levels = ['no', 'yes'] }"
	survival := Options{FollowUps: []FollowUp{{"days", "died"}}}

	for name, c := range map[string]struct {
		options        Options
		cells, mapping string
		line           string // the first of the hint, or "" for no decision
	}{
		"only deaths have a time":    {survival, "30,yes|,no|45,yes|,no|,no", "", `recode.days = { "" = "…" }`},
		"only survivors have a time": {survival, ",yes|300,no|250,no|280,no", "", `recode.days = { "" = "…" }`},
		"gaps in both":               {options: survival, cells: "30,yes|300,no|45,yes|250,no|,no|,yes"},
		"most are missing in both":   {options: survival, cells: "30,yes|300,no|,no|,yes|,no|,yes"},
		"no survival analysis":       {cells: "30,yes|,no|45,yes|,no|,no"},
		"answered by a time":         {options: survival, cells: "30,yes|,no|45,yes|,no|,no", mapping: `recode.days = { "" = "365" }`},
		"answered by unknown":        {options: survival, cells: "30,yes|,no|45,yes|,no|,no", mapping: `recode.days = { "" = "" }`},
	} {
		t.Run(name, func(t *testing.T) {
			requireDoubt(t, dictionary, c.mapping, c.options, invent("days,died", 120, inTurn(c.cells)), c.line)
		})
	}
}
