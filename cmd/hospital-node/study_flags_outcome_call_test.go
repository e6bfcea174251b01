package main

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"consilium/cmd/hospital-node/internal/draft"

	"consilium/internal/base/words"
	"consilium/internal/test/require"
	"consilium/model/table"
)

const scoreDictionary = "[variable]\na = {range = [0, 9]}\nb = {range = [0, 9]}\nc = {range = [0, 9]}\nd = {range = [0, 9]}\n" +
	"e = {range = [0, 9]}\ntotal = {range = [0, 30]}\ny = {levels = ['no', 'yes']}\n"

// scores returns an export for scoreDictionary, whose total is a + b, or else unrelated.
func scores(isTotal bool) string {
	text := "a,b,c,d,e,total,y\n"
	for row := range 120 {
		total := row % 13
		if isTotal {
			total = row%7 + row%5
		}
		text += fmt.Sprintf("%d,%d,%d,%d,%d,%d,%s\n", row%7, row%5, row%3, row/15, row*row%8, total, []string{"no", "yes"}[row/3%2])
	}
	return text
}

// proposalOf returns the call and the study files of a line at a hospital with an export, which has stored some questions.
func proposalOf(t *testing.T, line, export string, stored ...string) (call, written string, equivalent []string) {
	folder, err := draft.New(draft.Dictionary{Text: []byte(scoreDictionary), IsGiven: true})
	require.NoError(t, err)
	defer folder.Remove()
	folder.ReadTable(t.Context(), &table.Mapping{Options: table.Options{Loaded: []byte(export)}})

	d, _, err := parseDesign(t, proposeCommand, line)
	require.NoError(t, err)
	r := d.request()
	r.Stored = stored
	require.NoError(t, folder.Write(r))

	text, err := os.ReadFile(folder.File())
	require.NoError(t, err)
	for _, other := range folder.Equivalent {
		equivalent = append(equivalent, string(other))
	}
	return folder.Model.Call.Text, string(text), equivalent
}

func TestALineFindsItsStudyWhateverThatHasSubtracted(t *testing.T) {
	for _, line := range []string{"--outcome y --exact", "--outcome y --exact --name risk"} {
		with, withText, _ := proposalOf(t, line, scores(true))
		without, withoutText, _ := proposalOf(t, line, scores(false))
		(&workspace{t: t}).expect(with, "nnet(y ~ . - total, decay = 1.25,")
		(&workspace{t: t}).expect(without, "nnet(y ~ ., decay = 1.5,")

		if _, _, equivalent := proposalOf(t, line, scores(false), with); !slices.Contains(equivalent, withText) {
			t.Errorf("%s misses its study without the total: %q", line, equivalent)
		}
		if _, _, equivalent := proposalOf(t, line, scores(true), without); !slices.Contains(equivalent, withoutText) {
			t.Errorf("%s misses its study with the total: %q", line, equivalent)
		}

		// A person who has left the total out has typed another line.
		other, otherText, _ := proposalOf(t, line+" --without total", scores(false))
		if _, _, equivalent := proposalOf(t, line, scores(false), other); slices.Contains(equivalent, otherText) {
			t.Errorf("%s is taken for the line with --without", line)
		}
	}
}

func TestACallIsStrictWhereTheDictionaryComputesAnInput(t *testing.T) {
	export := strings.Replace(scores(false), "\n0,0,", "\n50,0,", 1)
	for computed, isTolerant := range map[string]bool{
		"": true,
		"root = {range = [0, 9], value = 'sqrt(raw)'}\n": false,
		"sum = {range = [0, 99], value = 'a + b'}\n":     false,
	} {
		dictionary := filepath.Join(t.TempDir(), "dictionary.toml")
		require.NoError(t, os.WriteFile(dictionary, []byte(strings.Replace(scoreDictionary, "e = {range = [0, 9]}\n", computed, 1)), 0o600))
		own := strings.Replace(export, ",e,", ",raw,", 1)

		m, printed := prepareDemo(t, writeTables(t, own, own, own)+"--outcome y --exact --dictionary "+words.Shell(dictionary))
		if m == nil {
			t.Fatal(printed)
		}
		if m.Call.IsTolerant() != isTolerant || strings.Contains(printed, "TRUE is left out") && isTolerant {
			t.Errorf("with %q, the call is %s:\n%s", computed, m.Call.Text, printed)
		}
	}
}
