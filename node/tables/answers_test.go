package tables

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"consilium/internal/test/require"
	"consilium/model/table"
)

const (
	flagRows   = "age,ill\n" + "60,j\n61,no\n62,j\n63,no\n64,j\n65,j\n66,j\n"
	flagAnswer = `recode.ill = { j = "yes" }`
)

func answerFlag(t *testing.T, home string, lines ...string) (Answered, error) {
	d, err := table.ParseDictionary([]byte("[variable]\nill = { levels = ['no', 'yes'] }"))
	require.NoError(t, err)
	return Answer(t.Context(), home, lines, func(m *table.Mapping) (*table.Report, error) {
		_, report, err := table.Open(t.Context(), m, d)
		return report, err
	})
}

func textOf(t *testing.T, file string) string {
	t.Helper()
	text, err := os.ReadFile(file)
	require.NoError(t, err)
	return string(text)
}

func TestAnAnswerHoldsForTheStoredRows(t *testing.T) {
	for _, source := range []string{"a bare file", "the home's table.toml", "a named table.toml"} {
		t.Run(source, func(t *testing.T) {
			home, folder := t.TempDir(), t.TempDir()
			rows := filepath.Join(folder, "rows.csv")
			require.NoError(t, os.WriteFile(rows, []byte(flagRows), 0o600))
			imported, mapping, text := rows, filepath.Join(home, table.MappingFile), "file = \""+rows+"\"\n"
			if source == "a named table.toml" {
				mapping = filepath.Join(folder, "ours.toml")
			}
			if source != "a bare file" {
				imported = mapping
				require.NoError(t, os.WriteFile(mapping, []byte(text), 0o640))
			}

			first, err := Add(t.Context(), home, imported)
			require.NoError(t, err)
			study := filepath.Join(home, "studies", "begun")
			require.NoError(t, first.Table.Begin(study))
			require.NoError(t, os.WriteFile(rows, []byte(flagRows+"67,no\n"), 0o600))

			done, err := answerFlag(t, home, flagAnswer)
			require.NoError(t, err)
			if got := textOf(t, mapping); done.File != mapping || got != text+flagAnswer+"\n" {
				t.Errorf("%s has %q, want the answer in %s", done.File, got, mapping)
			}

			now, _ := Latest(home)
			m, err := now.Mapping()
			require.NoError(t, err)
			if textOf(t, now.Rows()) != flagRows || m.Recode["ill"] == nil || now.Origin() != rows {
				t.Errorf("the snapshot of %s has the recodings %v, or other rows", now.Origin(), m.Recode)
			}
			if c := now.Cut; c.Name != first.Table.Cut.Name || c.Before != first.Table.Hash || c.Changed != 0 {
				t.Errorf("the snapshot %+v does not continue the first with the same patients", c)
			}
			if begun, _, _ := For(t.Context(), home, study, ""); begun.Hash != first.Table.Hash {
				t.Error("a study that has begun has another snapshot")
			}
			if again, err := answerFlag(t, home, flagAnswer); err != nil || again.IsNew {
				t.Errorf("the same answer again gives %+v and %v", again, err)
			}

			later, err := Add(t.Context(), home, rows)
			require.NoError(t, err)
			if later.Mapping.Mapping.Recode["ill"] == nil {
				t.Error("the next export is read without the answer")
			}
		})
	}
}

func TestAnAnswerImportsNoOtherEditOfTheMapping(t *testing.T) {
	home := t.TempDir()
	mapping := filepath.Join(home, table.MappingFile)
	require.NoError(t, os.WriteFile(filepath.Join(home, "rows.csv"), []byte(strings.Replace(flagRows, "age", "\xe4ge", 1)), 0o600))
	require.NoError(t, os.WriteFile(mapping, []byte("file = 'rows.csv'\n"), 0o600))
	_, err := Import{Encoding: "windows-1252"}.Add(t.Context(), home)
	require.NoError(t, err)

	const edited = "file = 'next.csv'\nseparator = ';'\n"
	require.NoError(t, os.WriteFile(mapping, []byte(edited), 0o600))
	_, err = answerFlag(t, home, flagAnswer)
	require.NoError(t, err)

	now, _ := Latest(home)
	m, err := now.Mapping()
	require.NoError(t, err)
	if got := textOf(t, mapping); got != edited+flagAnswer+"\n" || m.Separator != "" || m.Encoding != "windows-1252" {
		t.Errorf("the file has %q, and the snapshot the separator %q and the encoding %q", got, m.Separator, m.Encoding)
	}
}

func TestARefusedAnswerChangesNothing(t *testing.T) {
	home := t.TempDir()
	rows := filepath.Join(t.TempDir(), "rows.csv")
	require.NoError(t, os.WriteFile(rows, []byte(flagRows), 0o600))
	first, err := Add(t.Context(), home, rows)
	require.NoError(t, err)

	for _, lines := range [][]string{
		{`recode.ill = { j = "maybe" }`}, {`recode.ill = {`}, {`column.age = "ill"`}, {`file = "other.csv"`}, {flagAnswer, `row = "first"`},
	} {
		_, err := answerFlag(t, home, lines...)
		all, current, _ := Snapshots(home)
		if _, absent := os.Stat(filepath.Join(home, table.MappingFile)); err == nil || absent == nil || len(all) != 1 ||
			current != first.Table.Hash {
			t.Errorf("%q: got %v and %d snapshots, want a refusal that changes nothing", lines, err, len(all))
		}
	}
}
