package table

import (
	"fmt"
	"strings"
	"testing"

	"consilium/internal/test/require"
)

func TestAColumnInDoubtIsNamed(t *testing.T) {
	for _, c := range []struct{ header, mapping, want string }{
		{"Weight,WEIGHT", "", `weight: its column is ambiguous, since "Weight" and "WEIGHT" fit equally well`},
		{"Weight (kg),weight", "", `"Weight (kg)" and "weight" fit equally well`},
		{"Weight (st),dose", "", `"Weight (st)" has another unit`},
		{"Weight (g),dose", "", "column.weight = \"`Weight (g)` / 1000\""},
		{"Gewicht,age", "column.dose = 'Gewicht'", `column.weight = "…"`},
		{"weight,age", "column.dose = 'weight'", "<nil>"},
	} {
		d, m := parse(t, "[variable]\nweight = {label = 'Weight', unit = 'kg', range = [0, 200]}\ndose = {range = [0, 200]}", c.mapping)
		_, report, err := Read([]byte(c.header+"\n70,71\n80,81\n"), m, d)
		require.NoError(t, err)
		if got := fmt.Sprint(report.Err()); !strings.Contains(got, c.want) {
			t.Errorf("%s: got %s, want %s", c.header, got, c.want)
		}
	}
}

func TestAStudyAsksAboutTheDecimalCommaOfUnusedColumns(t *testing.T) {
	d, m := parse(t, "[variable]\ngrams = {range = [0, 6000]}", "")
	_, report, err := Read([]byte("grams\tph\n3.882\t7,3\n2.950\t7,4\n"), m, d)
	require.NoError(t, err)
	if got := fmt.Sprint(report.Err()); !strings.Contains(got, `decimal = ","`) {
		t.Errorf("got %s, want a decision on the decimal mark", got)
	}
}

func TestAMissingColumnNamesAGuessedEncoding(t *testing.T) {
	d, _ := parse(t, "[variable]\nage = { range = [0, 120] }", "")
	const inGBK = "\xc4\xea\xc1\xe4,sex\n60,f\n"
	for _, c := range []struct {
		file    string
		mapping Mapping
		isNamed bool
	}{
		{inGBK, Mapping{}, true},
		{inGBK, Mapping{Column: map[string]string{"age": "年龄"}}, true},
		{inGBK, Mapping{Encoding: "windows-1252"}, false},
		{"years,town\n60,K\xf6ln\n", Mapping{}, false},
		{"Größe,sex\n160,f\n", Mapping{}, false},
	} {
		_, report, err := Read([]byte(c.file), &c.mapping, d)
		if err == nil {
			err = report.Err()
		}
		if err == nil || strings.Contains(err.Error(), "encoding was guessed") != c.isNamed {
			t.Errorf("%q with %+v: %v", c.file, c.mapping, err)
		}
	}

	rows, report, err := Read([]byte(inGBK), &Mapping{Encoding: "gbk", Column: map[string]string{"age": "年龄"}}, d)
	require.NoError(t, err)
	require.NoError(t, report.Err())
	if got := rows.Columns["age"][0]; got != 60 {
		t.Errorf("with the advice, age is %v, want 60", got)
	}
}
