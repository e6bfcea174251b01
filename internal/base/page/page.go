package page

import (
	_ "embed"
	"html/template"
)

// Style is the style sheet of all pages.
//
//go:embed style.css
var Style string

//go:embed standalone.html.tmpl
var standalone string

// Standalone parses a page that is a file of its own and asks for nothing else: no script, no font, no request. The text
// defines the blocks main and title, and where needed footer and style, which adds to [Style]. The block table, with a
// Table, is there for all.
func Standalone(text string) *template.Template {
	t := template.New("page").Funcs(template.FuncMap{"sheet": func() template.CSS { return template.CSS(Style) }})
	return template.Must(template.Must(t.Parse(standalone)).Parse(text))
}

// Table is rows of cells under a head. Wide ones scroll sideways.
type Table struct {
	Name string // for people who hear the page
	Head []string
	Rows [][]string
}

// Wide reports whether the table needs more room than a page has.
func (t Table) Wide() bool { return len(t.Head) > 7 }
