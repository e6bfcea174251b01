package testnet

import (
	"os"
	"path/filepath"
	"testing"

	"consilium/internal/test/await"
	"consilium/internal/test/cases"
	"consilium/internal/test/realdata"
	"consilium/internal/test/require"
	"consilium/model/table"
	"consilium/node/study"
	"consilium/testnet/cohort"
	"consilium/testnet/rehearsal"
)

// asking returns a manifest with questions about a built-in task, or about the invented tables "ward" and "transplant".
func asking(t testing.TB, data string, questions ...string) Manifest {
	t.Helper()
	m := Manifest{Study: study.Study{Task: data, Analysis: study.TitledQuestions(questions), Seed: 1}}
	switch data {
	case "synthetic":
	case "ward", "transplant":
		dictionary, tables := cases.Invented(t, data, t.TempDir())
		m.Study.Dictionary = dictionary
		m = withTables(m, tables...)
	default:
		m.Data = realdata.Of(t, data)
	}
	return m
}

// askingFile returns the manifest and the settings of `demo --study`.
func askingFile(t testing.TB, file string, tables ...string) (Manifest, rehearsal.Demo) {
	t.Helper()
	keys, err := study.ReadKeys(file)
	require.NoError(t, err)
	return withTables(Manifest{Study: keys}, tables...), rehearsal.Demo{StudyFile: file}
}

// withTables gives a manifest a table for each hospital, or a single one to split.
func withTables(m Manifest, files ...string) Manifest {
	m.Study.Task, m.Data, m.Members = "", "", nil
	if len(files) == 1 {
		m.Data = files[0]
		return m
	}
	for _, file := range files {
		m.Members = append(m.Members, ManifestHospital{Data: file})
	}
	return m
}

// merged returns a manifest with fewer hospitals, to which the tables of the given one are dealt in turn.
func merged(t testing.TB, m Manifest, names ...string) Manifest {
	t.Helper()
	c := prepared(t, m, rehearsal.Demo{}).cohort
	if m.Study.Task != "" { // its cohort also knows which odd values are real
		var err error
		c, err = cohort.FromTask(t.Context(), m.Study.Task, m.Data, 0, m.Study.Seed)
		require.NoError(t, err)
	}

	fewer := *c
	fewer.Names, fewer.Tables = names, nil
	for range names {
		fewer.Tables = append(fewer.Tables, &table.Table{Dictionary: c.Dictionary, Columns: map[string][]float64{}})
	}
	for i, rows := range c.Tables {
		joint := fewer.Tables[i%len(names)]
		joint.Rows += rows.Rows
		for name, values := range rows.Columns {
			joint.Columns[name] = append(joint.Columns[name], values...)
		}
	}

	dir := t.TempDir()
	text, err := fewer.DictionaryText()
	require.NoError(t, err)
	m.Study.Dictionary = filepath.Join(dir, table.DictionaryFile)
	require.NoError(t, os.WriteFile(m.Study.Dictionary, text, 0o600))

	files, err := fewer.WriteTables(dir)
	require.NoError(t, err)
	m = withTables(m, files...)
	for i, name := range names {
		m.Members[i].Name = name
	}
	return m
}

// askNodes answers the questions of a manifest as `hospital-node demo` does.
func askNodes(t testing.TB, m Manifest, opt Options) (*AskReport, error) {
	t.Helper()
	ctx, cancel := await.Context(t)
	defer cancel()
	result, err := m.Rehearse(ctx, rehearsal.Demo{}, opt)
	report, _ := result.Report.(*AskReport)
	return report, err
}

// prepared returns the scenario of a demo, before any node starts.
func prepared(t testing.TB, m Manifest, settings rehearsal.Demo) *scenario {
	t.Helper()
	s, err := newDemoReader(m, settings).demoScenario(t.Context())
	require.NoError(t, err)
	t.Cleanup(s.close)
	return s
}
