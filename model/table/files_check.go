package table

import (
	"context"
	"fmt"
	"math"
	"slices"
	"strings"
	"sync"
	"sync/atomic"

	"consilium/internal/base/progress"
	"consilium/internal/base/words"
	"consilium/model/formula"
	"consilium/model/table/internal/filekind"
)

// fileWorkers is the number of files that are examined at once, which hides the latency of a file server.
const fileWorkers = 8

// fileCell is a cell of a file variable, and what was found out about its file.
type fileCell struct {
	text      string
	row, line int

	path    string
	state   pathState
	verdict filekind.Verdict
}

// isUsable reports whether the file was found and is sound. The verdicts up to Compressed are those of readable images.
func (c *fileCell) isUsable() bool { return c.state.isFound() && c.verdict <= filekind.Compressed }

// findFiles fills the column of a file variable. A row whose file cannot be used is missing, and counted.
func (o *loader) findFiles(t *target, rows int) {
	values := slices.Repeat([]float64{math.NaN()}, rows)
	t.column = formula.Column{Values: values}
	if t.expr != nil {
		o.report.decide(t.name, fmt.Sprintf("names files, so column.%s in table.toml has to be the name of a column", t.name))
	}
	if t.plain == nil {
		return
	}

	cells := o.fileCells(t.plain)
	l := newLocator(o.mapping.FileRoot(), t.variable.File)
	if o.interrupted = examine(o.sheet.context(), cells, l, o.mapping.Inspect); o.interrupted != nil {
		return
	}

	var paths []string
	tally := &fileTally{report: o.report, variable: t.variable, root: l.root, listed: o.mapping.IsListing(), rowsOf: map[string]int{}}
	for i := range cells {
		c := &cells[i]
		if !math.IsNaN(values[c.row]) { // an earlier row of a merged patient has a file
			continue
		}
		tally.add(c)
		if c.isUsable() {
			values[c.row] = float64(len(paths))
			paths = append(paths, c.path)
		}
	}

	if o.files == nil {
		o.files = map[string][]string{}
	}
	o.files[t.name] = paths
	tally.write(o.mapping.Inspect)
	o.report.missing(t.name, values)
}

// fileCells returns the cells of a file variable or of free text that are not missing. It reads the column again, because an input
// normalises Unicode, and a path must keep its bytes.
func (o *loader) fileCells(in *input) []fileCell {
	all := make([]fileCell, 0, o.sheet.rows)
	visited := -1
	_, _ = o.sheet.eachPatientRow(func(line int, cells [][]byte) { // has been read without an error before
		visited++
		text := string(trim(cells[in.at]))
		// Skip empty cells, and texts that a rule declares missing.
		if means, known := in.rules.lookUp(text, '.'); text != "" && !(known && math.IsNaN(means)) {
			all = append(all, fileCell{text: text, row: o.tableRow(visited), line: line})
		}
	}, nil)
	return all
}

// examine locates the file of each cell and, if inspect is set, looks into it.
func examine(ctx context.Context, cells []fileCell, l *locator, inspect bool) error {
	var next atomic.Int64
	var group sync.WaitGroup
	for range fileWorkers {
		group.Go(func() {
			for i := int(next.Add(1)); i <= len(cells) && ctx.Err() == nil; i = int(next.Add(1)) {
				c := &cells[i-1]
				if c.path, c.state = l.locate(c.text); inspect && c.state.isFound() {
					c.verdict = filekind.Inspect(c.path, l.kindOf(c.path))
				}
				progress.Report(ctx, "files checked", i, len(cells))
			}
		})
	}
	group.Wait()
	return ctx.Err()
}

// fileTally groups the cells of a file variable by their faults. Its findings give lines and never paths, which often contain a
// patient's name or number. The listing of a folder has no lines that a person could look up, so there --show prints the paths.
type fileTally struct {
	report   *Report
	variable *Variable
	root     string
	listed   bool

	usable, unusable int
	byState          [pathStates]fileGroup
	byVerdict        [filekind.Unreadable + 1]fileGroup
	repeated         fileGroup      // rows whose file an earlier row names
	rowsOf           map[string]int // by path
	foreign          []string       // well-known extensions that the dictionary lacks
	kinds            []string       // extensions of the usable files
}

// fileGroup tallies the cells that have one fault, and keeps the first of their paths for --show.
type fileGroup struct {
	invalidCells
	paths []string
}

func (g *fileGroup) addCell(c *fileCell) {
	g.addLine(c.line)
	if len(g.paths) < maxInvalidTexts {
		g.paths = append(g.paths, c.text)
	}
}

func (t *fileTally) add(c *fileCell) {
	t.byState[c.state].addCell(c)
	t.byVerdict[c.verdict].addCell(c)
	if !c.isUsable() {
		t.unusable++
		if c.state == pathForeign && filekind.Printable(c.text) != "" {
			t.foreign = words.Add(t.foreign, filekind.Printable(c.text))
		}
		return
	}

	t.usable++
	t.kinds = words.Add(t.kinds, filekind.Among(c.path, t.variable.File))
	if t.listed { // it has each path once
		return
	}
	if t.rowsOf[c.path]++; t.rowsOf[c.path] > 1 {
		t.repeated.addCell(c)
	}
}

