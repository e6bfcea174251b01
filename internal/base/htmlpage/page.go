package htmlpage

import (
	_ "embed"
	"html/template"
	"regexp"
)

// Style is the style sheet of all pages.
//
//go:embed style.css
var Style string

//go:embed standalone.html.tmpl
var standalone string

// Functions are those that all templates of pages may call.
var Functions = template.FuncMap{"commands": markCommands}

var backticked = regexp.MustCompile("`([^`]+)`")

// markCommands escapes a message that is written for a terminal, and sets what it has in backticks as code.
func markCommands(message string) template.HTML {
	return template.HTML(backticked.ReplaceAllString(template.HTMLEscapeString(message), "<code>$1</code>"))
}

// Standalone parses the template of a self-contained HTML file, which loads no script, font or other resource. The text must define the
// templates "main" and "title". It may define "footer", and "style", which adds to [Style], and may call "table" with a [Table].
func Standalone(text string) *template.Template {
	t := template.New("page").Funcs(Functions).Funcs(template.FuncMap{"sheet": func() template.CSS { return template.CSS(Style) }})
	return template.Must(template.Must(t.Parse(standalone)).Parse(text))
}

// Table is rows of cells under a head. Wide ones scroll sideways.
type Table struct {
	Name string // for screen readers
	Head []string
	Rows [][]string
}

// Wide reports whether the table needs more room than a page has.
func (t Table) Wide() bool { return len(t.Head) > 7 }
