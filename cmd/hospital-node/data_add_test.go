package main

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"consilium/internal/test/require"
	"consilium/model/table"
	"consilium/node"
	"consilium/node/tables"
)

// newTableHome returns a workspace that is a home, with an export.csv whose column alk.phos the file mapping.toml renames.
func newTableHome(t *testing.T) *workspace {
	w := &workspace{t: t, dir: t.TempDir()}
	w.write(node.SettingsFile, "name = 'bern'\ndata = 'export.csv'\n")
	w.write(table.DictionaryFile, "[variable]\nalk = { range = [0, 500], step = 1 }\n")
	w.write("mapping.toml", "file = 'export.csv'\npatient = 'id'\nrow = 'all'\n[column]\nalk = 'alk.phos'\n")
	w.export("export.csv", "id,alk.phos", 40)
	return w
}

// export writes two rows for each patient.
func (w *workspace) export(file, header string, patients int) {
	for row := range 2 * patients {
		header += fmt.Sprintf("\n%d,%d", 1000+row/2, 50+row)
	}
	w.write(file, header+"\n")
}

func (w *workspace) addData(file string) string {
	var out strings.Builder
	if code := execute(w.t.Context(), []string{"data", "add", "--home", w.dir, filepath.Join(w.dir, file)}, &out, &out); code != exitOK {
		w.t.Fatalf("data add %s: exit code %d: %s", file, code, &out)
	}
	return out.String()
}

func TestARefreshKeepsTheNamedMapping(t *testing.T) {
	w := newTableHome(t)
	w.expect(w.addData("mapping.toml"), "export.csv, imported on ", "80 rows", ": 40 patients.")

	w.export("march.csv", "id,alk.phos", 55)
	printed := w.addData("march.csv")
	w.expect(printed, "55 patients, 15 more than before", "read as in the last import", "mapping.toml")
	if strings.Contains(printed, "does not fit") {
		t.Errorf("the mapping is lost:\n%s", printed)
	}

	w.export("april.csv", "id,ap", 55)
	w.expect(w.addData("april.csv"), `april.csv lacks the column "alk.phos"`, "without a mapping", "Warning: april.csv does not fit the dictionary")

	w.addData("mapping.toml")
	w.write(table.MappingFile, "row = 'all'\n")
	w.expect(w.addData("march.csv"), "read by the home's table.toml", "does not fit", "mapping.toml of the last import no longer applies")
}

// inPounds is a mapping that converts one column, recodes another and renames a third.
const inPounds = `file = 'export.csv'
[column]
weight = 'weight * 0.5'
alk = 'ap'
[recode]
sex = { 1 = 'f' }
`

func TestWhichMappingARefreshGets(t *testing.T) {
	for _, c := range []struct {
		name   string
		named  string // the mapping of the first import, which is then deleted
		header string
		want   string
		weight float64 // as studies read it; 0: the import is refused
	}{
		{"a further column", "named.toml", "ward,sex,weight,ap", "read as in the last import", 80},
		{"without an unread column", "named.toml", "weight,sex,ap", "read as in the last import", 80},
		{"the home's own is deleted", table.MappingFile, "weight,sex,ap,age", "no longer exists", 160},
		{"the wrong column would be read", "named.toml", "weight,age", `the column "weight" would no longer be converted`, 0},
		{"in another spelling", "named.toml", "Weight,ap", `the column "Weight" would no longer be converted`, 0},
		{"a recoding would be lost", "named.toml", "sex,ap", `the column "sex" would no longer be converted`, 0},
	} {
		t.Run(c.name, func(t *testing.T) {
			w := newTableHome(t)
			w.write(table.DictionaryFile, "[variable]\nweight = { range = [0, 500] }\n")
			export := func(header string) {
				row := strings.NewReplacer("weight", "160", "Weight", "160", "sex", "1", "ap", "70", "age", "50", "ward", "3").Replace(header)
				w.write("export.csv", header+"\n"+strings.Repeat(row+"\n", 12))
			}
			run := func(args ...string) (string, bool) {
				var out strings.Builder
				code := execute(t.Context(), args, &out, &out)
				return out.String(), code == exitOK
			}

			export("weight,sex,ap,age")
			w.write(c.named, inPounds)
			w.addData(c.named)
			require.NoError(t, os.Remove(filepath.Join(w.dir, c.named)))
			export(c.header)

			for _, command := range []string{"check", "add"} {
				args := []string{"data", command, "--home", w.dir}
				if command == "check" {
					args = append(args, "--dictionary", filepath.Join(w.dir, table.DictionaryFile))
				}
				printed, ok := run(args...)
				w.expect(strings.Join(strings.Fields(printed), " "), c.want)
				if ok != (c.weight > 0) {
					t.Fatalf("data %s succeeds: %t\n%s", command, ok, printed)
				}

				if !ok && command == "add" {
					_, line, _ := strings.Cut(printed, "  hospital-node ")
					line, _, _ = strings.Cut(line, "\n")
					printed, _ = run(strings.Fields(strings.ReplaceAll(line, "'", ""))...)
					w.expect(printed, "read as they are")
					return
				}
			}

			if got := w.firstWeight(); got != c.weight {
				t.Errorf("studies read a weight of %v, want %v", got, c.weight)
			}
		})
	}
}

