package table

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"unicode/utf8"

	"consilium/internal/base/words"
)

// Draft has the two files that Describe proposes. People read and correct them.
type Draft struct {
	Dictionary string    `json:"dictionary,omitempty"` // the text of a dictionary.toml; "" when there is one
	Table      string    `json:"table"`                // the text of a table.toml
	Report     *Report   `json:"report"`               // of the table as the two describe it
	LeftOut    []LeftOut `json:"left_out"`             // columns

	Summary string `json:"-"` // what Dictionary reveals of the table, for the person who is about to send it
}

// Describe drafts a dictionary and a table.toml for the table that a mapping names. If there is a dictionary already, it drafts
// only a table.toml. Of the cells it prints only levels that at least 5 patients share.
func Describe(ctx context.Context, m *Mapping, d *Dictionary) (*Draft, error) {
	s, err := m.sheet(ctx, d)
	if err != nil {
		return nil, err
	}
	draft := &Draft{LeftOut: []LeftOut{}}
	var own *Mapping
	if d != nil {
		own = m.KeyedBy(d).clone()
	} else {
		drafting := &drafter{}
		drafting.add(s, m)
		_, reports, err := drafting.draft()
		if err != nil {
			return nil, fmt.Errorf("%s: %w", m.Source(), err)
		}
		d = drafting.selected(m.Options)
		own = drafting.mappings[0]
		draft.Report = reports[0]
		draft.LeftOut = append(draft.LeftOut, drafting.left...)
		source := m.Source()
		if m.IsListing() { // the folder's name could be a patient's
			source = "a folder of images"
		}
		draft.Dictionary = d.text(source, drafting.questions)
		draft.Summary = d.summary(source, drafting.questions)
		own.only(d)
	}

	// Read the table with the mapping so far, adopt what the report proposes, and repeat. Once a variable has its column, the next
	// reading can propose a conversion of its unit or a recoding of its words.
	for range 3 {
		// A given dictionary has no report yet, so its first pass only reads.
		if draft.Report != nil && !own.adopt(draft.Report, d) {
			break
		}
		if _, draft.Report, err = s.read(own, d); err != nil {
			return nil, fmt.Errorf("%s: %w", m.Source(), err)
		}
	}

	draft.Table = own.text(d, draft.Report)
	draft.Report.askOrder(d)
	if isOMOP(s.names) {
		draft.Report.add(Finding{Message: "this is one table of an OMOP database, and a study reads one flat table", Hint: flattenAdvice})
	}
	return draft, nil
}

// selected returns the drafted variables that [Options.Selects] keeps, and lists the others as left out.
func (d *drafter) selected(options Options) *Dictionary {
	if options.Selects == nil {
		return d.dictionary
	}
	names := options.Selects(d.dictionary, d.left)
	if names == nil {
		return d.dictionary
	}

	some := d.dictionary.Only(names)
	for _, v := range d.dictionary.Variables {
		if some.Find(v.Name) == nil {
			d.left = append(d.left, LeftOut{Column: v.Name, Why: "the study does not use it"})
		}
	}
	return some
}

// askOrder asks a person to check the levels that a draft could only sort by the alphabet. Once they stand in a file, their order counts
// as known.
func (r *Report) askOrder(d *Dictionary) {
	var names []string
	for _, v := range d.Variables {
		if v.Guessed {
			names = append(names, v.Name)
		}
	}

	if names != nil {
		r.add(Finding{
			Decide:  true,
			Message: "the levels of " + words.And(names) + " are in the order of the alphabet",
			Hint:    "in dictionary.toml, put the reference first and the event last",
		})
	}
}

// only drops the columns that are not variables.
func (m *Mapping) only(d *Dictionary) {
	variables := asSet(d.names())
	maps.DeleteFunc(m.Column, func(name, _ string) bool { return !variables[name] })
}

func (d *Dictionary) names() []string {
	names := make([]string, len(d.Variables))
	for i, v := range d.Variables {
		names[i] = v.Name
	}
	return names
}

