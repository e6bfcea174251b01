package cli

import (
	"regexp"
	"strings"

	"github.com/charmbracelet/x/ansi"
)

// This file renders the command line's output for people. On a terminal it wraps prose at the window's width, highlights
// events and warnings, and keeps one progress line below everything else. Pipes and files get the text exactly as it was written.

// maxMeasure limits the width of prose, since very long lines are hard to read.
const maxMeasure = 110

var (
	// hanging matches what precedes the text of a line: its indentation, with the mark of an event or a list item, or with a label.
	hanging = regexp.MustCompile(`^ *(?:[-+!…*] |\S(?:\S| \S){0,19} {2,})?`)
	// fileLine matches a line of a printed TOML or JSON file.
	fileLine = regexp.MustCompile(`^ *(?:[#\[{]|(?:[\w.-]+|"[^"]*") += )`)
	// pasted matches a line that ends with a command. A newline in it would break the command when it is pasted.
	pasted = regexp.MustCompile("(?:^ *|: |  )(?:sudo )?(?:(?:hospital-node|systemctl) [a-z]|chown -|chmod [0-7])")
	// word matches what is never split: a run without spaces, in which a `quoted command` or a setting = ["to", "copy"] counts as
	// one character.
	word = regexp.MustCompile("(?:`[^`]*`|\\w+ = (?:\\[[^]]*]|\"[^\"]*\"|\\S+)|\\S)+")
)

// isProse reports whether a line is running text, perhaps behind a label, and no row of a table, line of a file or command.
func isProse(line string) bool {
	text := line[len(hanging.FindString(line)):]
	return !strings.Contains(text, "  ") && !strings.Contains(line, "\t") && !fileLine.MatchString(line) && !pasted.MatchString(line)
}

// wrap breaks prose at spaces, and indents the rest like its first word. Unlike ansi.Wordwrap it does not break at hyphens, which
// would cut flags and paths in two.
func wrap(line string, columns int) string {
	limit := min(columns-1, maxMeasure)
	if ansi.StringWidth(line) <= limit || !isProse(line) {
		return line
	}

	prefix := hanging.FindString(line)
	indent := ansi.StringWidth(prefix)

	var b strings.Builder
	b.WriteString(prefix)
	column := indent
	for i, w := range word.FindAllString(line[len(prefix):], -1) {
		width := ansi.StringWidth(w)
		switch {
		case i == 0:
		case column+1+width > limit:
			b.WriteString("\n" + strings.Repeat(" ", indent))
			column = indent
		default:
			b.WriteByte(' ')
			column++
		}
		b.WriteString(w)
		column += width
	}
	return b.String()
}

// marks are the beginnings of lines that stand out.
var marks = []struct {
	text  string
	style ansi.Style
}{
	{"!", ansi.Style{}.Bold().ForegroundColor(ansi.Yellow)},
	{"+", ansi.Style{}.Bold().ForegroundColor(ansi.Green)},
	{"Warning:", ansi.Style{}.Bold().ForegroundColor(ansi.Yellow)},
	{"warning:", ansi.Style{}.Bold().ForegroundColor(ansi.Yellow)},
	{"hospital-node:", ansi.Style{}.Bold().ForegroundColor(ansi.Red)},
	{"FAILED", ansi.Style{}.Bold().ForegroundColor(ansi.Red)},
	{"hint:", ansi.Style{}.Bold()},
	{"all together", ansi.Style{}.Bold()},
}

// highlight styles the mark with which a line begins, if it has one.
func highlight(line string) string {
	text := strings.TrimLeft(line, " ")
	for _, m := range marks {
		if strings.HasPrefix(text, m.text+" ") {
			return line[:len(line)-len(text)] + m.style.Styled(m.text) + text[len(m.text):]
		}
	}
	return line
}
