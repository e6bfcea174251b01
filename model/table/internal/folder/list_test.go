package folder

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"consilium/internal/test/require"
)

// expand returns the paths for which a pattern stands, as a shell would: {a,b} and {1..9}.
func expand(pattern string) (paths []string) {
	before, rest, found := strings.Cut(pattern, "{")
	if !found {
		return []string{pattern}
	}
	inside, after, _ := strings.Cut(rest, "}")

	choices := strings.Split(inside, ",")
	var from, to int
	if n, _ := fmt.Sscanf(inside, "%d..%d", &from, &to); n == 2 {
		for choices = nil; from <= to; from++ {
			choices = append(choices, fmt.Sprint(from))
		}
	}
	for _, choice := range choices {
		paths = append(paths, expand(before+choice+after)...)
	}
	return paths
}

// tree creates the files of some patterns, which | separates. Those that begin with IM have DICOM's preamble.
func tree(t *testing.T, patterns string) string {
	t.Helper()
	root := t.TempDir()
	for pattern := range strings.SplitSeq(patterns, "|") {
		for _, name := range expand(pattern) {
			var content []byte
			if base := filepath.Base(name); strings.HasPrefix(base, "IM") || base == "DICOMDIR" {
				content = append(make([]byte, 128), "DICM"...)
			}
			require.NoError(t, os.MkdirAll(filepath.Dir(filepath.Join(root, name)), 0o700))
			require.NoError(t, os.WriteFile(filepath.Join(root, name), content, 0o600))
		}
	}
	return root
}

// outcome describes a listing in a line, and an error by the readings that it offers.
func outcome(l *Listing, err error) string {
	if err != nil {
		_, readings, _ := strings.Cut(err.Error(), "can be read as ")
		readings, _, _ = strings.Cut(readings, ". Write")
		return strings.ReplaceAll(readings, "layout = ", "")
	}

	classes := map[string]bool{"": true}
	patients := map[string]bool{"": true}
	for _, r := range l.Rows {
		classes[Fold(r.Class)] = true
		patients[r.Patient] = true
	}
	text := fmt.Sprintf("%s: %d images, %d classes, %d patients", l.Layout, len(l.Rows), len(classes)-1, len(patients)-1)
	for _, o := range l.LeftOut {
		text += fmt.Sprintf("; %d %s", o.Count, o.Why)
	}
	return text
}

