package table

import (
	"slices"
	"strings"
	"testing"
)

// describePairs returns each variable's header, after ? if a person has to confirm it. It has ! for an ambiguity, and - for none.
func describePairs(variables []SoughtVariable, headers []string) (all []string) {
	for _, m := range PairHeadings(variables, headers, OtherUnit) {
		switch {
		case m.Closeness >= OtherUnit:
			all = append(all, "-")
		case m.IsAmbiguous:
			all = append(all, "!")
		case m.Closeness.IsCertain():
			all = append(all, headers[m.Columns[0]])
		default:
			all = append(all, "?"+headers[m.Columns[0]])
		}
	}
	return all
}

func TestPairsDependOnNoOrder(t *testing.T) {
	weights := []SoughtVariable{{"weight", "Weight", "kg"}, {"weight_2", "Weight", ""}}
	pressures := []SoughtVariable{{"bp", "BP", "sys"}, {"bp_2", "BP", "dia"}}
	written := []SoughtVariable{{"asa_class", "", ""}, {"crp", "C-reactive protein", "mg/l"}}

	for _, c := range []struct {
		variables     []SoughtVariable
		headers, want string
	}{
		{weights, "WEIGHT|WEIGHT [KG]", "WEIGHT [KG]|WEIGHT"},
		{weights, "weight_2|weight", "weight|weight_2"},
		{weights, "Weight", "-|Weight"},
		{weights[:1], "Weight|Weight (kg)", "Weight (kg)"},
		{weights[:1], "Weight (lb)|Gewicht (g)", "-"},
		{weights[:1], "Weight|WEIGHT", "!"},
		{weights[1:], "Weight (kg)", "?Weight (kg)"},
		{pressures, "bp_dia|bp_sys", "?bp_sys|?bp_dia"},
		{pressures, "BP upper|BP lower", "!|!"},
		{written, "ASA class|CRP (mg/L)", "ASA class|CRP (mg/L)"},
		{written, "ASA clas|CRP (mg/dl)", "?ASA clas|-"},
		{written[1:], "CRP mg/dl", "-"},
		{[]SoughtVariable{{"dose", "Dose", "mU"}}, "Dose (MU)", "-"},
		{[]SoughtVariable{{"neut", "NEUT#", ""}}, "NEUT (%)", "-"},
		{[]SoughtVariable{{"cd8_cells", "CD8+ cells", ""}}, "CD8- cells", "-"},
		{[]SoughtVariable{{"sofa_1", "SOFA 1", ""}}, "SOFA 3", "-"},
		{[]SoughtVariable{{"age", "", "years"}}, "Alter (Jahre)", "?Alter (Jahre)"},
		{[]SoughtVariable{{"Age", "Age", ""}, {"age", "Age", ""}}, "AGE", "AGE|AGE"},
		{[]SoughtVariable{{"T", "", ""}, {"t", "", ""}}, "t", "-|t"},
	} {
		variables := slices.Clone(c.variables)
		headers := strings.Split(c.headers, "|")
		want := strings.Split(c.want, "|")
		for range 2 {
			for range 2 {
				if got := describePairs(variables, headers); !slices.Equal(got, want) {
					t.Errorf("%v in %q: got %q, want %q", variables, headers, got, want)
				}
				slices.Reverse(headers)
			}
			slices.Reverse(variables)
			slices.Reverse(want)
		}
	}
}
