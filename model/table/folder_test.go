package table

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"consilium/internal/base/progress"
	"consilium/internal/test/require"
)

func TestNoPatientsNameIsDraftedOrReported(t *testing.T) {
	surnames := strings.Fields("Meier Huber Schmid Keller Weber Fischer Brunner Baumann Gerber Moser Widmer Frei Paloma Steiner")
	perPatient := func(n int, pattern string, change func(string) string) (names []string) {
		for _, surname := range surnames[:n] {
			names = append(names, images(6, strings.ReplaceAll(pattern, "NAME", change(surname)))...)
		}
		return names
	}
	classes := images(40, "normal/%d.png", "effusion/%d.png")
	same := func(s string) string { return s }

	for name, files := range map[string][]string{
		"numbers":                perPatient(3, "PAT-4711NAME/%d.png", same),
		"a few full names":       perPatient(3, "NAME_Hans/%d.png", same),
		"as in DICOM":            perPatient(2, "NAME^HANS/%d.png", strings.ToUpper),
		"surnames":               perPatient(6, "NAME/%d.png", same),
		"many in lower case":     perPatient(14, "NAME/%d.png", strings.ToLower),
		"with their diagnosis":   perPatient(14, "NAME_normal/%d.png", strings.ToLower),
		"with series":            perPatient(14, "NAME/series %d/1.png", same),
		"below the class":        perPatient(14, "normal/NAME/%d.png", same),
		"above the class":        perPatient(14, "NAME/normal/%d.png", same),
		"one among the classes":  append(perPatient(1, "NAME_Hans/%d.png", same), classes...),
		"in other files' names":  append(perPatient(14, "normal/Hans%d.NAME", same), classes...),
		"one folder in a folder": perPatient(1, "NAME Hans/%d.png", same),
	} {
		root := imageFolder(t, files...)
		d, _ := parse(t, imageDictionary, "")

		var shown []any
		for _, dictionary := range []*Dictionary{nil, d} {
			draft, err := Describe(t.Context(), &Mapping{File: root, Inspect: true}, dictionary)
			require.NoError(t, err)
			shown = append(shown, draft, draft.Report.Text(false), fmt.Sprint(draft.Report.Err()))
		}
		drafted, _, _, left, err := Together(t.Context(), []*Mapping{{File: root}}, nil)
		require.NoError(t, err)

		text, err := json.Marshal(append(shown, drafted, left))
		require.NoError(t, err)
		for _, surname := range surnames {
			if strings.Contains(strings.ToLower(string(text)), strings.ToLower(surname)) {
				t.Errorf("%s: %s is in %s", name, surname, text)
				break
			}
		}
	}
}

func TestDoubtfulClassesNeedALayoutOrADictionary(t *testing.T) {
	levels := []string{"Macular Hole", "Retinal Tear"}
	root := imageFolder(t, images(5, levels[0]+"/%d.png", levels[1]+"/%d.png")...)

	_, _, reports, _, err := Together(t.Context(), []*Mapping{{File: root}}, nil)
	require.NoError(t, err)
	if text := fmt.Sprint(reports[0].Err()); !strings.Contains(text, `layout = "class"`) || !strings.Contains(text, `layout = "patient"`) {
		t.Error(text)
	}

	d, _, reports, _, err := Together(t.Context(), []*Mapping{{File: root, Layout: "class"}}, nil)
	require.NoError(t, errors.Join(err, reports[0].Err()))
	if v := d.Find("finding"); v == nil || !slices.Equal(v.Levels, levels) {
		t.Fatalf("drafted %+v", v)
	}

	_, report, err := Open(t.Context(), &Mapping{File: root}, d)
	require.NoError(t, errors.Join(err, report.Err()))
}

