package screening

import (
	"slices"
	"strings"
	"testing"

	"consilium/model/table"
)

func TestOrder(t *testing.T) {
	split := func(list string) []string { return strings.FieldsFunc(list, func(r rune) bool { return r == '|' }) }
	for _, c := range []struct{ name, ordered, others string }{
		{"x", "0|I|IIA|IIB|III|IV|V", "unknown|X"},
		{"x", "Stage I|Stage II|Stage IIIa|Stage IIIc1|Stage IV", "not staged"},
		{"x", "pT1a|pT1b|pT2|pT4", "pTX"},
		{"x", "G1|G2|G3", ""},
		{"tumour_grade", "1 - well|2 - moderate|3 - poor", ""},
		{"gleason", "6|7|9|10", ""},
		{"gleason", "5|6|7|9", ""},
		{"grade", "1 - low|2 - medium|3 - high", "9 - unknown"},
		{"stage", "0|1|2|3|4|5", "9|99"},
		{"x", "0|1|2", "9"},
		{"x", "0|1-2|3-4", "99"},
		{"x", "0|<20|>=20", ""},
		{"child_pugh", "A|B|C", "n/a"},
		{"x", "<5|5-9|10-19|20+", "unknown"},
		{"x", "[0-10)|[10-20)|[90-100)", ""},
		{"x", "(-Inf,-2]|(-2,-1]|(-1,100]|(100, Inf]", ""},
		{"x", "under 1 year|1 to 9 years|10 years or older", ""},
		{"x", "under $11k|$11-$25k|$25-$50k|>$50k", ""},
		{"x", "<18,5|18,5–24,9|≥25", ""},
		{"x", "0-999|1,000-9,999|10,000+", ""},
		{"x", "0|1|2|3+", ""},
		{"x", "None|Mild|Moderate|Severe", ""},
		{"x", "UnderWeight|NormWeight|OverWeight|Obese", ""},
		{"x", "Poor|Fair|Good|Vgood|Excellent", ""},
		{"x", "low|middle|high", "not tested"},
		{"x", "low-risk|intermediate-risk|high-risk|very_high-risk", ""},
		{"x", "well differentiated|moderately differentiated|poorly differentiated", ""},

		{"ward", "", "1|2|3|4"},
		{"grade", "", "0|1|9"},
		{"ward", "", "1|2|4|9"},
		{"ward", "", "A|B|C"},
		{"x", "", "ward 1|ward 2|ward 3"},
		{"x", "", "type I|type II|type III"},
		{"x", "", "I10|I21|I50|E11"},
		{"x", "", "1-2 weeks|3-6 days|7-9 months"},
		{"x", "", "1-5|2-3|4-9"},
		{"x", "", "2020-01|2020-02|2020-03"},
		{"stage", "", "I|II"},
		{"x", "", "low|medium|high|red|green|blue|white"},
	} {
		v := &table.Variable{Name: c.name, Levels: slices.Sorted(slices.Values(split(c.ordered + "|" + c.others)))}
		for range 2 {
			if got := Order(v); !slices.Equal(got, split(c.ordered)) {
				t.Errorf("%s with %q: got %q, want %q", c.name, v.Levels, got, split(c.ordered))
			}
			slices.Reverse(v.Levels)
		}
	}
}
