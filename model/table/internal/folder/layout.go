package folder

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"consilium/internal/base/words"
)

// Layout says what each level of subfolders stands for, from the top. Folders of a split such as train and test are not a level.
type Layout []string

// The roles of a level.
const (
	Class   = "class"
	Patient = "patient"
	Ignored = "*"
)

// ParseLayout reads a layout such as "*/class/patient". It returns nil for an empty text.
func ParseLayout(text string) (Layout, error) {
	if text == "" {
		return nil, nil
	}

	l := Layout(strings.Split(strings.Trim(text, "/"), "/"))
	for i, role := range l {
		if role != Ignored && (role != Class && role != Patient || slices.Contains(l[:i], role)) {
			return nil, errors.New("describe the levels of subfolders, from the top down, with the words class and patient, each at " +
				`most once, and * for any other, as in "class/patient" or "*/class"`)
		}
	}
	return l, nil
}

func (l Layout) String() string { return strings.Join(l, "/") }

// newLayout returns the layout with classes and patients at two levels, either of which may be -1.
func newLayout(class, patient int) Layout {
	l := Layout(slices.Repeat([]string{Ignored}, max(class, patient, 0)+1))
	if class >= 0 {
		l[class] = Class
	}
	if patient >= 0 {
		l[patient] = Patient
	}
	return l
}

// nameOf returns the name of the folder that has a role among a directory's names, or "".
func (l Layout) nameOf(role string, d *directory) string {
	if at := slices.Index(l, role); at >= 0 && at < len(d.names) {
		return d.names[at]
	}
	return ""
}

// level describes the folders at one depth.
type level struct {
	depth   int
	names   []string // each once, whatever its letter case
	repeats bool     // most names occur in several folders of the level above
}

// levelsOf collects the names of the folders at each depth, from the top.
func levelsOf(directories []*directory) (levels []level) {
	for depth := 0; ; depth++ {
		names := map[string]string{}
		parents := map[string]string{}
		repeated := map[string]bool{}
		for _, d := range directories {
			if depth >= len(d.names) {
				continue
			}

			key := Fold(d.names[depth])
			parent := Fold(strings.Join(d.names[:depth], "/"))
			if _, seen := names[key]; !seen {
				names[key] = d.names[depth]
				parents[key] = parent
			} else if parents[key] != parent {
				repeated[key] = true
			}
		}
		if len(names) == 0 {
			return levels
		}
		levels = append(levels, level{depth, slices.Sorted(maps.Values(names)), 2*len(repeated) > len(names)})
	}
}

// isSeries reports whether the names are dates or numbered examinations, which divide one patient's images.
func (l level) isSeries() bool { return mostMatch(l.names, seriesName) }

func (l level) hasClassWords() bool { return haveClassWords(l.names) }

// isIdentifiers reports whether the names are surely those of patients.
func (l level) isIdentifiers() bool { return !l.isSeries() && mostMatch(l.names, identifierName) }

// isPatients reports whether the names are more likely those of patients than of classes.
func (l level) isPatients() bool {
	return l.isIdentifiers() || !l.isSeries() && !l.hasClassWords() && (len(l.names) > maxPlainClasses || mostMatch(l.names, personName))
}

func (l level) mayBeClasses() bool { return !l.isSeries() && !l.isPatients() }

// guessLayout works out the layout from the names at each level. If several are plausible it returns them all, the likeliest first.
func guessLayout(directories []*directory) []Layout {
	levels := levelsOf(directories)
	// A level with a single name, such as export/, separates no images, and so can hold neither several classes nor several patients.
	varying := filter(levels, func(l level) bool { return len(l.names) > 1 })
	classes := filter(varying, level.mayBeClasses)
	patients := filter(varying, level.isPatients)

	// Narrow the candidates for the classes: prefer levels with words of diagnoses, and otherwise those above the patients.
	if named := filter(classes, level.hasClassWords); len(named) > 0 {
		classes = named
	} else if len(patients) > 0 && len(classes) > 0 && classes[0].depth < patients[0].depth { // what lies below a patient are views
		classes = filter(classes, func(l level) bool { return l.depth < patients[0].depth })
	}

	patient := -1
	if len(patients) > 0 {
		patient = patients[0].depth
	}

	switch {
	case len(classes) == 0:
		return withoutClassLevel(levels, varying, patients)
	// Two levels could be the classes.
	case len(classes) > 1 && (patient >= 0 || classes[1].hasClassWords()):
		return []Layout{newLayout(classes[0].depth, patient), newLayout(classes[1].depth, patient)}
	case len(patients) > 1 && !patients[0].isIdentifiers() && patients[1].isIdentifiers(): // many sites or doctors above the patients?
		return []Layout{newLayout(classes[0].depth, patients[1].depth), newLayout(classes[0].depth, patient)}
	case patient >= 0:
		return []Layout{newLayout(classes[0].depth, patient)}
	}
	return withoutPatientLevel(classes[0], varying)
}

