package reads

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"

	"consilium/internal/base/strict"
	"consilium/internal/test/require"
	"consilium/model/table"
)

// describeText drafts a dictionary for a table, and returns its spec as another hospital reads it from the pack.
func describeText(t *testing.T, text string) (*Spec, Comparison, *table.Table) {
	t.Helper()
	m := table.Mapping{File: filepath.Join(folderWith(t, "all.csv", text), "all.csv")}
	d, tables, _, _, err := table.Together(t.Context(), []*table.Mapping{new(m)}, nil)
	require.NoError(t, err)
	s, found, err := Describe(t.Context(), "all.csv", m, d)
	require.NoError(t, err)

	var encoded bytes.Buffer
	var decoded struct {
		Reads *Spec `toml:"reads"`
	}
	s.Encode(&encoded)
	require.NoError(t, strict.TOML(encoded.Bytes(), &decoded))
	return decoded.Reads, found, tables[0]
}

func TestDrawnLayoutsComeBackAsTheirAuthorWroteThem(t *testing.T) {
	kinds := [][]string{
		{"0", "1"}, {"0.0", "1.0"}, {"True", "False"}, {"M", "F", "NA"}, {" yes", " no"}, {"01", "02", "03"},
		{"1.0", "2.0", "7.0", "4.0", "?"}, {"-1.25", "3.5", "0.00001", "2.0", ""}, {"12", "15", "17", "25000000"},
		{"21.03.2020", "04.11.2021", "30.01.2019"},
	}
	for seed := range uint64(30) {
		random := rand.New(rand.NewPCG(seed, 0))
		delimiter := []string{",", ";", "\t"}[seed%3]
		chosen := random.Perm(len(kinds))[:3]
		text := strings.Join([]string{"patient_id", "First one", "Second (mg/dl)", "third.x"}, delimiter) + "\n"
		for row := range 100 {
			text += fmt.Sprint(row + 1)
			for _, k := range chosen {
				cell := kinds[k][random.IntN(len(kinds[k]))]
				if delimiter == ";" && strings.Count(cell, ".") == 1 {
					cell = strings.Replace(cell, ".", ",", 1)
				}
				text += delimiter + cell
			}
			text += "\n"
		}

		s, found, rows := describeText(t, text)
		var names []string
		for _, v := range slices.Backward(rows.Dictionary.Variables) {
			names = append(names, v.Name)
		}
		got, err := s.Render(rows.CSV(names), nil, rows.Dictionary)
		require.NoError(t, err)
		if string(got) != text || found.Differing != nil || found.Empty != nil {
			t.Errorf("seed %d: %+v, and the file begins\n%.200s\nwant\n%.200s", seed, found, got, text)
		}
	}
}

func TestNeitherPackNorFileHasWhatIsWithheld(t *testing.T) {
	text := "patient_id,name,age,hiv,stage\n"
	for row := range 40 {
		text += fmt.Sprintf("%d,secret%c%d,%d,%d,%c\n", 7000+row, 'a'+row%26, row, 50+row%9, row%2, "AB"[row%2])
	}
	s, found, rows := describeText(t, text+"7777,secretly,50,1,secret\n")

	want := Comparison{Serial: []string{`"patient_id"`}, Empty: []string{`"name"`}, Differing: []string{`"stage" (1 row)`}}
	if !reflect.DeepEqual(found, want) || strings.Contains(fmt.Sprint(*s), "secret") {
		t.Errorf("found %+v and packed %+v, want %+v and no cell", found, *s, want)
	}

	// The pack asks for hiv, but the study's variables leave it out.
	got, err := s.Render([]byte("age,stage\n50,A\n51,B\n52,\n"), []int{0, 0, 1}, rows.Dictionary)
	if want := "patient_id,name,age,hiv,stage\n1,,50,,A\n1,,51,,B\n2,,52,,\n"; err != nil || string(got) != want {
		t.Errorf("the file is %q (%v), want %q", got, err, want)
	}
	if s.CheckDictionary(rows.Dictionary.Only([]string{"age"})) == nil || s.CheckDictionary(nil) == nil {
		t.Error("a study whose dictionary lacks the program's columns is accepted")
	}
}
