package analysis

import (
	"fmt"
	"math"
	"strings"
	"testing"

	"consilium/model/table"
)

// withRareLevel leaves the last level of a category to a single patient.
func withRareLevel(name string) []*table.Table {
	tables := clinicTables(0)
	last := float64(len(clinic.Find(name).Levels) - 1)
	for _, rows := range tables {
		for i, level := range rows.Columns[name] {
			rows.Columns[name][i] = min(level, last-1)
		}
	}
	tables[0].Columns[name][1] = last
	return tables
}

// advisedCall returns the argument of --ask in a text, or "".
func advisedCall(text string) string {
	_, call, _ := strings.Cut(text, "--ask '")
	call, _, _ = strings.Cut(call, "'")
	return call
}

func TestARehearsalNamesANetworkThatAStudyAccepts(t *testing.T) {
	rare := withRareLevel("ASA class")
	for _, c := range []struct {
		tables              []*table.Table
		asked, says, passes string
	}{
		{clinicTables(0), "., hidden = 7", "", ""},
		{clinicTables(0), "., hidden = 20", "the network has 121 weights", "., hidden = 7"},
		{clinicTables(0), "., hidden = c(20, 3), test = 0", "weights", "., hidden = c(9, 3), test = 0"},
		{rare, "., hidden = 20", "ASA class = III", ". - `ASA class`, hidden = 11"},
		{rare, `., missing = "typical"`, "ASA class = III", ". - `ASA class`, missing = \"typical\""},
		{rare, "`ASA class` + log(crp)", "ASA class = III", "log(crp)"},
		{rare, `., missing = "typical", simplify = TRUE`, "", ""},
		{clinicTables(0), `., missing = "typical", simplify = TRUE`, "", ""},
		{rare, ".^2", "no smaller network", ""},
		{withRareLevel("died"), ".", "no smaller network", ""},
		{clinicTables(0.3), "., hidden = 7", "weights", `., hidden = 7, missing = "typical"`},
		{clinicTables(0.65), "age + crp", "lack age or crp", `age + crp, missing = "typical"`},
	} {
		all := Together{question(t, "nnet(died ~ "+c.asked+", rounds = 1)", Context{Dictionary: clinic})}
		known := all.With(Known{}, 0, Known(all[0].checkRules(c.tables)))
		answers := make([]Answer, 1)
		all.Remedy(answers, known, c.tables)

		text := answers[0].Refused
		call := advisedCall(text)
		got := strings.TrimSuffix(strings.NewReplacer("nnet(died ~ ", "", ", rounds = 1", "").Replace(call), ")")
		if !strings.Contains(text, c.says) || c.says == "" && text != "" || got != c.passes {
			t.Errorf("%s: got %q, want %q and the advice %q", c.asked, text, c.says, c.passes)
		} else if call != "" && askClinic(t, call, c.tables).Model == nil {
			t.Errorf("%s: a study refuses the advised %s", c.asked, call)
		}
	}
}

func TestRefusalsLeadToANetworkThatPasses(t *testing.T) {
	tables := withRareLevel("ASA class")
	call := "nnet(died ~ ., hidden = 20, rounds = 1)"
	for _, rule := range []string{"ASA class = III", "81 weights"} {
		why := askClinic(t, call, tables).Refused
		if !strings.Contains(why, rule) {
			t.Fatalf("%s: got the refusal %q, want %q", call, why, rule)
		}
		call = advisedCall(why)
	}
	if a := askClinic(t, call, tables); a.Model == nil {
		t.Errorf("%s: %s", call, a.Refused)
	}
}

func TestASubtractedVariableKeepsItsGroupsWhileATermUsesIt(t *testing.T) {
	for _, right := range []string{"age * `ASA class` - `ASA class`", ". - `ASA class` + I(`ASA class` == 'III')"} {
		if a := askClinic(t, "nnet(died ~ "+right+", rounds = 1)", withRareLevel("ASA class")); !strings.Contains(a.Refused, "too few") {
			t.Errorf("%s: got the refusal %q, want one for the single patient", right, a.Refused)
		}
	}
}

