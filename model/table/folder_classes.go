package table

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"consilium/internal/base/words"
	"consilium/model/table/internal/folder"
)

// FolderSummary says how a folder of images was understood. It holds no name that could be a patient's.
type FolderSummary struct {
	Layout    string         `json:"layout,omitempty"` // as in table.toml; empty for a snapshot
	Guessed   bool           `json:"guessed"`          // table.toml does not set the layout
	Splits    bool           `json:"splits"`           // folders such as train and test were merged
	Images    int            `json:"images"`
	Patients  int            `json:"patients"`
	ByFolders bool           `json:"by_folders"` // folders identify patients; otherwise each image counts as one
	Classes   []ClassCount   `json:"classes"`    // the largest first
	LeftOut   []OmittedFiles `json:"left_out"`
}

// ClassCount counts the images of a class.
type ClassCount struct {
	Name   string `json:"name"` // empty if it could be a patient's, or fewer than 5 patients share it
	Images int    `json:"images"`
}

// OmittedFiles counts the files that get no row for one reason. A folder that is skipped unseen counts as one.
type OmittedFiles struct {
	Why   string `json:"why"`
	Files int    `json:"files"`
}

// class is the rows of a listing whose findings differ at most in letter case.
type class struct {
	name   string // the first spelling
	images int
	sharers
}

// findClasses counts the classes of a listing. The rule that 5 patients share a text does not protect a patient's folder that was taken
// for a class, since each of its images would count as a patient. So all images in a folder of doubtful name count as one sharer.
func (s *sheet) findClasses(m *Mapping) error {
	at, _ := s.find(findingColumn)
	if at < 0 || s.rows == 0 {
		return nil
	}

	var names []string
	byName := map[string]*class{}
	classAt := make([]*class, s.lines[len(s.lines)-1]+1)
	_, err := s.eachPatientRow(func(line int, cells [][]byte) {
		name := string(trim(cells[at]))
		if name == "" {
			return
		}
		key := folder.Fold(name)
		if byName[key] == nil {
			byName[key] = &class{name: name}
			names = append(names, name)
			s.classes = append(s.classes, byName[key])
		}
		classAt[line] = byName[key]
	}, nil)

	s.doubtful = folder.Doubtful(names, m.Layout != "")
	s.sharers = &patientIndex{keyAt: make([]uint64, len(classAt))}
	for line, c := range classAt {
		s.sharers.keyAt[line] = s.patients.patientAt(line)
		if c == nil {
			continue
		}
		if key := folder.Fold(c.name); s.doubtful[key] {
			s.sharers.keyAt[line] = hashOf([]byte(key))
		}
		c.images++
		c.add(s.sharers.patientAt(line))
	}
	return err
}

// summarise describes a listing. A class is named if enough patients share it, or if it is among the levels of a dictionary.
func (s *sheet) summarise(m *Mapping, levels []string) *FolderSummary {
	f := &FolderSummary{Images: s.rows, Patients: s.rows, Classes: []ClassCount{}, LeftOut: []OmittedFiles{}}
	if s.patients != nil {
		f.Patients = s.patients.patients
		f.ByFolders = true
	}
	if l := s.listing; l != nil {
		f.Layout = l.Layout.String()
		f.Guessed = m.Layout == ""
		f.Splits = l.Splits
		f.LeftOut = omissionsOf(l)
	}

	public := map[string]string{}
	for _, level := range levels {
		public[folder.Fold(level)] = level
	}
	for _, c := range s.classes {
		name := public[folder.Fold(c.name)]
		if name == "" && c.enough() {
			name = c.name
		}
		f.Classes = append(f.Classes, ClassCount{Name: name, Images: c.images})
	}
	slices.SortStableFunc(f.Classes, func(a, b ClassCount) int { return b.Images - a.Images })
	return f
}

func omissionsOf(l *folder.Listing) []OmittedFiles {
	all := make([]OmittedFiles, len(l.LeftOut))
	for i, o := range l.LeftOut {
		all[i] = OmittedFiles{Why: o.Why, Files: o.Count}
	}
	return all
}

