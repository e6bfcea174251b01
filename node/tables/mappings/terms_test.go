package mappings

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"consilium/internal/test/require"
	"consilium/model/table"
)

func TestNewPatientsAreReadInTheTermsThatTheyShow(t *testing.T) {
	d, err := table.ParseDictionary([]byte("[variable]\nage = { range = [18, 110] }\nweight = { range = [40, 120] }\n" +
		"sex = { levels = ['female', 'male'] }"))
	require.NoError(t, err)

	const (
		own, german = "age;weight;sex\n", "Alter;weight;sex\n"
		halved      = "column.weight = 'weight / 2'\n"
		recoded     = halved + "recode.sex = { w = 'female', m = 'male' }\n"
		renamed     = recoded + "column.age = 'Alter'\n"
		comma       = "decimal = ','\n"
	)
	rows := func(n int, row string) string { return strings.Repeat(row+"\n", n) }

	for name, c := range map[string]struct {
		mapping, export, file string
		want                  string // the first weight, or a part of the refusal
	}{
		"like the export":        {renamed, german + "50;160;w", german + "60;100;m", "50"},
		"one fits both":          {halved, own + "50;160;male", own + "60;100;male", "50"},
		"names":                  {renamed, german + "50;160;w", own + "60;100;", "100"},
		"names, but old codes":   {renamed, german + "50;160;w", own + "60;100;w", "no longer be converted"},
		"levels":                 {recoded, own + "50;160;w", own + "60;100;male", "100"},
		"levels, but old names":  {renamed, german + "50;160;w", german + "60;100;male", "50"},
		"levels of both":         {recoded, own + "50;160;w", own + "60;100;male\n61;100;w", "50"},
		"the export's own level": {recoded, own + "50;160;w\n51;170;male", own + "60;100;male", "50"},
		"levels in capitals":     {recoded, own + "50;160;w", own + "60;100;Male", "100"},
		"the export's capitals":  {recoded, own + "50;160;w\n51;170;Male", own + "60;100;male", "50"},
		"a name in lower case":   {"column.weight = 'Weight / 2'", "age;Weight;sex\n50;160;male", own + "60;100;male", "100"},
		"lower case, too heavy":  {"column.weight = 'Weight / 2'", "age;Weight;sex\n50;160;male", own + "60;170;male", "no longer be"},
		"lower case, too light":  {"column.weight = 'Weight / 2'", "age;Weight;sex\n50;160;male", own + "60;70;male", "70"},
		"levels, too light":      {recoded, own + "50;160;w", own + "60;70;male\n61;100;male\n62;60;male", "70"},
		"levels, half too light": {recoded, own + "50;160;w", own + "60;70;male\n61;100;male", "70"},
		"levels, only renamed":   {"column.age = 'Alter'\nrecode.sex = { m = 'male' }", german + "50;80;m", own + "60;100;male", "100"},
		"another header":         {"column.weight = 'lb / 2'\nrecode.sex = { m = 'male' }", "age;lb;sex\n50;160;m", own + "60;100;male", "100"},
		"an added column":        {"column.weight = ''", "age;sex\n50;male", own + "60;100;male", "100"},
		"a barred column":        {"column.weight = ''", own + "50;160;male", own + "60;100;male", "NaN"},
		"an unstated mark":       {halved, own + "50;160,5;male", own + "60;100.5;male", "50.25"},
		"a point":                {comma, own + "50;80,5;male", own + "60;100.5;male", "100.5"},
		"a point, converted":     {comma + halved, own + "50;160,5;male", own + "60;100.5;male", "100.5"},
		"a point, but old names": {comma + renamed, german + "50;160,5;w", german + "60;100.5;w", "50.25"},
		"a point among commas":   {comma + halved, own + "50;160,5;male", own + "60;100,5;male\n61;100.5;male", "50.25"},
		"another separator":      {comma + halved + "separator = ';'", own + "50;160,5;male", "age,weight,sex\n60,100.5,male", "100.5"},
		"nine are too light":     {halved, own + "50;160;male", own + "60;100;male\n" + rows(9, "60;70;male"), "50"},
		"half are too light":     {halved, own + "50;160;male", own + rows(10, "60;100;male\n60;70;male"), "50"},
		"ten are too light":      {halved, own + "50;160;male", own + rows(10, "60;70;male"), "range of weight only without the"},
		"levels, but too heavy":  {recoded, own + "50;160;w", own + rows(10, "60;170;male"), "range of weight only with the"},
	} {
		folder := t.TempDir()
		require.NoError(t, os.WriteFile(filepath.Join(folder, Own), []byte("file = 'rows.csv'\n"+c.mapping), 0o600))
		require.NoError(t, os.WriteFile(filepath.Join(folder, "rows.csv"), []byte(c.export+"\n"), 0o600))
		imported, err := table.ReadMapping(filepath.Join(folder, Own))
		require.NoError(t, err)

		e := Export{Rows: []byte(c.file + "\n"), Needed: []string{"age", "weight", "sex"}, Dictionary: d}
		e.Found.Mapping = &table.Mapping{File: "new.csv"}
		choice, err := Last{Mapping: imported}.Choose(e)
		if err != nil {
			if !strings.Contains(err.Error(), " "+c.want+" ") {
				t.Errorf("%s: %v, want %s", name, err, c.want)
			}
			continue
		}

		if strings.Contains(choice.Warning, "has decimal points") != (name == "an unstated mark") {
			t.Errorf("%s: got the warning %q", name, choice.Warning)
		}

		unclear := []string{
			"names", "levels", "levels in capitals", "a name in lower case", "a point, converted", "another separator", "levels, half too light",
		}
		if (choice.Unclear != nil) != slices.Contains(unclear, name) {
			t.Errorf("%s: got the unclear units %+v", name, choice.Unclear)
		}

		read, _ := e.read(*choice.Mapping)
		if got := fmt.Sprint(read.Columns["weight"][0]); got != c.want || !choice.Reused && choice.Warning == "" {
			t.Errorf("%s: a weight of %s with the warning %q, want %s", name, got, choice.Warning, c.want)
		}
	}
}