func TestNumberedClassesAreLevels(t *testing.T) {
	d, _, _, _, err := Together(t.Context(), []*Mapping{{File: imageFolder(t, images(5, "0/%d.png", "2/%d.png", "10/%d.png")...)}}, nil)
	require.NoError(t, err)
	if got := d.Find("finding").Levels; !slices.Equal(got, []string{"0", "2", "10"}) {
		t.Error(got)
	}
}

func TestReportSaysHowAFolderWasUnderstood(t *testing.T) {
	d, _ := parse(t, imageDictionary, "")
	root := imageFolder(t, images(6, "normal/p%d/a.png", "Normal/p%d/b.png", "effusion/p1%d/a.png", "effusion/p11/%d.HEIC")...)

	_, report, err := Open(t.Context(), &Mapping{File: root}, d)
	require.NoError(t, err)
	want := `18 rows; subfolders read as with layout = "class/patient"
18 images of 12 patients, recognised by their folders
2 classes: "normal" 12, "effusion" 6
files and folders left out: 6 ending in .heic
`
	if got := report.Text(false); !strings.HasPrefix(got, want[:strings.Index(want, "\n")]) ||
		!strings.HasSuffix(got, want[strings.Index(want, "\n"):]) {
		t.Error(got)
	}
}

func TestFolderWithoutClassesNeedsADecision(t *testing.T) {
	d, _ := parse(t, imageDictionary, "")
	_, report, err := Open(t.Context(), &Mapping{File: imageFolder(t, images(6, "PAT-%d/a.png")...)}, d)
	require.NoError(t, err)
	if err, want := report.Err(), "layout"; err == nil || !strings.Contains(err.Error(), want) {
		t.Errorf("got %v, want an error with %q", err, want)
	}
}

// Release 0.3.0 took patients' folders for classes, and drafted dictionaries from them.
func TestListingOfAnEarlierReleaseOpens(t *testing.T) {
	d, _ := parse(t, "[variable]\nimage = { file = [\"png\"] }\n"+
		"finding = { levels = [\"PAT-1001\", \"PAT-1002\", \"Normal\", \"normal\"] }\n", "")
	root := imageFolder(t, "PAT-1001/1.png", "PAT-1002/1.png", "Normal/2.png", "normal/1.png")
	listing := "image,finding\nNormal/2.png,Normal\nPAT-1001/1.png,PAT-1001\nPAT-1002/1.png,PAT-1002\nnormal/1.png,normal\n"

	table, report, err := Read([]byte(listing), &Mapping{File: ListingFile, Files: root, Stored: Snapshot}, d)
	require.NoError(t, errors.Join(err, report.Err()))
	if got := table.Columns["finding"]; !slices.Equal(got, []float64{2, 0, 1, 3}) || len(table.Files["image"]) != 4 {
		t.Error(got, table.Files)
	}
}

func TestPathsAsTablesWriteThem(t *testing.T) {
	root := imageFolder(t, "a/1.png", "a/2.PNG", "a/cafe\u0301.png", "b\u00e4r/3.png", "a/IM0001", "a/1.2.840.4", "a/5.png", "a/5.dcm",
		"a/6.png", "a/7.txt")
	d, _ := parse(t, "[variable]\nscan = { file = [\"png\", \"dcm\"] }\n", "")

	for _, c := range []struct{ cell, file, finding string }{
		{`a/1.png`, "a/1.png", ""},
		{`a\1.png`, "a/1.png", "backslashes"},
		{`.\a\1.png`, "a/1.png", "backslashes"},
		{`a/2.png`, "a/2.PNG", ""},
		{"a/caf\u00e9.png", "a/cafe\u0301.png", ""},
		{"ba\u0308r\\3.png", "b\u00e4r/3.png", ""},
		{`a/IM0001`, "a/IM0001", ""},
		{`a\1.2.840.4`, "a/1.2.840.4", ""},
		{`a/6`, "a/6.png", "adding an extension"},
		{root + `/a/6`, "a/6.png", "adding an extension"},
		{`a/5`, "", "fits several files"},
		{`a`, "", "names a folder"},
		{`D:\a\1.png`, "", "drive"},
		{`\\server\a\1.png`, "", "network share"},
		{`a/7.txt`, "", "those that end in txt"},
		{`a/8.png`, "", "missing from"},
	} {
		table, report, err := Read([]byte("scan,n\n"+c.cell+",1\n"), &Mapping{File: "t.csv", Folder: root, Separator: ","}, d)
		require.NoError(t, err)

		var want []string
		if c.file != "" {
			want = []string{filepath.Join(root, c.file)}
		}
		if text := report.Text(true); !slices.Equal(table.Files["scan"], want) || !strings.Contains(text, c.finding) {
			t.Errorf("%s is %q:\n%s", c.cell, table.Files["scan"], text)
		}
	}
}