// adopt writes the proposals of a report into the mapping, and reports whether any was new.
func (m *Mapping) adopt(r *Report, d *Dictionary) bool {
	changed := false
	for _, f := range r.Findings {
		// the sheet is read so already
		m.Sheet = cmp.Or(m.Sheet, f.proposed.sheet)
		if f.proposed.column != "" && m.Column[f.Variable] != f.proposed.column {
			m.Column[f.Variable] = f.proposed.column
			changed = true
		}
		for from, to := range f.proposed.recode {
			if v := d.Find(f.Variable); to == "…" && (v == nil || v.Levels == nil) {
				continue // "…" is a placeholder, and the report asks a person for the number
			}
			if _, ok := m.Recode[f.Variable][from]; !ok {
				m.addRecoding(f.Variable, from, to)
				changed = true
			}
		}
		for _, text := range f.proposed.missing {
			if !slices.Contains(m.Missing, text) {
				m.Missing = append(slices.Clone(m.Missing), text)
				changed = true
			}
		}
	}
	return changed
}

// text writes a dictionary.toml. questions has, by variable, a question for the reader, which becomes a comment on its line.
func (d *Dictionary) text(source string, questions map[string]string) string {
	var b strings.Builder
	fmt.Fprintf(&b, "# Drafted from %s. Read each line, mend it, and give the file to all hospitals.\n", source)
	fmt.Fprintf(&b, "missing = %s\n\n[variable]\n", tomlList(d.Missing))
	width := 0
	for _, v := range d.Variables {
		width = max(width, utf8.RuneCountInString(tomlKey(v.Name)))
	}

	for _, v := range d.Variables {
		fmt.Fprintf(&b, "%-*s = { %s }", width, tomlKey(v.Name), strings.Join(v.draftFields(), ", "))
		if question := questions[v.Name]; question != "" {
			b.WriteString("  # " + question)
		}
		b.WriteString("\n")
	}
	return b.String()
}

// draftFields returns all that a draft says of a variable, each as "key = value".
func (v *Variable) draftFields() []string {
	fields := []string{"label = " + tomlText(v.Label)}
	if v.Unit != "" {
		fields = append(fields, "unit = "+tomlText(v.Unit))
	}
	switch {
	case v.Text:
		fields = append(fields, "text = true")
	case v.File != nil:
		fields = append(fields, "file = "+tomlList(v.File))
	case v.Levels != nil:
		fields = append(fields, "levels = "+tomlList(v.Levels))
	case v.Date:
		fields = append(fields, fmt.Sprintf("range = [%s, %s]", dayText(v.Range[0]), dayText(v.Range[1])))
	default:
		fields = append(fields, fmt.Sprintf("range = [%s, %s]", plainNumber(v.Range[0]), plainNumber(v.Range[1])))
	}
	if v.Step > 0 {
		fields = append(fields, "step = "+plainNumber(v.Step))
	}
	switch {
	case v.Levels != nil:
	case v.NinthDecile > 0:
		fields = append(fields, "ninth_decile = "+plainNumber(v.NinthDecile))
	case v.Skewed:
		fields = append(fields, "magnitude = "+plainNumber(v.Magnitude), "skewed = true")
	case v.Magnitude > 0:
		fields = append(fields, "magnitude = "+plainNumber(v.Magnitude))
	}
	if v.Missing != nil {
		fields = append(fields, "missing = "+tomlValues(v.Missing))
	}
	return fields
}

