package reads

import (
	"bytes"
	"cmp"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
)

// View is a folder with the same names and fewer patients. Whatever a program makes differently in it depends on the folder's data.
type View struct {
	Files []File // of the folder, breadth first

	entries []entry
}

// File is an original in a hospital's folder.
type File struct {
	Path     string
	Size     int64
	IsVaried bool // the view has other contents in its place, or has its contents twice
}

// weightExtensions are those of pretrained models, from which an untrained model may well be made.
var weightExtensions = []string{".pth", ".safetensors", ".ckpt", ".onnx"}

// NewView halves the rows of delimited text, as HalveRows does, and gives every second other file the contents of a sibling. With others
// set, it keeps the other half. It writes the halved texts into scratch, and ignores pretrained models and the public files.
func NewView(folder, scratch string, others bool, public ...os.FileInfo) (*View, error) {
	entries, err := list(folder)
	if err != nil {
		return nil, err
	}

	// A file that a stage would copy must not be reached through a link, so the two kinds are varied apart.
	var copied, linked []*viewEntry
	var all []viewEntry
	budget := int64(maxCopiedBytes)
	for _, e := range entries {
		isLinked := !e.IsDir() && e.Size() > budget
		if !e.IsDir() && !isLinked {
			budget -= e.Size()
		}
		isPublic := slices.ContainsFunc(public, func(info os.FileInfo) bool { return os.SameFile(info, e.FileInfo) })
		all = append(all, viewEntry{entry: e, shown: e, isLinked: isLinked, isPublic: isPublic})
	}
	for i := range all {
		switch e := &all[i]; {
		case !e.isData():
		case e.isLinked:
			linked = append(linked, e)
		default:
			if err := e.halve(scratch, others); err != nil {
				return nil, unreadable(folder, err)
			}
			copied = append(copied, e)
		}
	}

	// A file that is alone in its folder, as where each patient has one, finds its sibling in another.
	for _, files := range [][]*viewEntry{copied, linked} {
		pairSiblings(files, others, func(e *viewEntry) string { return path.Dir(e.name) + "/" + e.extension() })
		pairSiblings(files, others, (*viewEntry).extension)
	}

	v := &View{}
	var last []entry // the links, whose new sizes must not use up the budget of the copies
	for _, e := range all {
		if e.isData() {
			v.Files = append(v.Files, File{e.original, e.Size(), e.isVaried})
		}
		if e.isLinked {
			last = append(last, e.shown)
		} else {
			v.entries = append(v.entries, e.shown)
		}
	}
	v.entries = append(v.entries, last...)
	return v, nil
}

// viewEntry is an entry of a folder, with the one that a stage gets in its place.
type viewEntry struct {
	entry
	shown                        entry
	isLinked, isPublic, isVaried bool
}

func (e *viewEntry) extension() string { return strings.ToLower(path.Ext(e.name)) }

func (e *viewEntry) isData() bool {
	return !e.IsDir() && !e.isPublic && e.Size() > 0 && !slices.Contains(weightExtensions, e.extension())
}

// halve does nothing unless the file is delimited text with several rows.
func (e *viewEntry) halve(scratch string, others bool) error {
	if !IsDelimited(e.name) {
		return nil
	}
	text, err := os.ReadFile(e.original)
	if err != nil || bytes.IndexByte(text, 0) >= 0 || !bytes.ContainsAny(text, "0123456789,;\t|") { // the last is a list of words
		return err
	}
	halved := HalveRows(text, others)
	if bytes.Equal(bytes.TrimSpace(halved), bytes.TrimSpace(text)) {
		return nil
	}

	file, err := os.CreateTemp(scratch, "")
	if err != nil {
		return err
	}
	_, err = file.Write(halved)
	e.shown.original = file.Name()
	e.isVaried = true
	return cmp.Or(err, file.Close())
}

// pairSiblings gives every second file of a group, among those not yet varied, the contents of the next in size, if that is similar.
func pairSiblings(files []*viewEntry, others bool, groupOf func(*viewEntry) string) {
	groups := map[string][]*viewEntry{}
	for _, e := range files {
		if !e.isVaried {
			groups[groupOf(e)] = append(groups[groupOf(e)], e)
		}
	}

	for _, group := range groups {
		slices.SortStableFunc(group, func(a, b *viewEntry) int { return cmp.Compare(a.Size(), b.Size()) })
		for i := 1; i < len(group); i++ {
			if 4*group[i].Size() > 5*group[i-1].Size() {
				continue
			}
			donor, taker := group[i-1], group[i]
			if (i%2 == 0) != others {
				donor, taker = taker, donor
			}

			taker.shown.original = donor.original
			if taker.isLinked {
				taker.shown.FileInfo = donor.FileInfo
			}
			donor.isVaried = true
			taker.isVaried = true
		}
	}
}

// IsDelimited reports whether a file's name is usual for delimited text.
func IsDelimited(name string) bool {
	return slices.Contains([]string{".csv", ".tsv", ".psv", ".tab", ".txt", ".dat", ".data"}, strings.ToLower(filepath.Ext(name)))
}

// HalveRows replaces every second row of delimited text by the one before it or, with others set, the remaining rows by these. The
// header and the number of rows stay, so that only the values can change what a program makes of them.
func HalveRows(text []byte, others bool) []byte {
	var rows [][]byte
	if head, _, _ := bytes.Cut(text, []byte("\n")); len(bytes.Trim(head, "0123456789.eE+-,;\t| \r")) == 0 && Numbers(head) != nil {
		rows = append(rows, nil) // a line of numbers is no header
	}
	isQuoted := false
	start := 0
	text = append(slices.Clip(bytes.TrimRight(text, "\n")), '\n')
	for i, c := range text {
		isQuoted = isQuoted != (c == '"')
		if c == '\n' && !isQuoted || i == len(text)-1 {
			rows = append(rows, text[start:i+1])
			start = i + 1
		}
	}

	first := 2
	if others && len(rows) > 2 {
		rows[1] = rows[2]
		first = 3
	}
	for i := first; i < len(rows); i += 2 {
		rows[i] = rows[i-1]
	}
	return bytes.Join(rows, nil)
}

// Numbers returns the cells of delimited text that are numbers.
func Numbers(text []byte) (numbers []float64) {
	for cell := range bytes.FieldsFuncSeq(text, func(r rune) bool { return strings.ContainsRune(",;\t| \r\n\"", r) }) {
		if x, err := parseNumber(string(cell), ""); err == nil {
			numbers = append(numbers, x)
		}
	}
	return numbers
}
