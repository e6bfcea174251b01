// Package scriptpack chooses the files that travel with a training program, and finds where it opens its data. Rehearsals, `program check`
// and proposals all pack through it, so that a script which runs in one of them runs in the others.
package scriptpack

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"consilium/internal/base/account"
	"consilium/internal/base/words"
	"consilium/model/table"
	"consilium/node/trainer"
	"consilium/node/trainer/reads"
)

// Request describes a program and its author's data.
type Request struct {
	Dir      string // in which the command starts
	Command  []string
	Files    []string // to pack, relative to Dir
	Public   []string // files of the folder of data that the author declares to have no patients
	Reads    string   // the value of --reads
	Settings []string // as NAME=VALUE

	Tables     []string       // the hospitals' tables or folders, as the user has named them
	Encoding   string         // of Tables, and of the file that the program opens
	Own        *table.Mapping // the author's table, if Tables lacks it
	Dictionary *table.Dictionary

	IsTestnet bool // Tables are left out of any program's files, and not only of a script's
	CanClone  bool // a program that is no script runs in clones of Dir, and is not packed
}

// Pack is a program that has not been tried yet, with what its author should know.
type Pack struct {
	*trainer.Bundle
	Notes, Warnings []string

	Public map[string]os.FileInfo // by the author's name for them, the files of the folder that are declared to have no patients
}

// initialSuffix ends the name of the untrained model that an earlier packing has left.
const initialSuffix = ".initial.safetensors"

// OnlyPacked follows the failure of a program for which [Request.IsScript] holds.
const OnlyPacked = "As on a node, the program has only its packed files and its hospital's data. If it lacks a file, name the path of " +
	"its table or folder of data with --reads PATH, and pack any other with --file."

var missingFile = regexp.MustCompile(`(?i)NotFoundError|no such file|not found|does not exist|cannot open|num_samples=0`)

// LacksFile reports whether a program's output suggests that it has not found a file.
func LacksFile(output string) bool { return missingFile.MatchString(output) }

// IsScript reports whether the program gets its data at a path and is packed with its modules. That holds with --reads, and if
// consilium.fit gets the script's optimiser or epochs. Any other program gets its table from the node.
func (r Request) IsScript() bool {
	if len(r.Command) == 0 {
		return false
	}

	// A parameter such as epochs, of a definition or a lambda, counts too, unless the program can do without a pack.
	s := readSource(r.Dir, r.Command)
	return r.Reads != "" || s.loop == asArgument || s.loop == asParameter && !r.fitsClones(s)
}

// fitsClones reports whether a program can do without a pack. A clone gets its part of a single table in that file's own place, and
// no table at any other path.
func (r Request) fitsClones(s *source) bool {
	if !r.CanClone || len(r.Files) > 0 {
		return false
	}
	own := r.ownTable()
	if own == nil || own.IsListing() {
		return true
	}

	at := s.tablePath(own.Path(), nil)
	switch file := filepath.Join(r.Dir, at); {
	case at == "":
		return true
	case isSameFile(file, own.Path()):
		return len(r.Tables) < 2
	default: // a file with other columns is a lookup table
		header := firstLine(file)
		return header != "" && header != firstLine(own.Path())
	}
}

// firstLine returns "" for a file that cannot be read.
func firstLine(name string) string {
	file, err := os.Open(name)
	if err != nil {
		return ""
	}
	defer file.Close()

	line, _ := bufio.NewReader(file).ReadString('\n')
	return strings.TrimSpace(line)
}

var missingModule = regexp.MustCompile(`No module named '([\w.]+)'|cannot import name '(\w+)'`)

// LackedModules returns the modules that a program imports from its folder and that its bundle lacks, if its output says that it has
// failed for want of one of them. The text cannot show every script: the loop's arguments may stand in **options.
func (r Request) LackedModules(b *trainer.Bundle, output string) []string {
	unpacked := slices.DeleteFunc(readSource(r.Dir, r.Command).modules, func(name string) bool {
		return slices.ContainsFunc(b.Files, func(f trainer.File) bool { return f.Name == name })
	})

	for _, match := range missingModule.FindAllStringSubmatch(output, -1) {
		wanted := "/" + strings.ReplaceAll(match[1]+match[2], ".", "/") + "/"
		if slices.ContainsFunc(unpacked, func(name string) bool { return strings.Contains("/"+strings.TrimSuffix(name, ".py")+"/", wanted) }) {
			return unpacked
		}
	}
	return nil
}

// ReadsFolders reports whether Tables are folders for the program to read, as opposed to tables or folders of images to list.
func (r Request) ReadsFolders() bool {
	return r.Reads != "" && slices.ContainsFunc(r.Tables, reads.IsDir)
}