// write adds the findings to the report. If most files are absent or damaged, the folder is probably wrong or not mounted, and a person
// has to decide. Files of another kind are often meant to be left out, and need a decision only if no other file remains.
func (t *fileTally) write(inspected bool) {
	extensions := words.Or(t.variable.File)
	foreign := &t.byState[pathForeign]
	decide := t.unusable-foreign.rows-t.byVerdict[filekind.NoPixels].rows > t.usable
	files := func(g *fileGroup) string { return words.Count(g.rows, "file is", "files are") }
	paths := func(g *fileGroup) string { return words.Count(g.rows, "path") }

	hint := ""
	if t.foreign != nil {
		hint = "convert those that end in " + words.Or(t.foreign) + ", or ask for that in the dictionary"
	}
	t.note(foreign, t.usable == 0 && !decide, fmt.Sprintf("names a file that does not end in %s in %s: missing there", extensions,
		words.Count(foreign.rows, "row")), hint)

	hint = ""
	if decide {
		hint = `folder = "…", to which the paths are relative`
	}
	g := &t.byState[pathAbsent]
	t.note(g, decide, files(g)+" missing from "+t.root, hint)
	g = &t.byState[pathOnWindows]
	t.note(g, decide, "names a Windows drive or network share in "+paths(g),
		`remove that beginning, and set folder = "…" to where the rest begins on this machine; backslashes may stay`)
	g = &t.byState[pathAmbiguous]
	t.note(g, decide, "fits several files, which differ in letter case, accents or extension, in "+paths(g), "write these paths exactly")
	g = &t.byState[pathFolder]
	t.note(g, decide, "names a folder instead of a file in "+paths(g), "give each file a row, or convert each series to one file")
	g = &t.byState[pathDenied]
	t.note(g, decide, files(g)+" in a folder that this account may not enter", "")

	const damaged = "export them again, since a study hands its program every file that exists"
	for verdict, fault := range [...]string{
		filekind.Empty:      "damaged: empty",
		filekind.CutOff:     "damaged: cut off",
		filekind.OtherKind:  "of another kind than " + extensions + " inside",
		filekind.Unreadable: "unreadable for this account",
	} {
		g = &t.byVerdict[verdict]
		if fault != "" {
			t.note(g, decide, files(g)+" "+fault, damaged)
		}
	}

	g = &t.byVerdict[filekind.NoPixels]
	t.note(g, t.usable == 0, words.Count(g.rows, "DICOM file has", "DICOM files have")+" no pixels, like a report: not counted",
		"leave them out of the export, since a study hands its program every file that exists")

	t.writeRemarks(inspected)
}

// writeRemarks notes what is unusual about files that are used.
func (t *fileTally) writeRemarks(inspected bool) {
	g := &t.byState[pathRespelled]
	t.note(g, false, words.Count(g.rows, "file was", "files were")+" found with slashes for backslashes, or in another letter case or "+
		"Unicode normalisation", "")
	g = &t.byState[pathExtended]
	t.note(g, false, words.Count(g.rows, "file was", "files were")+" found by adding an extension", "")
	g = &t.byVerdict[filekind.Renamed]
	t.note(g, false, words.Count(g.rows, "picture has", "pictures have")+" the extension of another picture format", "")
	g = &t.byVerdict[filekind.Compressed]
	t.note(g, false, words.Count(g.rows, "DICOM file has", "DICOM files have")+" a compressed transfer syntax (JPEG, JPEG-LS or JPEG 2000)",
		"a training needs a decoder beside pydicom: install GDCM, or pylibjpeg with its plugins")

	most := 0
	for _, rows := range t.rowsOf {
		most = max(most, rows)
	}
	t.note(&t.repeated, false, fmt.Sprintf("%s the same file as an earlier row, and one file is named by %s",
		words.Count(t.repeated.rows, "row names", "rows name"), words.Count(most, "row")),
		"if these rows are of different patients, a file may be both trained and tested on")

	others := slices.DeleteFunc(t.kinds, func(kind string) bool { return kind == "" || filekind.IsBuiltIn(kind) })
	if inspected && len(others) > 0 {
		t.report.note(t.variable.Name, fmt.Sprintf("consilium.fit cannot open files that end in %s: the program has to read them itself, "+
			"from the paths that consilium.patients() returns", strings.Join(others, ", ")))
	}
}

// note adds a finding about a group of cells, unless the group is empty.
func (t *fileTally) note(g *fileGroup, decide bool, message, hint string) {
	if g.rows == 0 {
		return
	}

	f := Finding{Decide: decide, Variable: t.variable.Name, Message: message, Hint: hint, Rows: g.rows, Lines: g.lines}
	if t.listed {
		f.Lines = nil
		f.cells = tomlTexts(g.paths)
		f.Hint = strings.TrimPrefix(hint+"; data check --show prints the paths", "; ")
	}
	t.report.add(f)
}