func omissionsText(all []OmittedFiles) string {
	texts := make([]string, len(all))
	for i, o := range all {
		texts[i] = words.Thousands(o.Files) + " " + o.Why
	}
	return strings.Join(texts, ", ")
}

// Lines returns the summary for people.
func (f *FolderSummary) Lines() []string {
	patients := words.Count(f.Images, "image") + ", each counted as a patient, since no folder identifies patients"
	if f.ByFolders {
		patients = fmt.Sprintf("%s of %s, recognised by their folders", words.Count(f.Images, "image"), words.Count(f.Patients, "patient"))
	}

	lines := []string{patients, f.classesText()}
	if f.Splits {
		lines = append(lines, "folders such as train and test are merged: the node draws its own test patients")
	}
	if len(f.LeftOut) > 0 {
		lines = append(lines, "files and folders left out: "+omissionsText(f.LeftOut))
	}
	return lines
}

// Reading returns the layout as a line for table.toml.
func (f *FolderSummary) Reading() string {
	switch {
	case f.Layout == "":
		return "the listing of a folder"
	case f.Guessed:
		return fmt.Sprintf("subfolders read as with layout = %q", f.Layout)
	}
	return fmt.Sprintf("layout = %q", f.Layout)
}

func (f *FolderSummary) classesText() string {
	if len(f.Classes) == 0 {
		return "no classes"
	}

	var texts []string
	unnamed := 0
	images := 0
	for _, c := range f.Classes {
		if c.Name == "" {
			unnamed++
			images += c.Images
		} else {
			texts = append(texts, tomlText(c.Name)+" "+words.Thousands(c.Images))
		}
	}
	if unnamed > 0 {
		texts = append(texts, fmt.Sprintf("%s in %s whose names could be patients' and are not shown", words.Thousands(images),
			words.Count(unnamed, "folder")))
	}
	return words.Count(len(f.Classes), "class", "classes") + ": " + strings.Join(texts, ", ")
}

// reportFolder adds the summary of a listing to the report, and asks about classes that are absent or in doubt.
func (o *loader) reportFolder() {
	s := o.sheet
	r := o.report
	m := o.mapping

	var label Variable
	for _, t := range o.targets {
		if t.plain != nil && t.plain.name == findingColumn && t.variable != nil {
			label = *t.variable
		}
	}

	r.Folder = s.summarise(m, label.Levels)
	r.Reading = []string{r.Folder.Reading()}
	if s.listing == nil || r.lenient && !o.drafting { // a snapshot has been accepted, and a prediction needs no classes
		return
	}

	// A name that the dictionary or table.toml lists is confirmed as a class.
	doubtful := maps.Clone(s.doubtful)
	for _, text := range slices.Concat(label.Levels, label.Codes, sortedKeys(m.Recode[label.Name])) {
		delete(doubtful, folder.Fold(text))
	}

	layout := r.Folder.Layout
	unconfirmed := len(doubtful)
	switch {
	case len(s.classes) == 0 && label.Name != "":
		r.add(Finding{
			Decide:   true,
			Variable: label.Name,
			Message:  "no level of subfolders was taken for classes",
			Hint:     `layout = "class/patient" or the like names that level; if there is none, list images and classes in a table`,
		})
	case unconfirmed > 0 && m.Layout == "":
		f := Finding{
			Message: fmt.Sprintf("%s of %s could be named after patients", words.Thousands(unconfirmed),
				words.Count(len(s.classes), "class folder")),
			Hint: fmt.Sprintf("layout = %q in table.toml confirms that they are classes", layout),
		}
		// If most names are in doubt, offer the other reading too: the level of the classes holds the patients, and their former level is
		// ignored.
		if f.Decide = 2*unconfirmed > len(s.classes); f.Decide {
			patients := strings.Replace(strings.Replace(layout, folder.Patient, folder.Ignored, 1), folder.Class, folder.Patient, 1)
			f.Hint += fmt.Sprintf(", and layout = %q that they are patients", patients)
		}
		r.add(f)
	}
}