// Pack returns a bundle with the command and the files, but without a model.
func (r Request) Pack(ctx context.Context) (p *Pack, err error) {
	p = &Pack{Bundle: &trainer.Bundle{Run: r.Command[1:], CheckedWith: r.Command[0]}}
	if strings.ContainsRune(p.CheckedWith, filepath.Separator) && !filepath.IsAbs(p.CheckedWith) { // programs start in another folder
		if p.CheckedWith, err = filepath.Abs(filepath.Join(r.Dir, p.CheckedWith)); err != nil {
			return nil, err
		}
	}
	if r.needsFlowerProject() {
		r.Files = distinct(append(slices.Clone(r.Files), flowerProject))
	}

	if len(r.Public) > 0 && !r.ReadsFolders() {
		return nil, errors.New("--public declares a file in a folder of data, and this program reads none: pack its files with --file")
	}

	p.Warnings = r.NoteMissingColumns(ctx)
	if !r.IsScript() {
		if r.IsTestnet && !slices.ContainsFunc(r.Tables, reads.IsDir) {
			r.Files = r.withoutData(p, r.Files)
		}
		return p, p.AddFiles(r.Dir, r.Files)
	}

	s := readSource(r.Dir, r.Command)
	if err := r.findData(ctx, s, p); err != nil {
		return nil, err
	}
	p.Reads.Folders = s.expectedFolders(p.Reads.Path)

	if p.Public, err = r.findPublic(p.Reads); err != nil {
		return nil, err
	}
	files := slices.Concat(r.Files, s.configs)
	for _, word := range p.Run {
		if filepath.IsAbs(word) && filepath.Ext(word) == ".py" {
			return nil, fmt.Errorf("%s cannot be packed by its absolute path: start the command in the script's folder", word)
		}
		if info, err := os.Stat(filepath.Join(r.Dir, word)); err == nil && info.Mode().IsRegular() {
			files = append(files, word)
		}
	}
	err = p.AddFiles(r.Dir, distinct(slices.Concat(s.modules, r.withoutData(p, files))))
	p.hideHeaders()
	return p, err
}

// findPublic returns the files that Public names, by their own path or by that at which the program opens them.
func (r Request) findPublic(spec *reads.Spec) (map[string]os.FileInfo, error) {
	public := map[string]os.FileInfo{}
	for _, name := range r.Public {
		folder, file := reads.Locate(r.Tables[0], spec.Path), name
		if below, err := filepath.Rel(spec.Path, name); err == nil && filepath.IsLocal(below) && !account.Within(folder, name) {
			file = filepath.Join(folder, below)
		}
		info, err := os.Stat(file)
		if err != nil || !info.Mode().IsRegular() || !account.Within(folder, file) {
			return nil, fmt.Errorf("--public %s: name a single file in %s", name, folder)
		}
		public[name] = info
	}
	return public, nil
}

// IsSourceCode reports whether a file's name is that of a program's source.
func IsSourceCode(name string) bool {
	return slices.Contains([]string{".py", ".r", ".sh", ".jl"}, strings.ToLower(path.Ext(name)))
}

// hideHeaders renames the empty columns that the program does not name. The pack would otherwise tell all members what else the author's
// hospital records, or refuses to share.
func (p *Pack) hideHeaders() {
	named := strings.Join(p.Run, " ")
	for _, f := range p.Files {
		named += f.Text
	}

	for i, c := range p.Reads.Columns {
		if c.Variable == "" && c.Serial == "" && !strings.Contains(strings.ToLower(named), strings.ToLower(strings.TrimSpace(c.Header))) {
			p.Reads.Columns[i].Header = fmt.Sprint("withheld_", i+1)
		}
	}
}

// distinct drops the names that another one covers.
func distinct(names []string) (kept []string) {
	covers := func(a, b string) bool { return strings.HasPrefix(b+"/", a+"/") || a == "." }
	for _, name := range names {
		name = path.Clean(name)
		if !slices.ContainsFunc(kept, func(other string) bool { return covers(other, name) }) {
			kept = append(slices.DeleteFunc(kept, func(other string) bool { return covers(name, other) }), name)
		}
	}
	return kept
}

