package table

import (
	"bytes"
	"context"
	"encoding/csv"
	"fmt"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"consilium/internal/base/words"
)

// A folder of images is a table with a row for each image: FOLDER/FINDING/x.png, or FOLDER/FINDING/PATIENT/x.png.

// ListingFile is the name under which the listing of a folder is saved. A file of that name is read as the folder would be.
const ListingFile = "folder-listing.csv"

// Columns of a listing.
const (
	imageColumn   = "image"
	findingColumn = "finding"
	patientColumn = "patient"
)

// knownExtensions are those of the files that a listing includes and that a draft takes for a file variable.
var knownExtensions = []string{
	"png", "jpg", "jpeg", "tif", "tiff", "bmp", "gif", "webp", "pgm", "ppm", "dcm", "dicom", "nii.gz", "nii", "nrrd", "mha", "svs",
	"npy", "npz", "pt", "h5", "wav", "edf",
}

// splitNames are folders into which public data sets are divided. They are not findings: the node draws the test patients itself.
var splitNames = []string{"train", "training", "val", "valid", "validation", "test", "testing"}

// maxDepth limits how deep a listing descends, so that a cycle of links is an error.
const maxDepth = 16

// IsListing reports whether the table is the listing of a folder, or a saved copy of one.
func (m *Mapping) IsListing() bool { return m.listsFolder() || filepath.Base(m.File) == ListingFile }

// listsFolder reports whether the mapping names a folder instead of a table.
func (m *Mapping) listsFolder() bool {
	if len(m.Command) > 0 {
		return false
	}
	if m.File == "" {
		return m.Files != ""
	}
	info, err := os.Stat(m.Path())
	return err == nil && info.IsDir()
}

// forListing returns how a listing is parsed, whatever table.toml says about the files that the hospital exports.
func (m *Mapping) forListing() *Mapping {
	if !m.IsListing() {
		return m
	}
	return &Mapping{Separator: ",", Encoding: "utf-8", Row: rowAll}
}

// list returns the listing of the mapping's folder as CSV, in the order of the paths.
func (m *Mapping) list(ctx context.Context) ([]byte, error) {
	root := m.FileRoot()
	var files []string
	if err := walk(ctx, root, "", &files); err != nil {
		return nil, err
	}
	if len(files) == 0 {
		return nil, fmt.Errorf("%s is a folder without images: name the file with the table, or a folder with a subfolder of images for "+
			"each finding", m.Source())
	}

	folders := make([][]string, len(files))
	split := true
	for i, file := range files {
		folders[i] = strings.Split(file, "/")
		folders[i] = folders[i][:len(folders[i])-1]
		split = split && len(folders[i]) > 1 && slices.Contains(splitNames, strings.ToLower(folders[i][0]))
	}

	columns, records := 2, [][]string{{imageColumn, findingColumn, patientColumn}}
	for i, file := range files {
		if split {
			folders[i] = folders[i][1:]
		}
		if len(folders[i]) > 1 {
			columns = 3
		}
		records = append(records, slices.Concat([]string{file}, folders[i], []string{"", ""}))
	}

	var out bytes.Buffer
	w := csv.NewWriter(&out)
	for _, record := range records {
		_ = w.Write(record[:columns]) // a buffer takes everything
	}
	w.Flush()
	return out.Bytes(), nil
}

// walk appends the images below root/dir to files. It follows links, and skips hidden files.
func walk(ctx context.Context, root, dir string, files *[]string) error {
	switch {
	case ctx.Err() != nil:
		return ctx.Err()
	case strings.Count(dir, "/") >= maxDepth:
		return fmt.Errorf("%s has folders more than %d deep: a link may point back to its own folder", root, maxDepth)
	case len(*files) > MostRows:
		return fmt.Errorf("%s has more than %s images, which is the limit", root, words.Thousands(MostRows))
	}

	entries, err := os.ReadDir(filepath.Join(root, dir))
	if err != nil {
		return fmt.Errorf("list the images in %s: %w", root, withoutPath(err))
	}
	for _, entry := range entries {
		name, isDir := path.Join(dir, entry.Name()), entry.IsDir()
		if entry.Type()&os.ModeSymlink != 0 {
			info, err := os.Stat(filepath.Join(root, name))
			isDir = err == nil && info.IsDir()
		}

		switch {
		case strings.HasPrefix(entry.Name(), "."):
		case isDir:
			if err := walk(ctx, root, name, files); err != nil {
				return err
			}
		case extensionOf(name, knownExtensions) != "":
			*files = append(*files, name)
		}
	}
	return nil
}

// withoutPath removes the path from an error of the file system, since a subfolder may be named after a patient.
func withoutPath(err error) error {
	if pathError, ok := err.(*os.PathError); ok {
		return pathError.Err
	}
	return err
}

// listedColumn returns the column of a listing that a variable of another name stands for, or -1. The dictionary's only file
// variable is the image, and its only category is the finding.
func (o *opening) listedColumn(v *Variable) int {
	if v == nil || v.File == nil && v.Levels == nil || !o.mapping.IsListing() {
		return -1
	}
	for _, other := range o.dictionary.Variables {
		alike := (other.File != nil) == (v.File != nil) && (other.Levels != nil) == (v.Levels != nil)
		if alike && other.Name != v.Name && other.Value == nil {
			return -1
		}
	}

	if v.File != nil {
		return slices.Index(o.sheet.names, imageColumn)
	}
	return slices.Index(o.sheet.names, findingColumn)
}

// draftFromFiles drafts a column of paths to existing files, or the findings of listings. It reports false for any other column.
func (d *drafting) draftFromFiles(c *candidate) bool {
	v := Variable{Name: c.name, Label: c.column()}
	texts, listed, exists := map[string]bool{}, true, false
	for i, p := range c.in {
		if p == nil {
			return false
		}
		listed = listed && d.mappings[i].IsListing()

		root, tried := d.mappings[i].FileRoot(), 0
		for _, text := range sortedKeys(p.texts) {
			texts[text] = true
			if extension := extensionOf(text, knownExtensions); extension != "" {
				v.File = words.Add(v.File, extension)
				tried++
				exists = exists || tried <= 100 && isFile(resolve(root, text))
			}
		}
	}

	switch {
	case exists:
		slices.Sort(v.File)
	case listed && c.column() == findingColumn && len(texts) > 1:
		v.File, v.Levels = nil, slices.Sorted(maps.Keys(texts))
	case listed && c.column() == patientColumn:
		return true // keeps a patient's images together, and is not a variable
	default:
		return false
	}

	d.assign(c)
	d.dictionary.Variables = append(d.dictionary.Variables, v)
	return true
}
