package study

import (
	"fmt"
	"strings"
	"testing"

	"consilium/protocol"
)

func TestPooledStatisticsAreCheckedWithTheStudy(t *testing.T) {
	const dictionary = "[variable]\nage = { range = [0, 100], step = 1 }\nsex = { levels = [\"f\", \"m\"] }\nscan = { file = [\"png\"] }\n"
	for _, c := range []struct{ top, settings, pooled, want string }{
		{"", "", `"age", "sex"`, ""},
		{"test_fraction = 0\n", "", `"age"`, ""},
		{"test_fraction = 0.33\n", "", `"age"`, "or 0 for a program that calls consilium.pooled"},
		{"test_fraction = 0.33\n", withEpsilon, `"age"`, ""},
		{"", "", `"scan"`, "neither a number nor a category"},
		{"", "", `"age", "age"`, "twice"},
		{"", "variables = [\"sex\"]\n", `"age"`, "add it to variables"},
	} {
		files := map[string]string{"d.toml": dictionary}
		s, err := Parse([]byte("name = \"a\"\ndictionary = \"d.toml\"\n"+c.top+withProgram+c.settings), func(name string) ([]byte, error) {
			if text, found := files[name]; found {
				return []byte(text), nil
			}
			return []byte("pooled = [" + c.pooled + "]\n" + clippingProgram), nil
		})
		if (err == nil) != (c.want == "") || err != nil && !strings.Contains(err.Error(), c.want) {
			t.Errorf("%q with %s: %v, want %q", c.top+c.settings, c.pooled, err, c.want)
		}
		if err == nil && !namesPooled(s) {
			t.Errorf("%q with %s: approvers do not see the variables", c.top+c.settings, c.pooled)
		}
	}
}

func namesPooled(s *Study) bool {
	var b Brief
	plan, err := s.ExternalPlan(protocol.Thresholds{Parties: 4, Dropouts: 1})
	if err == nil {
		s.briefPlan(plan, fourMembers, &b)
	}
	return strings.Contains(strings.ToLower(fmt.Sprint(b.Exact)), "averages of [age")
}

func TestAScalerIsCheckedWithTheStudyAndShownToApprovers(t *testing.T) {
	files := func(name string) ([]byte, error) {
		if name == "d.toml" {
			return []byte("[variable]\nage = { range = [0, 100], step = 1 }\n"), nil
		}
		return []byte("scalers = [['age']]\n" + clippingProgram), nil
	}
	for text, want := range map[string]string{
		withProgram:                            "their exact average",
		withProgram + withEpsilon:              "StandardScaler(bounds=",
		"test_fraction = 0.33\n" + withProgram: "leave out test_fraction",
	} {
		s, err := Parse([]byte("name = 'a'\ndictionary = 'd.toml'\n"+text), files)
		got := fmt.Sprint(err)
		if err == nil {
			got = fmt.Sprint(s.Brief(Members{Self: "Dresden", Thresholds: protocol.Thresholds{Parties: 4}}).Seen)
		}
		if !strings.Contains(got, want) {
			t.Errorf("%q gives %s, want %q", text, got, want)
		}
	}
}