// findData sets p.Reads.
func (r Request) findData(ctx context.Context, s *source, p *Pack) error {
	own := r.ownTable()
	at := ""
	if r.Reads != "" {
		at = path.Clean(r.Reads)
	} else if own != nil && !own.IsListing() {
		at = s.tablePath(own.Path(), r.Files)
	}
	p.Reads = &reads.Spec{}
	if at == "" {
		return nil
	}
	if err := reads.CheckPath(at); err != nil {
		return fmt.Errorf("--reads: %w", err)
	}

	file := filepath.Join(r.Dir, at)
	switch {
	case r.ReadsFolders():
		p.Reads.Path = reads.FolderPath(r.Tables[0], at)
		p.Notes = append(p.Notes, fmt.Sprintf("The program finds its hospital's folder, such as %s, at %s/.",
			reads.Locate(r.Tables[0], p.Reads.Path), p.Reads.Path))
		return nil
	case own == nil || reads.IsDir(file):
		return errNoData
	}

	// The script was written for the file at that path, whose layout may differ from that of the hospital's export.
	if _, err := os.Stat(file); err == nil && !isSameFile(file, own.Path()) && own.Columns == nil {
		own = &table.Mapping{File: file, Encoding: r.Encoding}
	}
	spec, found, err := reads.Describe(ctx, at, *own, r.Dictionary)
	if err != nil {
		return err
	}
	p.Reads = spec
	p.describeTable(found)
	return nil
}

var errNoData = errors.New("--reads needs data to put there: a table for the path of a file, or else a folder. A rehearsal takes one " +
	"folder for each hospital as its arguments, and `study propose` and `program check` take --folder DIR")

func (p *Pack) describeTable(found reads.Comparison) {
	note := fmt.Sprintf("The program finds its hospital's table at %s", p.Reads.Path)
	if found.Serial != nil {
		note += ", with serial numbers in " + words.And(found.Serial)
	}
	p.Notes = append(p.Notes, note+".")

	if found.Empty != nil {
		p.Warnings = append(p.Warnings, fmt.Sprintf("The program's %s has no values in %s, which the dictionary lacks. Drop such a column "+
			"before any dropna(), or add it with --dictionary.", p.Reads.Path, words.And(found.Empty)))
	}
	if found.Differing != nil {
		p.Warnings = append(p.Warnings, fmt.Sprintf("The program's %s differs from your file in %s. A node writes the dictionary's values, "+
			"in one spelling, and an unlisted level or a value out of range as missing. To keep those, name a wider --dictionary.",
			p.Reads.Path, words.And(found.Differing)))
	}
}

// ownTable returns the author's table, or nil if there is none.
func (r Request) ownTable() *table.Mapping {
	if r.Dictionary == nil {
		return nil
	}
	if r.Own != nil || len(r.Tables) == 0 {
		return r.Own
	}
	m, _ := table.MappingIn(r.Tables[0], r.Encoding) // the caller has read it
	return m
}

// withoutData takes the hospitals' data, and the author's own at the program's path, out of the files to pack.
func (r Request) withoutData(p *Pack, files []string) []string {
	var data []string
	for _, file := range r.Tables {
		if m, err := table.MappingOf(file); err == nil && m.File != "" {
			file = m.Path()
		}
		data = append(data, file)
	}
	if p.Reads != nil {
		data = append(data, filepath.Join(r.Dir, p.Reads.Path))
	}
	if p.Reads.IsFolder() { // it may share its place with the program
		found, _ := os.ReadDir(reads.Locate(r.Tables[0], p.Reads.Path))
		for _, d := range found {
			if !IsSourceCode(d.Name()) {
				data = append(data, filepath.Join(r.Dir, p.Reads.Path, d.Name()))
			}
		}
	}
	data = slices.DeleteFunc(data, func(d string) bool { return account.Within(d, r.Dir) })

	kept, omitted := leaveOut(r.Dir, files, data)
	if omitted != nil {
		p.Notes = append(p.Notes, fmt.Sprintf("The pack leaves out %s, or every hospital would get those patients.", words.And(distinct(omitted))))
	}
	return kept
}

// NoteMissingColumns returns a sentence if the program parses consilium.start()["rows"], and these lack some of the file's columns.
func (r Request) NoteMissingColumns(ctx context.Context) []string {
	own := r.ownTable()
	if own == nil || len(own.Command) > 0 || !readSource(r.Dir, r.Command).usesRows {
		return nil
	}
	if info, err := os.Stat(own.Path()); err != nil || !info.Mode().IsRegular() { // a pipe cannot be read twice
		return nil
	}

	missing := reads.Withheld(ctx, *own, r.Dictionary)
	if missing == nil {
		return nil
	}
	return []string{fmt.Sprintf(`The program's start()["rows"] lack %s, so the columns have other positions than in the file. Take them `+
		"by name, or open the file and add --reads PATH.", words.And(missing))}
}
