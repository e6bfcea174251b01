package table

import (
	"fmt"
	"strings"
	"testing"
)

// TestRowsThatAreNoPatients appends rows to 40 patients, whose ages sum to 2380.
func TestRowsThatAreNoPatients(t *testing.T) {
	numbers := func(i int) string { return fmt.Sprintf("%d,%.1f", 40+i, 20+float64(i*7%39)*0.2786) }
	tables := map[string]string{
		"id":       invent("id,age,bmi,sex", 40, func(i int) string { return fmt.Sprint("P-", i, ",", numbers(i), ",", "fm"[i%2:i%2+1]) }),
		"arm":      invent("arm,age,bmi", 40, func(i int) string { return "AB"[i%2:i%2+1] + "," + numbers(i) }),
		"response": invent("response,age,bmi", 40, func(i int) string { return []string{"CR", "PR"}[i%2] + "," + numbers(i) }),
		"name":     invent("name,age,bmi", 40, func(i int) string { return string(rune('A'+i%26)) + "nna," + numbers(i) }),
		"numbers":  invent("age,bmi", 40, numbers),
	}
	sum := 0.0
	for i := range 40 {
		x, _ := parseNumber([]byte(strings.Split(numbers(i), ",")[1]), '.')
		sum += x
	}
	total := fmt.Sprintf("2380,%.1f", sum)
	mean := fmt.Sprintf("59.5,%.2f", sum/40)

	for _, c := range []struct {
		table, below string
		patients     int
	}{
		{"id", "Total," + total + ",", 40},
		{"id", ",,,\nMittelwert:,60,25,\nSD,11.7,3.2,\nMin,40,20,\nMax,79,30.6,", 40},
		{"id", "Total (n = 40),,,", 40},
		{"id", "合計," + total + ",", 40},
		{"id", "," + total + ",", 40},
		{"id", "," + mean + ",", 40},
		{"id", "Source: the registry of 2024,,,", 40},
		{"id", "Exported:,2025-01-31,,", 40},
		{"id", "Ward B,,,\nP-40,50,22,f\nSubtotal,50,22,\nP-41,51,23,m", 42},
		{"arm", "B Total,1200,500\nGrand Total," + total, 40},
		{"arm", "Mean," + mean + "\nSD,11.7,3.2", 40},
		{"numbers", total, 40},
		{"numbers", mean, 40},

		{"id", "P-40,,,", 41},
		{"id", "SUM-40,50,22,f", 41},
		{"id", "P-40," + mean + ",f", 41},
		{"id", ",50,22,", 41},
		{"response", "SD,50,22", 41},
		{"name", "Max,50,22", 41},
		{"name", "Total hip replacement,50,22", 41},
		{"numbers", "60,25", 41},
		{"numbers", "999,25", 41},
	} {
		_, report := readText(t, "[variable]\nage = { range = [0, 9999] }", "", tables[c.table]+c.below+"\n")
		a := report.Account
		others := 0
		for _, other := range a.Others {
			others += other.Rows
		}
		if report.Rows != c.patients || a.Rows != 42+strings.Count(c.below, "\n") || a.Used+others != a.Rows {
			t.Errorf("%s with %q: %s", c.table, c.below, a)
		}
		if c.patients == 40 && len(report.Notes([]string{})) == 0 {
			t.Errorf("%s with %q: no note", c.table, c.below)
		}
	}

	if _, report := readText(t, crpOnly, "totals = 'keep'", tables["id"]+"Total,"+total+",\n"); report.Rows != 41 {
		t.Errorf("totals = keep: %s", report.Account)
	}
}

func TestGroupTitles(t *testing.T) {
	body := invent("", 20, func(i int) string { return fmt.Sprint("P", i, ",", 40+i, ",", "fm"[i%2:i%2+1], ",", 20+i, ",no") })
	for head, want := range map[string]string{
		"Patient,,,Outcome,\nid,age,sex,bmi,died":                              "id age sex bmi died",
		"Report\nPatient,Patient,Patient,Outcome,Outcome\nid,age,sex,bmi,died": "id age sex bmi died",
		"id,Baseline,,,died\n,age,sex,bmi,\n,years,,kg/m2,":                    "id age sex bmi died",
		"id,Baseline,,,\n,age,sex,bmi,died":                                    "id age sex bmi died",
		"id,age,sex,bmi,died\n,years,,kg/m2,":                                  "id age sex bmi died",
		",age,sex,bmi,died\ntext,years,code,kg/m2,flag":                        " age sex bmi died",
	} {
		s, err := newSheet([]byte(head+body), &Mapping{})
		if err != nil || strings.Join(s.names, " ") != want || s.rows != 20 {
			t.Errorf("%q: %q, %v", head, s.names, err)
		}
	}

	// A table.toml that was written when the titles were taken for names keeps working.
	table, report := readText(t, crpOnly, "column.crp = 'Outcome'", "Patient,,,Outcome,\nid,age,sex,bmi,died"+body)
	if report.Err() != nil || table.Columns["crp"][0] != 20 {
		t.Error(report.Text(false))
	}
}
