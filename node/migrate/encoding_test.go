package migrate

import (
	"crypto/sha256"
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"consilium/internal/test/require"
	"consilium/model/table"
	"consilium/node/tables"
)

func TestTheGuessOfEarlierReleases(t *testing.T) {
	const german = "Geschlecht;Größe;Straße\nmännlich;1,80;Zürich\nweiblich;1,70;Genève"
	const russian = "Возраст;Пол;Курит\n61;женский;да\n72;мужской;нет"
	for want, text := range map[string]string{
		"windows-1250": "Věk;Pohlaví;Kuřák\n61;žena;ano\n72;muž;příležitostně",
		"cp852":        "Płeć;Wiek;Palący\nmężczyzna;61;były\nkobieta;72;nigdy",
		"windows-1253": "Ηλικία;Φύλο;Κάπνισμα\n61;γυναίκα;ναι\n72;άνδρας;όχι",
		"windows-1251": russian, "cp866": russian,
		"windows-1252": german, "cp850": german, "macintosh": german, "utf-8": german, "utf-16le": german, "utf-16be": german,
	} {
		encoding, err := table.LookupEncoding(want)
		require.NoError(t, err)
		data, err := encoding.NewEncoder().Bytes([]byte(text))
		require.NoError(t, err)

		if got := guessEncoding(data); got != want {
			t.Errorf("%s is taken for %s", want, got)
		}
	}
}

// storeSnapshot writes a home with an export and its snapshot, as `data add` of release 0.17.0 does.
func storeSnapshot(t *testing.T, mapping, rows string) (home, export, hash string) {
	t.Helper()
	home = t.TempDir()
	export = filepath.Join(home, "export.csv")
	hash = fmt.Sprintf("%x", sha256.Sum256(fmt.Appendf(nil, "%d\n%s%s", len(mapping), mapping, rows)))
	folder := filepath.Join(home, "tables", hash)
	require.NoError(t, os.MkdirAll(folder, 0o700))

	for file, text := range map[string]string{
		export:                                     rows,
		filepath.Join(folder, "export.csv"):        rows,
		filepath.Join(folder, "table.toml"):        mapping,
		filepath.Join(folder, "cut.json"):          fmt.Sprintf(`{"name":%q,"export":%q,"reader":1,"rows":1}`, export, hash),
		filepath.Join(home, "tables", "cuts.json"): fmt.Sprintf(`{"current":%q,"latest":{%[1]q:%q}}`, export, hash),
	} {
		require.NoError(t, os.WriteFile(file, []byte(text), 0o600))
	}
	return home, export, hash
}

// firstCell reads the current snapshot of a home.
func firstCell(t *testing.T, home string) (string, error) {
	t.Helper()
	current, err := tables.Current(t.Context(), home)
	require.NoError(t, err)
	m, err := current.Mapping()
	require.NoError(t, err)
	data, err := m.Load(t.Context())
	require.NoError(t, err)

	lines, err := table.ReadLines(data, m)
	if err != nil {
		return "", err
	}
	return string(lines.Rows[0].Cells[0]), nil
}

func TestStoredSnapshotsReadAsBefore(t *testing.T) {
	for _, c := range []struct{ mapping, rows, want string }{
		{"", "sex;age\nm\xe4nnlich;61\n", "männlich"},
		{"", "sex;age\nmännlich;61\n", "männlich"},
		{`encoding = "cp850"`, "sex;age\nm\x84nnlich;61\n", "männlich"},
		{`encoding = "utf-8"`, "sex;age\nm\xe4\xe4nnlich;61\n", "m\ufffdnnlich"},
	} {
		home, _, _ := storeSnapshot(t, c.mapping, c.rows)
		if got, err := firstCell(t, home); err == nil && got != c.want {
			t.Errorf("before the migration, %q is misread as %q", c.rows, got)
		}

		require.NoError(t, Home(home, nil))
		if got, err := firstCell(t, home); got != c.want {
			t.Errorf("%q with %q is read as %q, %v, want %q", c.rows, c.mapping, got, err, c.want)
		}
	}
}

func TestAGuessHoldsOnlyForItsRows(t *testing.T) {
	home, export, hash := storeSnapshot(t, "", "sex;age\nm\xe4nnlich;61\n")
	require.NoError(t, Encodings(home))

	if added, err := tables.Add(t.Context(), home, export); err != nil || added.New || added.Table.Hash != hash {
		t.Errorf("the same export gives %+v, %v, want the snapshot %s", added, err, hash)
	}

	require.NoError(t, os.WriteFile(export, []byte("sex;age\nm\xe4nnlich;62\n"), 0o600))
	if _, err := tables.Add(t.Context(), home, export); err == nil {
		t.Error("another export was decoded by the guess")
	}
}