func TestAdviceInANetworksNote(t *testing.T) {
	const keep = `lack age or crp are left out, and missing = "typical"`
	for _, c := range []struct {
		call, advice string
		given        bool
	}{
		{"age + crp", keep, true},
		{"age * crp", keep, false},
	} {
		a := askClinic(t, "nnet(died ~ "+c.call+", rounds = 2)", clinicTables(0.1))
		if a.Refused != "" || strings.Contains(a.Note, c.advice) != c.given {
			t.Errorf("%s: got %q, want the advice %q: %v", c.call, a.Refused+a.Note, c.advice, c.given)
		}
	}
}

func TestASubtractedConditionKeepsItsGroupsInsideANumber(t *testing.T) {
	tables := clinicTables(0)
	tables[0].Columns["crp"][1] = math.NaN()
	tables[0].Columns["age"][1] = 105

	for _, model := range []string{
		"died ~ age + I(age + is.na(crp)*age) + is.na(crp) - is.na(crp)",
		"died ~ age + I(age + is.na(crp)*age) - is.na(crp)",
		"died ~ age + I(age + (age > 100)) - I(age > 100)",
		"I(age + is.na(crp)) ~ died - is.na(crp)",
	} {
		if a := askClinic(t, "nnet("+model+", rounds = 1)", tables); !strings.Contains(a.Refused, "concerns too few") {
			t.Errorf("%s: got the refusal %q, want one for the single patient", model, a.Refused)
		}
	}
}

func TestARefusalAdvisesToSimplify(t *testing.T) {
	tables := withRareLevel("ASA class")
	call := advisedCall(askClinic(t, "nnet(died ~ ., hidden = 20, rounds = 1, missing = 'typical')", tables).Refused)
	if a := askClinic(t, call, tables); a.Model == nil || !strings.Contains(call, "~ ., hidden = 20") {
		t.Errorf("%s: got the refusal %q, want a model for the same formula and units", call, a.Refused)
	}
}

func TestAdviceAdmitsThatItDropsInputsBlindly(t *testing.T) {
	d := &table.Dictionary{Variables: []table.Variable{numeric("y", 0, 99, 1)}}
	for i := range 30 {
		d.Variables = append(d.Variables, numeric(fmt.Sprint("x", i), 0, 99, 1))
	}
	rows := &table.Table{Dictionary: d, Rows: 20, Columns: map[string][]float64{}}
	for i, v := range d.Variables {
		for row := range rows.Rows {
			rows.Columns[v.Name] = append(rows.Columns[v.Name], float64((row*(i+1)+i)%97))
		}
	}

	why := ask(t, question(t, "nnet(y ~ ., test = 0, rounds = 1)", Context{Dictionary: d}), []*table.Table{rows, rows, rows})[0].Refused
	if !strings.Contains(advisedCall(why), "- x29") || !strings.HasSuffix(why, "whatever they tell") {
		t.Errorf("the refusal is %q", why)
	}
}

func TestOnlyARuleThatCanBeLiftedCountsAsBroken(t *testing.T) {
	const allowed, rare = "lm(age ~ crp)", "lm(age ~ `ASA class`)"
	tables := withRareLevel("ASA class")

	for _, c := range []struct {
		texts             []string
		isRefused, breaks bool
	}{
		{[]string{allowed}, false, false},
		{[]string{rare}, true, true},
		{[]string{allowed, rare}, true, true},
		{[]string{"nnet(died ~ age + crp, hidden = 40, rounds = 1)"}, true, false}, // no hospital can lift the limit on weights
	} {
		var all Together
		for _, text := range c.texts {
			all = append(all, question(t, text, Context{Dictionary: clinic}))
		}

		known := learn(t, all, tables)
		why := all.Answer(known)[len(all)-1].Refused
		if got := all.BreaksRule(known); got != c.breaks || (why != "") != c.isRefused {
			t.Errorf("%q: BreaksRule is %t beside the refusal %q", c.texts, got, why)
		}
	}
}
