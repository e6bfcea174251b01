package packcheck

import (
	"archive/tar"
	"archive/zip"
	"bytes"
	"compress/gzip"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"consilium/internal/test/require"
	"consilium/model/table"
	"consilium/node/trainer"
)

const header = "age,marker,ill,days\n"

// invent returns rows whose numbers each take that many distinct values.
func invent(seed uint64, rows, values int) (lines []string) {
	r := rand.New(rand.NewPCG(seed, 0))
	for range rows {
		ill := []string{"no", "yes"}[r.IntN(2)]
		lines = append(lines, fmt.Sprintf("%d,%.2f,%s,%d\n", 30+r.IntN(values), float64(r.IntN(values))/10-2, ill, r.IntN(values)))
	}
	return lines
}

func join(rows []string) string { return strings.Join(rows, "") }

// rewrite expands a template for each row, whose cells are $1 to $4.
func rewrite(rows []string, template string) string {
	return regexp.MustCompile(`(.*),(.*),(.*),(.*)\n`).ReplaceAllString(join(rows), template)
}

func write(t *testing.T, dir, name, content string) string {
	path := filepath.Join(dir, name)
	require.NoError(t, os.MkdirAll(filepath.Dir(path), 0o700))
	require.NoError(t, os.WriteFile(path, []byte(content), 0o600))
	return path
}

func patientsOf(t *testing.T, text string) *Patients {
	var p Patients
	require.NoError(t, p.AddExport(t.Context(), &table.Mapping{File: write(t, t.TempDir(), "patients.csv", text)}))
	return &p
}

// expect packs one file, and checks what a search finds in it.
func expect(t *testing.T, p *Patients, name, content string, want Content) {
	t.Helper()
	dir := t.TempDir()
	write(t, dir, name, content)
	var b trainer.Bundle
	require.NoError(t, b.AddFiles(dir, []string{name}))

	found, err := p.Search(&b, dir)
	require.NoError(t, err)
	var wanted Findings
	if want != nothing {
		wanted = Findings{{name, want}}
	}
	if !slices.Equal(found, wanted) || (found.Err() != nil) != (want >= Image) || len(found.Warnings()) != len(wanted) {
		t.Errorf("found %v with the error %v, want %v", found, found.Err(), wanted)
	}
}

// archives returns a zip and a compressed tar archive that hold the content beside another file.
func archives(t *testing.T, content string) map[string]string {
	files := fstest.MapFS{"about.txt": {Data: []byte("A sample.")}, "sample": {Data: []byte(content)}}
	var zipped, tarred bytes.Buffer

	z := zip.NewWriter(&zipped)
	require.NoError(t, z.AddFS(files))
	require.NoError(t, z.Close())

	compressor := gzip.NewWriter(&tarred)
	w := tar.NewWriter(compressor)
	require.NoError(t, w.AddFS(files))
	require.NoError(t, w.Close())
	require.NoError(t, compressor.Close())
	return map[string]string{"data.zip": zipped.String(), "data.tar.gz": tarred.String()}
}

func TestRowsAreFoundHoweverTheyAreWritten(t *testing.T) {
	rows := invent(1, 300, 100)
	p := patientsOf(t, header+join(rows))
	sample := []string{rows[200], rows[7], rows[91]}

	for name, content := range map[string]string{
		"copy.csv":      header + join(rows),
		"run.txt":       join(rows[100:103]),
		"sample.csv":    header + join(sample),
		"pandas.csv":    "," + header + strings.ReplaceAll(rewrite(sample, "7,$1.0,$2,$3,$4\r\n"), "0,yes", ",yes"),
		"numpy.txt":     rewrite(sample, "$1.000e+00 ${2}0e+00 $3 ${4}0e-01\n"),
		"minus.txt":     strings.ReplaceAll(join(sample), ",", ",−"),
		"blanked.csv":   header + rewrite(rows[:6], ",$2,$3,$4\n"),
		"german.csv":    "age;marker;ill;days\n" + strings.ReplaceAll(rewrite(sample, "$1;$2;$3;$4\n"), ".", ","),
		"columns.tsv":   "days\tage\tmarker\n" + rewrite(rows[:6], "$4\t$1\t$2\n"),
		"western.tsv":   "Gr\xf6\xdfe\tdays\tage\tmarker\n" + rewrite(rows[:6], "x\t$4\t$1\t$2\n"),
		"train.py":      "import consilium\nROWS = [" + rewrite(sample, "($1, $2, '$3', $4), ") + "]\n",
		"records.jsonl": rewrite(sample, `{"age": $1, "marker": $2, "ill": "$3", "days": $4}`+"\n"),
		"head.ipynb":    fmt.Sprintf(`{"text": %q}`, join(sample)),
		"utf16.csv":     "\xff\xfe" + strings.Join(strings.Split(header+join(sample), ""), "\x00") + "\x00",
		"large.txt":     strings.Repeat(strings.Repeat("x", 999)+"\n", 700) + join(sample),
	} {
		expect(t, p, name, content, Rows)
	}
	for name, content := range archives(t, join(sample)) {
		expect(t, p, name, content, Rows)
	}
}