// withoutClassLevel guesses where no level has a few names of classes. A hospital may have a single class, or a great many.
func withoutClassLevel(levels, varying, patients []level) []Layout {
	class := onlyClass(levels, varying)
	// patients has the levels whose names may be patients', and sure is the first of them with clear identifiers such as PAT-17.
	sure := slices.IndexFunc(patients, level.isIdentifiers)

	switch {
	// The levels that vary are series, such as dates. Below a single class, the first of them counts as the patients.
	case len(patients) == 0 && class >= 0 && len(varying) > 0 && levels[class].hasClassWords():
		return []Layout{newLayout(class, varying[0].depth)}
	case len(patients) == 0 && len(varying) > 0:
		return []Layout{newLayout(-1, varying[0].depth)}
	case len(patients) == 0:
		return []Layout{newLayout(class, -1)}
	// The first such level is the patients' if it has identifiers, or lies below a single class such as normal/.
	case sure == 0 || class >= 0 && levels[class].hasClassWords():
		return []Layout{newLayout(class, patients[0].depth)}
	case len(varying) == 1: // Doubtful keeps these names private until a dictionary or a layout confirms them
		return []Layout{newLayout(patients[0].depth, -1)}
	// Many classes above the patients, or patients without classes.
	case len(patients) > 1:
		return []Layout{newLayout(patients[0].depth, patients[1].depth), newLayout(-1, patients[0].depth)}
	}
	return []Layout{newLayout(class, patients[0].depth)}
}

// onlyClass returns the level of the only class, which is a folder above all that vary and is more than a wrapper, or -1.
func onlyClass(levels, varying []level) int {
	class := -1
	for _, l := range levels {
		switch name := l.names[0]; {
		case len(varying) > 0 && l.depth >= varying[0].depth:
			return class
		case l.hasClassWords() && !l.isIdentifiers():
			class = l.depth
		case len(varying) == 0 && l.mayBeClasses() && !wrapperName.MatchString(name) && (class < 0 || !levels[class].hasClassWords()):
			class = l.depth
		}
	}
	return class
}

// withoutPatientLevel guesses where no level has names that look like patients'. Another level that varies may hold a few patients all
// the same, or sites, years or views.
func withoutPatientLevel(class level, varying []level) []Layout {
	others := filter(varying, func(l level) bool { return l.depth != class.depth })
	if len(others) == 0 {
		return []Layout{newLayout(class.depth, -1)}
	}

	other := others[0]
	withPatients := newLayout(class.depth, other.depth)
	switch {
	// Names that recur under several parents, as in site/class, may be the classes themselves.
	case !class.hasClassWords() && other.mayBeClasses() && other.repeats:
		return []Layout{newLayout(other.depth, class.depth), newLayout(other.depth, -1), withPatients, newLayout(class.depth, -1)}
	// Subfolders that each occur in one class only are patients.
	case other.depth > class.depth && !other.repeats && (class.hasClassWords() || other.isSeries()):
		return []Layout{withPatients}
	}
	return []Layout{withPatients, newLayout(class.depth, -1)}
}

func filter(levels []level, keep func(level) bool) []level {
	return slices.DeleteFunc(slices.Clone(levels), func(l level) bool { return !keep(l) })
}

// describe says in numbers how a layout reads the directories.
func (l Layout) describe(directories []*directory) string {
	count := func(role, none, one, many string) string {
		names := map[string]bool{}
		for _, d := range directories {
			if name := l.nameOf(role, d); name != "" {
				names[Fold(name)] = true
			}
		}
		if len(names) == 0 {
			return none
		}
		return words.Count(len(names), one, many)
	}
	return fmt.Sprintf("layout = %q (%s, %s)", l, count(Class, "no classes", "class", "classes"),
		count(Patient, "each image a patient", "patient", "patients"))
}