func TestLayouts(t *testing.T) {
	const (
		classes = "{normal,effusion}/{1..2}.png"
		stray   = "outside the folders of classes or patients"
	)
	for _, c := range []struct{ name, files, layout, want string }{
		{"classes", classes, "", "class: 4 images, 2 classes, 0 patients"},
		{"numbered classes", "{0..4}/1.png", "", "class: 5 images, 5 classes, 0 patients"},
		{"stages", "pT{1..4}/1.png", "", "class: 4 images, 4 classes, 0 patients"},
		{"classes named like splits", "{valid,invalid,test}/1.png", "", "class: 3 images, 3 classes, 0 patients"},
		{"a class of training", "{resistance training,control}/1.png", "", "class: 2 images, 2 classes, 0 patients"},
		{"one class", "normal/{1..2}.png", "", "class: 2 images, 1 classes, 0 patients"},
		{"no subfolders", "{1..2}.png", "", "*: 2 images, 0 classes, 0 patients"},
		{"only a wrapper", "images/{1..2}.png", "", "*: 2 images, 0 classes, 0 patients"},
		{"wrappers", "export_2024/xrays/" + classes, "", "*/*/class: 4 images, 2 classes, 0 patients"},
		{"splits", "{train_set,val,Test Data}/" + classes, "", "class: 12 images, 2 classes, 0 patients"},
		{"splits in a wrapper", "xrays/{train,test}/" + classes, "", "*/class: 8 images, 2 classes, 0 patients"},
		{"doubled splits", "seg_train/seg_train/" + classes + "|seg_test/seg_test/" + classes, "",
			"class: 8 images, 2 classes, 0 patients"},
		{"splits below classes", "{cat,dog}/{train,test}/1.png", "", "class: 4 images, 2 classes, 0 patients"},
		{"unlabelled test", "{train_set,val}/" + classes + "|test/{1..20}.png", "",
			"class: 8 images, 2 classes, 0 patients; 20 " + withoutClass},
		{"test in unknown", "train/" + classes + "|test/unknown/1.png", "", "class: 4 images, 2 classes, 0 patients; 1 " + withoutClass},
		{"unlabelled test patients", "train/{cat,dog}/p{1..2}/1.png|test/p{3..5}/1.png", "",
			"class/patient: 4 images, 2 classes, 2 patients; 3 " + withoutClass},
		{"stray pictures", "cover.png|xrays/logo.png|xrays/" + classes, "", "*/class: 4 images, 2 classes, 0 patients; 2 " + stray},
		{"patients below", "cat/PAT-{1..2}/{1..2}.png|dog/PAT-3/1.png", "", "class/patient: 5 images, 2 classes, 3 patients"},
		{"patients above", "PAT-{1..3}/{cat,dog}/1.png", "", "patient/class: 6 images, 2 classes, 3 patients"},
		{"numbers above", "{1..13}/{0,1}/1.png", "", "patient/class: 26 images, 2 classes, 13 patients"},
		{"names above", "{Meier_Hans,Huber_Eva}/{cat,dog}/1.png", "", "patient/class: 4 images, 2 classes, 2 patients"},
		{"a few names below", "normal/{anna,bob}/1.png|effusion/eve/1.png", "", "class/patient: 3 images, 2 classes, 3 patients"},
		{"patients of one class", "normal/p{1..3}/1.png", "", "class/patient: 3 images, 1 classes, 3 patients"},
		{"only patients", "images/PAT-{1..3}/{front,side}.png", "", "*/patient: 6 images, 0 classes, 3 patients"},
		{"series", "{cat,dog}/sub-{1..2}/series {1..2}/IM1", "", "class/patient: 8 images, 2 classes, 2 patients"},
		{"views", "{cat,dog}/sub-{1..2}/{left,right}/1.png", "", "class/patient: 8 images, 2 classes, 2 patients"},
		{"sites", "{north,south}/p{1..2}/normal/1.png|north/p3/effusion/1.png", "", "*/patient/class: 5 images, 2 classes, 3 patients"},
		{"masks", "{covid,normal}/{images,masks}/1.png", "",
			"class: 2 images, 2 classes, 0 patients; " +
				"2 named masks, labels or the like beside a folder of images (a table of paths can pair them)"},

		{"years or patients", "{2023,2024}/" + classes, "",
			`"patient/class" (2 classes, 2 patients) or "*/class" (2 classes, each image a patient)`},
		{"years", "{2023,2024}/" + classes, "*/class", "*/class: 8 images, 2 classes, 0 patients"},
		{"subclasses", "benign/{adenosis,adenoma}/1.png|malignant/{carcinoma,sarcoma}/1.png", "",
			`"class" (2 classes, each image a patient) or "*/class" (4 classes, each image a patient)`},
		{"many classes or patients", "kind{a,b}{1..7}/PAT-{1..2}/1.png", "",
			`"class/patient" (14 classes, 2 patients) or "patient" (no classes, 14 patients)`},
		{"mostly strays", "{1..9}.png|old/1.png", "", `"class" (1 class, each image a patient) or "*" (no classes, each image a patient)`},
		{"a set layout", classes, "patient", "patient: 4 images, 0 classes, 2 patients"},

		{"Synology", classes + "|normal/@eaDir/1.png/SYNOFILE_THUMB_M.jpg|#recycle/normal/1.png", "",
			"class: 4 images, 2 classes, 0 patients; 1 named #recycle; 1 named @eaDir"},
		{"QNAP and NetApp", classes + "|{@Recycle,~snapshot,normal/.@__thumb}/1.png", "",
			"class: 4 images, 2 classes, 0 patients; 1 hidden; 1 named @Recycle; 1 named ~snapshot"},
		{"Windows", classes + "|{$Recycle.Bin,System Volume Information}/1.png|normal/Thumbs.db", "",
			"class: 4 images, 2 classes, 0 patients; 1 named $RECYCLE.BIN; 1 named System Volume Information; 1 named Thumbs.db"},
		{"macOS", classes + "|__MACOSX/normal/1.png|normal/{._1.png,.DS_Store}", "",
			"class: 4 images, 2 classes, 0 patients; 2 hidden; 1 named __MACOSX"},
		{"Linux", classes + "|{lost+found,.Trash-1000,normal/previews}/1.png", "",
			"class: 4 images, 2 classes, 0 patients; 1 hidden; 1 named lost+found; 1 named previews"},
		{"a DICOM disc", "DICOMDIR|README|{normal,effusion}/IM{1,2.IMA}", "",
			"class: 4 images, 2 classes, 0 patients; 1 named DICOMDIR; 1 of an unknown kind"},
		{"other kinds", classes + "|normal/{1..3}.HEIC|normal/Hans.Meier|list.xlsx", "",
			"class: 4 images, 2 classes, 0 patients; 3 ending in .heic; 1 ending in .xlsx; 1 of an unknown kind"},
	} {
		layout, err := ParseLayout(c.layout)
		require.NoError(t, err)
		if got := outcome(List(t.Context(), tree(t, c.files), Options{Layout: layout, MaxImages: 100})); got != c.want {
			t.Errorf("%s:\n got %s\nwant %s", c.name, got, c.want)
		}
	}
}

func TestPredictionsGetEveryImage(t *testing.T) {
	root := tree(t, "cover.png|train/{2023,2024}/{normal,effusion}/1.png|test/1.png")
	l, err := List(t.Context(), root, Options{MaxImages: 100, Unlabelled: true})
	require.NoError(t, err)
	if len(l.Rows) != 6 {
		t.Error(l.Rows)
	}
}

func TestWrongLayoutsAreRefused(t *testing.T) {
	for _, text := range []string{"finding", "class/class", "class//patient", "/"} {
		if _, err := ParseLayout(text); err == nil {
			t.Errorf("%q passes", text)
		}
	}
}

func TestUnreadableFolderIsNotNamed(t *testing.T) {
	err := (&walker{root: t.TempDir()}).walk(t.Context(), "normal/Meier", &directory{})
	if err == nil || strings.Contains(err.Error(), "Meier") || !strings.Contains(err.Error(), "find -L ") {
		t.Error(err)
	}
}

func TestLinksDoNotRepeatImages(t *testing.T) {
	root := tree(t, "normal/1.png|normal/2.png|sick/3.png|.store/4.png")
	outside := tree(t, "5.png")
	for link, target := range map[string]string{"healthy": "normal", "stored": ".store", "other": outside, "other again": outside} {
		require.NoError(t, os.Symlink(target, filepath.Join(root, link)))
	}

	l, err := List(t.Context(), root, Options{MaxImages: 100})
	require.NoError(t, err)
	var images []string
	for _, r := range l.Rows {
		images = append(images, r.Image)
	}
	got := strings.Join(images, " ")
	if want := "normal/1.png normal/2.png other/5.png sick/3.png stored/4.png"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
