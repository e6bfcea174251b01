// Package transcript compares the terminal sessions of a Markdown page with what their commands print, and refreshes them.
//
// In a block that is fenced as "console", a line that begins with "$ " is a command, and the lines below it are an excerpt of its output,
// in order. An ellipsis stands for omitted lines, or for any part of a line. In a block that is fenced as "console varies", numbers
// may differ from run to run. Any other block whose fence has a second word, as in "toml table.toml", is the content of that file.
package transcript

import (
	"regexp"
	"slices"
	"strings"
)

const ellipsis = "…"

// Block is a fenced code block.
type Block struct {
	Language string
	Argument string // the fence's second word, or ""
	Body     string
}

var fenced = regexp.MustCompile("(?ms)^```([^\n]*)\n(.*?)^```$")

// ReplaceBlocks calls replace for each block of a page, in order, and returns the page with the bodies that replace has returned.
func ReplaceBlocks(page string, replace func(Block) string) string {
	return fenced.ReplaceAllStringFunc(page, func(text string) string {
		parts := fenced.FindStringSubmatch(text)
		language, argument, _ := strings.Cut(parts[1], " ")
		return "```" + parts[1] + "\n" + replace(Block{language, argument, parts[2]}) + "```"
	})
}

// Command is a command line, without its prompt, and the excerpt below it.
type Command struct {
	Line   string
	Shown  []string
	varies bool
}

// Commands splits a console block at its prompts. The first line is always a command.
func (b Block) Commands() []Command {
	var commands []Command
	for text := range strings.SplitSeq(strings.TrimPrefix(strings.TrimSuffix(b.Body, "\n"), "$ "), "\n$ ") {
		lines := strings.Split(text, "\n")
		commands = append(commands, Command{Line: lines[0], Shown: lines[1:], varies: b.Argument == "varies"})
	}
	return commands
}

// Compare returns the stale lines, which are shown but were not printed, and the command with a refreshed excerpt. There, each stale line
// has given way to the most similar printed line, if there is one, and ellipses mark all omissions.
func (c Command) Compare(output string) (refreshed string, stale []string) {
	printed := strings.Split(strings.TrimRight(output, "\n"), "\n")
	lines := []string{"$ " + c.Line}

	for _, shown := range c.Shown {
		if shown == "" || shown == ellipsis {
			continue
		}

		i := slices.IndexFunc(printed, c.matcher(shown))
		if i < 0 {
			stale = append(stale, shown)
			if i = mostSimilar(shown, printed); i < 0 {
				continue
			}
			shown = strings.TrimRight(printed[i], " ")
		}

		lines = append(append(lines, elide(printed[:i])...), shown)
		printed = printed[i+1:]
	}

	if len(c.Shown) > 0 {
		lines = append(lines, elide(printed)...)
	}
	return strings.Join(lines, "\n") + "\n", stale
}

var number = regexp.MustCompile(`[-+]?\d+([.,]\d+)*`)

// matcher returns a test of whether a printed line is the shown one. The widths of columns do not count.
func (c Command) matcher(shown string) func(string) bool {
	normalise := func(line string) string {
		if c.varies {
			line = number.ReplaceAllString(line, "0")
		}
		return strings.Join(strings.Fields(line), " ")
	}

	pattern := regexp.MustCompile("^" + strings.ReplaceAll(regexp.QuoteMeta(normalise(shown)), ellipsis, ".*") + "$")
	return func(line string) bool { return pattern.MatchString(normalise(line)) }
}

// mostSimilar returns the index of the first line that has the most words of shown, or -1 if none has more than a third of them.
func mostSimilar(shown string, lines []string) int {
	split := func(line string) []string {
		return strings.FieldsFunc(number.ReplaceAllString(line, "0"), func(r rune) bool { return strings.ContainsRune(" ,;:", r) })
	}

	words := split(shown)
	best := -1
	maxShared := len(words) / 3
	for i, line := range lines {
		candidates := split(line)
		shared := 0
		for _, word := range words {
			if slices.Contains(candidates, word) {
				shared++
			}
		}
		if shared > maxShared {
			best, maxShared = i, shared
		}
	}
	return best
}

// elide returns what stands for omitted lines: an ellipsis, or the lines themselves if all are empty.
func elide(omitted []string) []string {
	if strings.Join(omitted, "") == "" {
		return omitted
	}
	return []string{ellipsis}
}
