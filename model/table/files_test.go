package table

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"consilium/internal/test/require"
	"consilium/model/disclosure"
)

// imageFolder makes a folder with empty files.
func imageFolder(t *testing.T, names ...string) string {
	t.Helper()
	root := t.TempDir()
	for _, name := range names {
		require.NoError(t, os.MkdirAll(filepath.Dir(filepath.Join(root, name)), 0o700))
		require.NoError(t, os.WriteFile(filepath.Join(root, name), nil, 0o600))
	}
	return root
}

const imageDictionary = "[variable]\nscan = { file = [\"png\", \".NII.gz\"] }\n" +
	"label = { levels = [\"normal\", \"pneumonia\", \"effusion\"] }\n"

// images returns n paths for each pattern, with %d replaced by 1 to n.
func images(n int, patterns ...string) (names []string) {
	for _, pattern := range patterns {
		for i := range n {
			names = append(names, strings.ReplaceAll(pattern, "%d", fmt.Sprint(i+1)))
		}
	}
	return names
}

func TestFoldersAreDraftedWithTheLevelsOfAll(t *testing.T) {
	north := imageFolder(t, append(images(2, "normal/%d.png", "Normal/a%d.png", "NORMAL/b%d.png", "pneumonia/%d.PNG"), "normal/3.png",
		"pneumonia/notes.txt", "normal/.hidden.png")...)
	south := imageFolder(t, images(5, "train/effusion/a, %d.jpg", "test/pneumonia/cafe\u0301%d.png")...)

	d, tables, reports, _, err := Together(t.Context(), []*Mapping{{File: north}, {Files: south}}, nil)
	require.NoError(t, err)
	require.NoError(t, errors.Join(reports[0].Err(), reports[1].Err()))

	if got := fmt.Sprint(d.Find("image").File, d.Find("finding").Levels); got != "[jpg png] [effusion normal pneumonia]" {
		t.Errorf("drafted %s", got)
	}
	got := fmt.Sprint(tables[0].Columns["finding"], tables[1].Columns["finding"])
	if got != "[1 1 1 1 1 1 1 2 2] [2 2 2 2 2 0 0 0 0 0]" {
		t.Errorf("the labels are %s, and have to be numbered alike at both hospitals", got)
	}

	want := fmt.Sprintf("\n%[1]s/test/pneumonia/cafe\u03015.png,pneumonia\n\"%[1]s/train/effusion/a, 1.jpg\",effusion\n", south)
	if got := string(tables[1].CSV([]string{"image", "finding"})); !strings.Contains(got, want) {
		t.Errorf("a program gets\n%s", got)
	}
}

func TestFolderFitsADictionaryWithOtherNames(t *testing.T) {
	d, m := parse(t, imageDictionary, "separator = \";\"\n")
	m.File = imageFolder(t, "effusion/1.png", "normal/2.nii.gz")

	table, report, err := Open(t.Context(), m, d)
	require.NoError(t, err)
	require.NoError(t, report.Err())
	if got := table.Columns["label"]; !slices.Equal(got, []float64{2, 0}) || len(table.Files["scan"]) != 2 {
		t.Errorf("labels %v, files %v", got, table.Files)
	}
}

func TestMissingFilesAreCountedAndNotNamed(t *testing.T) {
	d, m := parse(t, imageDictionary, "folder = \"scans\"\n")
	m.Folder = imageFolder(t, "scans/a.png", "scans/b.png", "scans/c.dcm")
	m.File = "rows.csv"
	rows := []byte("scan,label\na.png,normal\nb.png,normal\nmeier.png,normal\nc.dcm,normal\n,normal\n")

	_, report, err := Read(rows, m, d)
	require.NoError(t, err)
	require.NoError(t, report.Err())
	text := report.Text(true)
	if !strings.Contains(text, "1 file is missing") || !strings.Contains(text, "does not end in png or nii.gz") ||
		strings.Contains(text, "meier") || report.Missing[0].Rows != 3 {
		t.Error(text)
	}

	m.Files = "elsewhere"
	_, report, err = Read(rows, m, d)
	require.NoError(t, err)
	if report.Err() == nil {
		t.Errorf("a wrong folder passes:\n%s", report.Text(true))
	}
}

func TestAllImagesOfAPatientHaveOneTestMark(t *testing.T) {
	var names []string
	for patient := range 100 {
		names = append(names, fmt.Sprintf("normal/p%d/1.png", patient), fmt.Sprintf("normal/p%d/2.png", patient),
			fmt.Sprintf("effusion/p%d/3.png", patient))
	}
	d, _ := parse(t, imageDictionary, "")
	table, _, err := Open(t.Context(), &Mapping{File: imageFolder(t, names...)}, d)
	require.NoError(t, err)

	table = table.Select(func(row int) bool { return row > 0 })
	marks := map[string]bool{}
	tested := 0
	for row, mark := range table.TestRows(0.25, disclosure.Secrets{Key: []byte("key")}) {
		patient := filepath.Base(filepath.Dir(table.Files["scan"][int(table.Columns["scan"][row])]))
		if earlier, seen := marks[patient]; seen && earlier != mark {
			t.Fatalf("%s is in the training set and in the test set", patient)
		} else if !seen && mark {
			tested++
		}
		marks[patient] = mark
	}
	if tested < 12 || tested > 38 {
		t.Errorf("%d of 100 patients are test patients", tested)
	}
}

func TestNothingIsComputedFromFiles(t *testing.T) {
	for _, line := range []string{
		"late = { range = [0, 9], value = \"scan + 1\" }", "[population]\nfirst = \"scan < 1\"", "x = { file = [] }",
		"x = { file = [\"*.png\"] }", "x = { file = [\"png\"], range = [0, 1] }",
	} {
		_, err := ParseDictionary([]byte(imageDictionary + line))
		if want := "file"; err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, want an error with %q", line, err, want)
		}
	}
}

func TestListingEndsAtACycleOfLinks(t *testing.T) {
	root := imageFolder(t, "normal/1.png")
	require.NoError(t, os.Symlink(root, filepath.Join(root, "normal", "back")))
	_, err := (&Mapping{File: root}).Load(t.Context())
	if want := "link"; err == nil || !strings.Contains(err.Error(), want) {
		t.Errorf("got %v, want an error with %q", err, want)
	}
}