// firstWeight returns the first patient's weight, as studies read it.
func (w *workspace) firstWeight() float64 {
	current, _ := tables.Latest(w.dir)
	m, err := current.Mapping()
	require.NoError(w.t, err)
	rows, _, err := table.Open(w.t.Context(), m, &table.Dictionary{Variables: []table.Variable{{Name: "weight", Range: [2]float64{0, 500}}}})
	require.NoError(w.t, err)
	return rows.Columns["weight"][0]
}

func TestARefreshReadsTheMappingAsItNowStands(t *testing.T) {
	for name, c := range map[string]struct {
		mapping string // "": a folder has taken its place, which not even root can read
		header  string
		weight  float64 // 0: the import is refused
	}{
		"another unit":  {"column.weight = 'weight * 0.25'", "weight,sex,ap", 50},
		"other headers": {"column.weight = 'mass * 2'", "mass,gender,alp", 400},
		"invalid":       {"column.weight = ", "weight,sex,ap", 0},
		"unreadable":    {"", "weight,sex,ap", 0},
	} {
		t.Run(name, func(t *testing.T) {
			w := newTableHome(t)
			w.write("export.csv", "weight,sex,ap\n160,1,70\n")
			w.write("named.toml", inPounds)
			w.addData("named.toml")

			w.write("export.csv", c.header+"\n200,1,70\n")
			w.write("named.toml", c.mapping)
			if named := filepath.Join(w.dir, "named.toml"); c.mapping == "" {
				require.NoError(t, errors.Join(os.Remove(named), os.Mkdir(named, 0o700)))
			}

			var out strings.Builder
			code := execute(t.Context(), []string{"data", "add", "--home", w.dir}, &out, &out)
			if got, want := w.firstWeight(), cmp.Or(c.weight, 80); got != want || (code == exitOK) != (c.weight > 0) {
				t.Fatalf("studies read a weight of %v, want %v; exit code %d: %s", got, want, code, &out)
			}

			printed := strings.Join(strings.Fields(out.String()), " ")
			if c.weight == 0 {
				w.expect(printed, "named.toml of the last import cannot be used", "--plain")
				return
			}
			w.expect(printed, "named.toml, which has changed")
			w.expect(w.addData("export.csv"), "read as in the last import")

			w.write("named.toml", c.mapping+" # checked")
			execute(t.Context(), []string{"data", "add", "--home", w.dir, "--json"}, &out, &out)
			w.expect(strings.ReplaceAll(out.String(), " ", ""), `"reused_mapping":true`, `"changed_mapping":true`)
		})
	}
}

func TestPredictReadsByTheMappingOfTheLastImport(t *testing.T) {
	const model = `{"question": "lm(y ~ weight)", "scale": "value", "outcome": {"variable": "y"},
		"coefficients": [{"name": "weight", "factors": [{"variable": "weight"}], "estimate": 1}],
		"dictionary": {"variables": [{"name": "weight", "range": [0, 500]}]}}`
	const mapping = "file = 'export.csv'\npatient = 'id'\n[column]\nweight = 'kg'\ny = 'Result'\n"

	for _, c := range []struct {
		name, own, patients string
		code                int
		want                []string
	}{
		{"all columns", "", "id,weight,kg,Result\n1,160,80,3", exitOK, []string{",80\n", "by the mapping ", "named.toml"}},
		{"only the inputs", "", "weight,kg\n160,80", exitOK, []string{",80\n", "named.toml"}},
		{"a conversion would be lost", "", "id,weight\n1,160", exitInput, []string{`lacks the column "kg"`, "--plain"}},
		{"the home's own", "row = 'all'", "id,weight\n1,160", exitOK, []string{",160\n", "no longer applies", "read by the home's table.toml"}},
	} {
		t.Run(c.name, func(t *testing.T) {
			w := newTableHome(t)
			w.write("model.json", model)
			w.write("named.toml", mapping)
			w.write("export.csv", "id,weight,kg,Result\n1,150,75,2\n2,170,85,4\n")
			w.addData("named.toml")
			if c.own != "" {
				w.write(table.MappingFile, c.own)
			}
			w.write("new.csv", c.patients+"\n")

			var out strings.Builder
			args := []string{"predict", filepath.Join(w.dir, "new.csv"), "--home", w.dir, "--model", filepath.Join(w.dir, "model.json")}
			if code := execute(t.Context(), args, &out, &out); code != c.code {
				t.Errorf("exit code %d, want %d", code, c.code)
			}
			w.expect(out.String(), c.want...)
		})
	}
}
