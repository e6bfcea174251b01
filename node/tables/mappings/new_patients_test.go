package mappings

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"consilium/internal/test/require"
	"consilium/model/table"
)

func TestNewPatientsNeedAChoiceWhereTheMappingChangesValues(t *testing.T) {
	d, err := table.ParseDictionary([]byte("[variable]\nage = { range = [18, 110] }\nweight = { range = [40, 120] }\n" +
		"sex = { levels = ['female', 'male'] }"))
	require.NoError(t, err)

	const (
		own, german = "age;weight;sex\n", "Alter;weight;sex\n"
		halved      = "column.weight = 'weight / 2'\n"
		recoded     = "recode.sex = { w = 'female', m = 'male' }\n"
		renamed     = recoded + "column.age = 'Alter'\n"
		comma       = "decimal = ','\n"
	)

	for name, c := range map[string]struct {
		mapping, export, file string
		want                  string // the first patient, the converted variables, or a part of the refusal
	}{
		"a unit":                 {halved, own + "50;160;male", own + "60;100;male", "converts weight"},
		"a unit, other names":    {halved + renamed, german + "50;160;w", own + "60;100;male", "converts weight"},
		"a unit, another header": {"column.weight = 'lb / 2'", "age;lb;sex\n50;160;male", own + "60;100;male", "converts weight"},
		"a unit of no input":     {"column.height = 'inches * 2.54'", own + "50;80;male", own + "60;100;male", "60 100 1"},
		"swapped levels":         {"recode.sex = { male = 'female', female = 'male' }", own + "50;80;male", own + "60;100;male", "converts sex"},
		"a recoded number":       {"recode.age = { 20 = 25 }", own + "50;80;male", own + "60;100;male", "converts age"},
		"a code for missing":     {"recode.age = { 99 = '' }", own + "50;80;male", own + "99;100;male", "NaN 100 1"},
		"a header with a unit":   {"column.weight = 'mass (kg)'", "age;mass (kg);sex\n50;80;male", own + "60;100;male", "60 100 1"},
		"like the export":        {renamed, german + "50;80;w", german + "60;100;m", "60 100 1"},
		"the dictionary's terms": {renamed, german + "50;80;w", own + "60;100;male", "60 100 1"},
		"names, but old words":   {renamed, german + "50;80;w", own + "60;100;w", "60 100 0"},
		"empty has a meaning":    {"column.age = 'Alter'\nrecode.sex = { '' = 'male' }", german + "50;80;", own + "60;100;", "no longer be"},
		"an overridden column":   {"column.weight = 'kg'", "age;weight;kg;sex\n50;160;80;male", own + "60;100;male", "no longer be"},
		"an added column":        {"column.weight = ''", "age;sex\n50;male", own + "60;100;male", "60 100 1"},
		"a barred column":        {"column.weight = ''", own + "50;160;male", own + "60;100;male", "60 NaN 1"},
		"a point":                {comma, own + "50;80,5;male", own + "60;100.5;male", "60 100.5 1"},
		"a point among commas":   {comma, own + "50;80,5;male", own + "60;100,5;male\n61;100.5;male", "60 100.5 1"},
		"another separator":      {comma + "separator = ';'", own + "50;80,5;male", "age,weight,sex\n60,100.5,male", "60 100.5 1"},
	} {
		folder := t.TempDir()
		require.NoError(t, os.WriteFile(filepath.Join(folder, Own), []byte("file = 'rows.csv'\n"+c.mapping), 0o600))
		require.NoError(t, os.WriteFile(filepath.Join(folder, "rows.csv"), []byte(c.export+"\n"), 0o600))
		imported, err := table.ReadMapping(filepath.Join(folder, Own))
		require.NoError(t, err)

		e := Export{Rows: []byte(c.file + "\n"), Needed: []string{"age", "weight", "sex"}, Dictionary: d}
		e.Found.Mapping = &table.Mapping{File: "new.csv"}
		if got := readFirstPatient(Last{Mapping: imported}, e); got != c.want && !strings.Contains(got, "would "+c.want) {
			t.Errorf("%s: got %s, want %s", name, got, c.want)
		}
	}
}

func readFirstPatient(last Last, e Export) string {
	converted, _, err := last.Conversions(e)
	if converted != nil || err != nil {
		return "converts " + strings.Join(converted, " ")
	}
	choice, err := last.Choose(e)
	if err != nil {
		return err.Error()
	}

	choice.Mapping.Lenient = true
	read, _, err := table.Read(e.Rows, choice.Mapping, e.Dictionary)
	if err != nil {
		return err.Error()
	}
	return fmt.Sprint(read.Columns["age"][0], read.Columns["weight"][0], read.Columns["sex"][0])
}
