package reads

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"consilium/internal/test/require"
	"consilium/model/table"
)

func TestLiftingAHoldIsAConsentOfItsOwn(t *testing.T) {
	dir := t.TempDir()
	launch(t, folderWith(t, "a", "large"), "echo >>a", ChangeLog{Dir: dir})
	if got := (Site{}).NewConsents(dir); len(got) != 1 || !strings.Contains(got[0], "may run again") {
		t.Errorf("an approval would allow %q, want another run", got)
	}

	require.NoError(t, Site{}.Approve(dir, ""))
	if got := (Site{}).NewConsents(dir); got != nil {
		t.Errorf("a further approval would allow %q, want nothing", got)
	}
}

func TestOneWritableFileOfALargeFolderDrawsTheWarning(t *testing.T) {
	folder := folderWith(t, "a", "")
	require.NoError(t, os.Truncate(filepath.Join(folder, "a"), maxCopiedBytes+1))
	before := isWritable
	t.Cleanup(func() { isWritable = before })
	isWritable = func(name string) bool { return filepath.Base(name) == "a" }

	if !(Site{}).CanWrite(folder) {
		t.Error("a read-only folder with a writable file draws no warning")
	}
}

// Root may enter every folder, so a file stands for one that can only be listed.
func TestTheSandboxAdmitsToWhatItCanOnlyRead(t *testing.T) {
	var answer strings.Builder
	require.NoError(t, AnswerProbe(&answer, filepath.Join(folderWith(t, "a", ""), "a")))
	if answer.String() != visible {
		t.Errorf("got %q, want %q", &answer, visible)
	}
}

func TestApproversAreNotShownADictionaryThatNoFolderObeys(t *testing.T) {
	s := &Spec{Path: "data"}
	expectError(t, s.CheckDictionary(&table.Dictionary{}), "no dictionary applies")
	require.NoError(t, s.CheckDictionary(nil))
}

func TestAPackCannotPutItsOwnFileInPlaceOfTheTable(t *testing.T) {
	st, err := (&Spec{Path: "all.csv", Columns: []Column{{Header: "age"}}}).NewStage(t.TempDir())
	require.NoError(t, err)
	defer st.Close()

	require.NoError(t, os.WriteFile(filepath.Join(st.Dir, "all.csv"), []byte("age\n99\n"), 0o600))
	expectError(t, st.Fill(Data{Table: []byte("age\n50\n")}), "exists")
}

func TestAProposedLayoutIsChecked(t *testing.T) {
	for _, c := range []struct{ path, delimiter, want string }{
		{"..", ",", "the table cannot be at"},
		{"all.csv", "", "unusual delimiter"},
		{"all.csv", "x", "unusual delimiter"},
		{strings.Repeat("a", maxPathLength+1), ",", "not a plain path"},
	} {
		expectError(t, (&Spec{Path: c.path, Delimiter: c.delimiter, Columns: []Column{{Header: "age"}}}).Check(), c.want)
	}
}

func TestASpellingIsPackedOnlyIfFivePatientsShareIt(t *testing.T) {
	d, err := table.ParseDictionary([]byte("[variable]\nward = { levels = ['1', '2'] }"))
	require.NoError(t, err)

	for patients, want := range map[int]string{minSharing - 1: "", minSharing: "2.0"} {
		text := "ward\n" + strings.Repeat("1\n", 20) + strings.Repeat("2.0\n", patients)
		m := table.Mapping{File: filepath.Join(folderWith(t, "all.csv", text), "all.csv")}
		s, _, err := Describe(t.Context(), "all.csv", m, d)
		require.NoError(t, err)
		if got := s.Columns[0].Levels["2"]; got != want {
			t.Errorf("with %d patients the pack has the spelling %q, want %q", patients, got, want)
		}
	}
}

// A file that counts as varied is not searched for the model's values.
func TestOnlyAFileThatAViewHasChangedCountsAsVaried(t *testing.T) {
	folder := folderWith(t, "labs.csv", "x\n1\n2\n", "one.tsv", "x\n1\n", "binary.dat", "1\n\x00\n2\n3\n", "a.png", "", "b.png", "")
	view, err := NewView(folder, t.TempDir(), false)
	require.NoError(t, err)

	var got []string
	for _, f := range view.Files {
		got = append(got, fmt.Sprint(filepath.Base(f.Path), " ", f.IsVaried))
	}
	if want := "[binary.dat false labs.csv true one.tsv false]"; fmt.Sprint(got) != want {
		t.Errorf("got %v, want %s", got, want)
	}
}

func TestHalvingCopesWithABlankHeaderAndAnOpenQuote(t *testing.T) {
	for text, want := range map[string]string{
		",\n1,2\n3,4\n":  ",\n1,2\n1,2\n",
		"x\n1\n2 \"tall": "x\n1\n1\n",
	} {
		if got := string(HalveRows([]byte(text), false)); got != want {
			t.Errorf("%q: got %q, want %q", text, got, want)
		}
	}
}

func TestADeclaredFileExemptsNoOther(t *testing.T) {
	folder := folderWith(t, "labs.csv", "x\n1\n2\n", "vectors.txt", "1 2\n3 4\n")
	public, err := os.Stat(filepath.Join(folder, "vectors.txt"))
	require.NoError(t, err)

	view, err := NewView(folder, t.TempDir(), false, public)
	require.NoError(t, err)
	if len(view.Files) != 1 || filepath.Base(view.Files[0].Path) != "labs.csv" || !view.Files[0].IsVaried {
		t.Errorf("the trial covers %+v, want labs.csv alone, varied", view.Files)
	}
}