// summary lists in a few lines all that [Dictionary.text] takes from the table. A key without a wording of its own appears as it is written,
// so that a new one cannot go unread.
func (d *Dictionary) summary(source string, questions map[string]string) string {
	var categories, others, asked []string
	for _, v := range d.Variables {
		var facts []string
		for _, field := range v.draftFields() {
			switch key, value, _ := strings.Cut(field, " = "); {
			case key == "label" && v.Label == v.Name, key == "range" && v.Range == NoRange: // these reveal nothing
			case key == "levels":
				facts = append(facts, strings.Join(v.Levels, ", "))
			case key == "range":
				facts = append(facts, strings.Replace(strings.Trim(value, "[]"), ", ", " to ", 1))
			case key == "magnitude":
				facts = append(facts, "about "+value)
			default:
				facts = append(facts, field)
			}
		}

		entry := strings.TrimSuffix(v.Name+" ("+strings.Join(facts, "; ")+")", " ()")
		if v.Levels != nil {
			categories = append(categories, entry)
		} else {
			others = append(others, entry)
		}
		if question := questions[v.Name]; question != "" {
			asked = append(asked, v.Name+": "+question)
		}
	}

	text := "All members will see this dictionary, drafted from " + source + ":\n"
	row := func(title string, entries ...string) {
		if len(entries) > 0 {
			text += fmt.Sprintf("  %-10s %s\n", title, strings.Join(entries, ", "))
		}
	}
	row("levels", categories...)
	row("values", others...)
	if len(d.Missing) > 1 && !slices.Equal(d.Missing, FixedMissing) { // the empty text is always there
		row("missing", tomlTexts(d.Missing)...)
	}
	for _, question := range asked {
		row("check", question)
	}
	return text
}

// tomlValues writes numbers plainly, and other texts in quotes.
func tomlValues(texts []string) string {
	values := make([]string, len(texts))
	for i, text := range texts {
		values[i] = tomlText(text)
		if !isCode(text) {
			if x, ok := parseNumber([]byte(text), '.'); ok && plainNumber(x) == text {
				values[i] = text
			}
		}
	}
	return "[" + strings.Join(values, ", ") + "]"
}

// text writes a table.toml, with its lines in the order of the dictionary. It writes keys in full, so a line from `data check`
// can go anywhere.
func (m *Mapping) text(d *Dictionary, r *Report) string {
	var b strings.Builder
	b.WriteString("# How this hospital's table is read. It stays here. Read each line: they are proposals.\n")
	if len(m.Command) > 0 {
		fmt.Fprintf(&b, "command = %s\n", tomlList(m.Command))
	} else if !m.listsFolder() {
		fmt.Fprintf(&b, "file = %s\n", tomlText(filepath.ToSlash(m.File)))
	}
	if m.Files != "" || m.listsFolder() {
		fmt.Fprintf(&b, "folder = %s\n", tomlText(filepath.ToSlash(m.FileRoot())))
	}
	if m.Columns != nil {
		fmt.Fprintf(&b, "columns = %s\n", tomlList(m.Columns))
	}

	for _, set := range [][2]string{{"separator", m.Separator}, {"decimal", m.Decimal}, {"encoding", m.Encoding}, {"dates", m.Dates},
		{"sheet", m.Sheet}, {"patient", m.Patient}, {"row", m.Row}, {"totals", m.Totals}, {"hidden", m.Hidden}, {"merged", m.Merged},
		{"layout", m.Layout}, {"runs_in", filepath.ToSlash(m.RunsIn)}} {
		if set[1] != "" {
			fmt.Fprintf(&b, "%s = %s\n", set[0], tomlText(set[1]))
		}
	}

	if m.Missing != nil {
		fmt.Fprintf(&b, "missing = %s\n", tomlList(m.Missing))
	}
	fmt.Fprintf(&b, "# guessed: %s\n\n", strings.Join(r.Reading, ", "))

	names := d.names()
	variables := asSet(names)
	others := slices.DeleteFunc(sortedKeys(m.Column), func(name string) bool { return variables[name] })
	for _, name := range slices.Concat(names, others) {
		if column, ok := m.Column[name]; ok {
			fmt.Fprintf(&b, "column.%s = %s\n", tomlKey(name), tomlText(column))
		}
	}

	for _, name := range names {
		if len(m.Recode[name]) > 0 {
			fmt.Fprintln(&b, m.recodeLine(name, nil, ""))
		}
	}
	for _, name := range sortedKeys(m.Confirm) {
		entries, _ := plainTexts(m.Confirm[name])
		fmt.Fprintf(&b, "confirm.%s = %s\n", tomlKey(name), tomlValues(entries))
	}
	return b.String()
}