func TestPathsWithoutExtensionsAreDrafted(t *testing.T) {
	root := imageFolder(t, images(10, "photos/ISIC_%d.jpg")...)
	text := "photo,slice,note\n"
	for i := 1; i <= 10; i++ {
		text += fmt.Sprintf("photos\\ISIC_%d,IM%[1]d,lost/%[1]d.png\n", i)
		require.NoError(t, os.WriteFile(filepath.Join(root, fmt.Sprint("IM", i)), append(make([]byte, 128), "DICM"...), 0o600))
	}
	require.NoError(t, os.WriteFile(filepath.Join(root, "t.csv"), []byte(text), 0o600))

	d, tables, _, left, err := Together(t.Context(), []*Mapping{{File: filepath.Join(root, "t.csv")}}, nil)
	require.NoError(t, err)
	got := fmt.Sprint(d.Find("photo").File, d.Find("slice").File, len(tables[0].Files["photo"]), len(tables[0].Files["slice"]))
	if got != "[jpg] [dcm] 10 10" || len(left) != 1 || !strings.Contains(left[0].Why, "folder = ") {
		t.Error(got, left)
	}
}

func TestInspectionCountsUnusableAndRepeatedFiles(t *testing.T) {
	const picture = "P5 2 2 255\n1234"
	root := t.TempDir()
	text := "scan,n\n"
	for _, file := range [][2]string{
		{"empty.pgm", ""}, {"cut.pgm", picture[:13]}, {"page.pgm", "<html>"}, {"a.nrrd", "NRRD0004"},
		{"meier.pgm", picture}, {"meier.pgm", picture}, {"meier.pgm", picture},
	} {
		require.NoError(t, os.WriteFile(filepath.Join(root, file[0]), []byte(file[1]), 0o600))
		text += file[0] + ",1\n"
	}
	d, _ := parse(t, "[variable]\nscan = { file = [\"pgm\", \"nrrd\"] }\n", "")

	table, report, err := Read([]byte(text), &Mapping{File: "t.csv", Folder: root, Inspect: true}, d)
	require.NoError(t, errors.Join(err, report.Err()))
	got := report.Text(true)
	for _, want := range []string{
		"1 file is damaged: empty (line 2)", "1 file is damaged: cut off (line 3)", "another kind than pgm or nrrd inside (line 4)",
		"2 rows name the same file as an earlier row, and one file is named by 3 rows (lines 7, 8)", "cannot open files that end in nrrd",
	} {
		if !strings.Contains(got, want) || strings.Contains(got, "meier") || len(table.Files["scan"]) != 4 {
			t.Errorf("%q is not in\n%s", want, got)
		}
	}
}

func TestExaminingFilesReportsProgressAndCanBeInterrupted(t *testing.T) {
	d, _ := parse(t, imageDictionary, "")
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	ctx = progress.With(ctx, func(step string, _, total int) {
		if step == "files checked" && total == 20 {
			cancel()
		}
	})

	if _, _, err := Open(ctx, &Mapping{File: imageFolder(t, images(20, "normal/%d.png")...)}, d); !errors.Is(err, context.Canceled) {
		t.Errorf("got %v, want %v", err, context.Canceled)
	}
}
