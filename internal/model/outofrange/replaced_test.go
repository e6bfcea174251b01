package outofrange

import (
	"fmt"
	"strings"
	"testing"

	"consilium/internal/model/reading"
	"consilium/internal/test/require"
	"consilium/model/table"
)

func TestAWrongColumnComesFirst(t *testing.T) {
	d, err := table.ParseDictionary([]byte(`[variable]
age   = { range = [18, 100] }
pulse = { range = [40, 160] }
crea  = { range = [0, 900] }
sex   = { levels = ["female", "male"] }`))
	require.NoError(t, err)

	type patient struct{ age, pulse, crea, sex any }
	for name, c := range map[string]struct {
		edit  func(row int, p *patient)
		first string
	}{
		"nothing":          {func(int, *patient) {}, ""},
		"swapped columns":  {func(_ int, p *patient) { p.age, p.pulse = p.pulse, p.age }, "Age is replaced for 49 of your 100 patients."},
		"a smaller unit":   {func(row int, p *patient) { p.age = 1000 + 12*row }, "Age is replaced for 100 of your 100 patients."},
		"a larger unit":    {func(row int, p *patient) { p.crea = 1 + row%3 }, "Crea: all your values lie at the very bottom"},
		"another language": {func(row int, p *patient) { p.sex = []string{"nő", "férfi"}[row%2] }, "Sex is replaced for 100 of your 100"},
		"999 for a gap": {func(row int, p *patient) { p.pulse = []int{999, 70, 80, 90}[row%4] },
			"Codes such as 999 are replaced as if they were missing. Pulse: 25 patients."},
		"a few outliers": {func(row int, p *patient) { p.pulse = 64 + row },
			"Numbers outside the study's range are replaced by the nearest permitted number. Pulse: 3 patients."},
	} {
		text := "age,pulse,crea,sex\n"
		for row := range 100 {
			p := patient{20 + row*7%70, 50 + row, 50 + row, []string{"female", "male"}[row%2]}
			c.edit(row, &p)
			text += fmt.Sprintf("%v,%v,%v,%v\n", p.age, p.pulse, p.crea, p.sex)
		}

		rows, _, err := table.Read([]byte(text), &table.Mapping{Options: reading.Options{Tolerance: &reading.Tolerance{}}}, d)
		require.NoError(t, err)
		if got := strings.Join(Describe(rows, nil), "\n"); !strings.HasPrefix(got, c.first) || c.first == "" && got != "" {
			t.Errorf("%s: got\n%s\nwant it to begin with %q", name, got, c.first)
		}
	}
}