func TestOneRowWithManyNumbersIsFound(t *testing.T) {
	p := patientsOf(t, "a,b,c,d,e,f,g,h\n63,1,145,233,2,150,0,2.3\n67,1,160,286,2,108,3,1.5\n")
	expect(t, p, "real.py", "example = [63, 1, 145, 233, 2, 150, 0, 2.3]\n", Rows)
	expect(t, p, "invented.py", "example = [63, 1, 145, 230, 2, 150, 0, 2.3]\n", nothing)
}

// With few distinct values most invented rows equal a patient's, and only their order gives a copy away.
func TestInventedRowsAreToldFromRealOnes(t *testing.T) {
	for _, values := range []int{2, 4, 8, 16, 100} {
		rows := invent(1, 1000, values)
		p := patientsOf(t, header+join(rows))
		expect(t, p, fmt.Sprintf("real-%d.csv", values), join(rows[500:515]), Rows)
		expect(t, p, fmt.Sprintf("invented-%d.csv", values), header+join(invent(2, 3000, values)), SameColumns)
	}
}

func TestASortedTableOfCategoriesIsFoundAsAWhole(t *testing.T) {
	text := "sex,ill\r\n" + strings.Repeat("f,no\r\n", 20) + strings.Repeat("m,yes\r\n", 20)
	expect(t, patientsOf(t, text), "copy.csv", text, Rows)
}

func TestOrdinaryFilesPass(t *testing.T) {
	p := patientsOf(t, header+join(invent(1, 300, 100)))
	for name, content := range map[string]string{
		"train.py":    "import consilium\nconsilium.fit(model, inputs=['age', 'marker', 'days'], outcome='ill')\n",
		"__init__.py": "",
		"columns.csv": header,
		"norms.csv":   "age,limit\n30,1.5\n40,1.7\n",
		"weights.bin": "\x00\x01\x02\x03",
		"broken.zip":  "PK\x03\x04\x00",
		"broken.gz":   "\x1f\x8b\x00",
	} {
		expect(t, p, name, content, nothing)
	}
}

func TestWithoutPatientsEveryTableGetsAWarning(t *testing.T) {
	expect(t, &Patients{}, "patients.csv", header+join(invent(1, 20, 100)), AnyTable)
	expect(t, &Patients{}, "train.py", "import os, sys\na, b = 1\n", nothing)
}

func TestImagesAreFoundUnderAnyName(t *testing.T) {
	const png = "\x89PNG\r\n\x1a\n\x00\x00\x00"
	dir := t.TempDir()
	write(t, dir, "images/ill/1.png", png+"1")
	write(t, dir, "images/well/2.png", png+"2")
	listing := write(t, dir, "patients.csv", "image,age\nimages/ill/1.png,40\nimages/well/2.png,50\n")

	for _, source := range []string{listing, filepath.Join(dir, "images")} {
		var p Patients
		require.NoError(t, p.AddExport(t.Context(), &table.Mapping{File: source}))
		expect(t, &p, "example.bin", png+"2", Image)
		expect(t, &p, "logo.png", png+"3", nothing)
		for name, content := range archives(t, png+"1") {
			expect(t, &p, name, content, Image)
		}
	}
}

func TestRowsAreFoundAsAProgramHasReceivedThem(t *testing.T) {
	d, err := table.ParseDictionary([]byte("[variable]\ndays = { range = [0, 200] }\nage = { range = [0, 200] }\n"))
	require.NoError(t, err)
	parsed, _, err := table.Read([]byte(header+join(invent(1, 50, 100))), &table.Mapping{}, d)
	require.NoError(t, err)

	var p Patients
	p.AddTable(parsed)
	expect(t, &p, "cache.csv", string(parsed.CSV([]string{"age", "days"})), Rows)
}
