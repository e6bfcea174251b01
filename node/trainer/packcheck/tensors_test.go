package packcheck

import (
	"encoding/binary"
	"math/rand/v2"
	"os"
	"path/filepath"
	"testing"

	"consilium/internal/test/require"
	"consilium/model/table"
	"consilium/node/trainer"
	"consilium/node/trainer/reads"
)

func littleEndian(values any) []byte {
	data, _ := binary.Append(nil, binary.LittleEndian, values)
	return data
}

func folderFile(t *testing.T, name, content string) []reads.File {
	name = filepath.Join(t.TempDir(), name)
	require.NoError(t, os.WriteFile(name, []byte(content), 0o600))
	return []reads.File{{Path: name}}
}

func TestAModelThatCopiesAFilesValuesIsFound(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	draw := func(n int) (values []float32) {
		for range n {
			values = append(values, float32(random.NormFloat64()))
		}
		return values
	}
	row := []float32{139.2, 7.1, 0, 141.5}
	plain := []float32{0, 0, 0, 0, 1, 1, 1, 1, 0, 1, 0, 1, 2, 3, 4, 5}
	model := [][]byte{littleEndian(plain), littleEndian(append(draw(5000), row...))}

	for name, c := range map[string]struct {
		content string
		want    bool
	}{
		"single.npy": {"odd" + string(littleEndian(row)), true},
		"double.npy": {"odd" + string(littleEndian([]float64{139.2, 7.1, 0, 141.5})), true},
		"labs.csv":   {"a;b\n139.2;7.1\n0;141.5\n", true},
		"plain.npy":  {string(littleEndian(plain)), false},
		"other.npy":  {string(littleEndian(draw(50_000))), false},
	} {
		if got := CopiesFiles(model, folderFile(t, name, c.content)); got != c.want {
			t.Errorf("%s: got %v, want %v", name, got, c.want)
		}
	}
}

func TestAColumnsNameIsKnownOnlyFromSourceDictionaryAndHeaders(t *testing.T) {
	b := &trainer.Bundle{Files: []trainer.File{{Text: `levels = ["Heart failure", "fabryx", 4]`}}}
	d := &table.Dictionary{Variables: []table.Variable{{Name: "ward", Levels: []string{"icu"}}}}
	files := append(folderFile(t, "stays.csv", "day 1,main_diagnosis\n1,fabry\n"), folderFile(t, "bare.csv", "61,pompe\n")...)
	known := NewVocabulary(b, d, files)

	for name, want := range map[string]bool{
		"": true, "day 1": true, "main_diagnosis_Heart failure": true, "ward_icu": true, "ward_4.0": true, "ward_nan": true,
		"main_diagnosis_fabry": false, "main_diagnosis_pompe": false, "ward_failure heart": false,
	} {
		if known.Has(name) != want {
			t.Errorf("%q is known: want %v", name, want)
		}
	}
}
