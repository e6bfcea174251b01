package table

import (
	"slices"

	"consilium/internal/base/words"
	"consilium/model/table/internal/filekind"
)

// Numbers of cells that are looked up to decide whether a column names files.
const (
	sampledPaths = 100 // that end in a known extension, of which one has to exist
	sampledNames = 5   // that do not, of which most have to
)

// draftFiles drafts a column that names existing files, and reports whether the column needs no further draft.
func (d *drafter) draftFiles(c *candidate) bool {
	// A column that one of the tables lacks is no variable. addVariable reports that.
	if slices.Contains(c.in, nil) {
		return false
	}
	if c.in[0].identifies && d.mappings[0].IsListing() {
		return true // keeps a patient's images together, and is not a variable
	}

	v := Variable{Name: c.name, Label: c.column()}
	exists := false
	for i, p := range c.in {
		extensions, found := d.extensionsIn(p, i)
		v.File = words.Add(v.File, extensions...)
		exists = exists || found
	}
	if !exists {
		return false
	}

	slices.Sort(v.File)
	d.assign(c)
	d.dictionary.Variables = append(d.dictionary.Variables, v)
	return true
}

// extensionsIn returns the extensions of the files that a column of a table names, and whether such files exist.
func (d *drafter) extensionsIn(p *profile, table int) (extensions []string, exist bool) {
	if d.locators == nil {
		d.locators = make([]*locator, len(d.mappings))
	}
	if d.locators[table] == nil {
		d.locators[table] = newLocator(d.mappings[table].FileRoot(), filekind.Known())
	}
	l := d.locators[table]

	// bare collects the texts without a known extension, such as img_001 for img_001.png.
	var bare []string
	tried := 0
	for _, text := range sortedKeys(p.texts) {
		extension := filekind.Of(text)
		if extension == "" {
			bare = append(bare, text)
			continue
		}

		extensions = words.Add(extensions, extension)
		tried++
		if !exist && tried <= sampledPaths {
			_, state := l.locate(text)
			exist = state.isFound()
		}
	}

	// A category or a measurement may equal a file's name by chance, so names without an extension are tried only in a column of mostly
	// distinct texts.
	if mayName := (p.truncated || 2*len(p.count) > p.rows) && !p.wanted && !p.cluster; mayName {
		kinds := l.kindsOfBare(bare)
		return words.Add(extensions, kinds...), exist || kinds != nil
	}
	return extensions, exist
}

// kindsOfBare returns the kinds of the files that names without a known extension stand for, or nil if most of a sample name no file.
func (l *locator) kindsOfBare(names []string) (kinds []string) {
	sample := min(len(names), sampledNames)
	found := 0
	for i := range sample {
		path, state := l.locate(names[i*len(names)/sample])
		if !state.isFound() {
			continue
		}
		// A file without a known extension counts only if its content is DICOM.
		if filekind.Of(path) == "" {
			if is, _ := filekind.IsDICOM(path); !is {
				continue
			}
		}
		kinds = words.Add(kinds, l.kindOf(path))
		found++
	}

	if 2*found <= sample {
		return nil
	}
	return kinds
}

// namesFiles reports whether most texts of a column end in the extension of an image or the like.
func (p *profile) namesFiles() bool {
	paths := 0
	for text := range p.texts {
		if filekind.Of(text) != "" {
			paths++
		}
	}
	return 2*paths > len(p.texts)
}
