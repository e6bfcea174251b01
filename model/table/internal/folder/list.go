package folder

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"consilium/internal/base/words"
)

// Options say how a folder is listed.
type Options struct {
	Layout    Layout // nil: it is guessed
	MaxImages int
	// Unlabelled gives every image a row, with or without a class, and takes the likeliest of several layouts. It serves predictions.
	Unlabelled bool
}

// Row is an image. Class and Patient are the names of its folders, or empty.
type Row struct{ Image, Class, Patient string }

// Omission counts the files, or whole folders, that are left out for one reason.
type Omission struct {
	Why   string // completes "15 …", as "ending in .heic" does
	Count int
}

// Listing is a folder as rows, in the order of their paths.
type Listing struct {
	Rows    []Row
	Layout  Layout
	Splits  bool       // folders such as train and test were merged
	LeftOut []Omission // the most frequent first
}

// List lists the images below root, which is an absolute path.
func List(ctx context.Context, root string, o Options) (*Listing, error) {
	w := &walker{root: root, maxImages: o.MaxImages, leftOut: map[string]int{}, linked: map[string]bool{}}
	if err := w.walk(ctx, "", &directory{}); err != nil {
		return nil, err
	}

	// Test folders without classes would mislead the guess of the layout, so they are set aside first.
	omitted := unlabelled(w.directories)
	labelled := slices.DeleteFunc(slices.Clone(w.directories), func(d *directory) bool { return omitted[d] != "" })
	l := &Listing{Layout: o.Layout}
	if l.Layout == nil {
		readings := withStrays(guessLayout(labelled), labelled)
		if len(readings) > 1 && !o.Unlabelled {
			return nil, ambiguous(root, readings, labelled)
		}
		l.Layout = readings[0]
	}

	for _, d := range labelled {
		switch {
		case !l.Layout.isStray(d):
		case d.split == heldOutSplit:
			omitted[d] = withoutClass
		default:
			omitted[d] = "outside the folders of classes or patients"
		}
	}

	l.Rows = make([]Row, 0, len(w.order))
	for _, image := range w.order {
		switch d := image.in; {
		case omitted[d] == "":
			l.Rows = append(l.Rows, Row{image.path, l.Layout.nameOf(Class, d), l.Layout.nameOf(Patient, d)})
			l.Splits = l.Splits || d.split != noSplit
		case o.Unlabelled:
			l.Rows = append(l.Rows, Row{Image: image.path})
		default:
			w.leftOut[omitted[d]]++
		}
	}

	for _, why := range slices.Sorted(maps.Keys(w.leftOut)) {
		l.LeftOut = append(l.LeftOut, Omission{why, w.leftOut[why]})
	}
	slices.SortStableFunc(l.LeftOut, func(a, b Omission) int { return cmp.Compare(b.Count, a.Count) })
	return l, nil
}

const withoutClass = "without a class in a test or validation folder"

// unlabelled finds the directories of a held-out split that have no class, as competitions publish them. It maps each to the reason for
// which it is left out.
func unlabelled(directories []*directory) map[*directory]string {
	// usual becomes the depth at which most training images lie. A held-out folder that is shallower, or named "unknown", has no class.
	// of the training split
	depths := map[int]int{}
	names := map[string]bool{}
	usual := 0
	for _, d := range directories {
		if d.split != trainingSplit {
			continue
		}
		if depths[len(d.names)] += d.images; depths[len(d.names)] > depths[usual] {
			usual = len(d.names)
		}
		for i := range d.names {
			names[Fold(strings.Join(d.names[:i+1], "/"))] = true
		}
	}

	omitted := map[*directory]string{}
	for _, d := range directories {
		if d.split != heldOutSplit || len(d.names) == 0 || names[Fold(strings.Join(d.names, "/"))] {
			continue
		}
		if len(d.names) < usual || usual > 0 && unlabelledName.MatchString(d.names[len(d.names)-1]) {
			omitted[d] = withoutClass
		}
	}
	return omitted
}

// isStray reports whether a directory lies above the level of the classes or, without classes, of the patients.
func (l Layout) isStray(d *directory) bool {
	if at := slices.Index(l, Class); at >= 0 {
		return len(d.names) <= at
	}
	return len(d.names) <= slices.Index(l, Patient)
}

// withStrays questions a guessed layout that would discard most images. readings are the plausible layouts, and a stray is an image that
// lies above the level of the classes, and so has none. With 1.png … 9.png beside old/1.png, the only guess is "class", which keeps one
// image of ten. A second reading is therefore added, so that List refuses the folder as ambiguous and a person chooses. Strays of a
// held-out split do not count, since test images are often published without classes.
func withStrays(readings []Layout, directories []*directory) []Layout {
	balance := 0 // images that the reading keeps, less those that it leaves out
	for _, d := range directories {
		switch {
		case !readings[0].isStray(d):
			balance += d.images
		case d.split != heldOutSplit:
			balance -= d.images
		}
	}
	if len(readings) > 1 || balance >= 0 {
		return readings
	}

	// The second reading has its classes one level above the first level with a role, and no patients. Above the top level that index is
	// -1, which means no classes.
	above := slices.IndexFunc(readings[0], func(role string) bool { return role != Ignored }) - 1
	return append(readings, newLayout(above, -1))
}

// ambiguous returns the error for a folder with several plausible layouts. It gives counts and no names, which could be patients'.
func ambiguous(root string, readings []Layout, directories []*directory) error {
	texts := make([]string, len(readings))
	for i, l := range readings {
		texts[i] = l.describe(directories)
	}
	return fmt.Errorf("the subfolders of %s can be read as %s. Write the right one into a table.toml, with folder = %q; outside a "+
		"hospital's home, name that file instead of the folder", root, words.Or(texts), root)
}
