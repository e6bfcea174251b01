package docs

import (
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

var commandHeading = regexp.MustCompile("(?m)^## `hospital-node ([a-z]+(?: [a-z]+)?)[ `]")

// Every command of the reference is on a page that people write, where it is needed.
func TestCommandsAreExplained(t *testing.T) {
	var all strings.Builder
	for _, file := range documents(t) {
		if base := filepath.Base(file); base != "cli.md" && base != "CHANGELOG.md" {
			all.WriteString(read(t, file))
		}
	}
	text := all.String()
	commands := commandHeading.FindAllStringSubmatch(read(t, filepath.Join(root, "docs", "reference", "cli.md")), -1)
	if len(commands) < 40 {
		t.Fatalf("only %d commands", len(commands))
	}
	for i, m := range commands {
		if i+1 < len(commands) && strings.HasPrefix(commands[i+1][1], m[1]+" ") {
			continue // a group of commands
		}
		if !regexp.MustCompile("(hospital-node|hn|`) ?" + m[1] + `\b`).MatchString(text) {
			t.Errorf("no page says when to use `hospital-node %s`", m[1])
		}
	}
}

var (
	typed       = regexp.MustCompile("(?m)(?:^|[ `$(])(?:hospital-node|hn) ([a-z][^`|&;#\n]*)")
	commandFlag = regexp.MustCompile("(?m)(?:^-|:|,) `--([a-z0-9-]+)`")
	flagTyped   = regexp.MustCompile(` --([a-z][a-z0-9-]*)`)
	everywhere  = []string{"json", "quiet", "verbose", "help"} // flags of all commands
)

// What documents tell people to type is there, with its flags.
func TestCommandsCanBeTyped(t *testing.T) {
	flags := map[string][]string{}
	for _, section := range strings.Split(read(t, filepath.Join(root, "docs", "reference", "cli.md")), "\n## ")[1:] {
		heading := commandHeading.FindStringSubmatch("## " + section)
		if heading == nil {
			continue // of a file
		}
		name := heading[1]
		for _, m := range commandFlag.FindAllStringSubmatch(section, -1) {
			flags[name] = append(flags[name], m[1])
		}
		flags[name] = append(flags[name], everywhere...)
	}
	lines := 0
	for _, file := range documents(t) {
		if slices.Contains(made, filepath.Base(file)) {
			continue
		}
		for _, m := range typed.FindAllStringSubmatch(strings.ReplaceAll(read(t, file), "\\\n", " "), -1) {
			line, _, _ := strings.Cut(m[1], " -- ") // behind it stands somebody else's command
			name := commandWords.FindString(line)
			for flags[name] == nil && strings.Contains(name, " ") {
				name = name[:strings.LastIndex(name, " ")] // its last word is an argument
			}
			if flags[name] == nil {
				t.Errorf("%s: there is no command hospital-node %s", file, line)
				continue
			}
			lines++
			for _, f := range flagTyped.FindAllStringSubmatch(quotedText.ReplaceAllString(line, ""), -1) {
				if !slices.Contains(flags[name], f[1]) {
					t.Errorf("%s: hospital-node %s has no flag --%s", file, name, f[1])
				}
			}
		}
	}
	if lines < 80 {
		t.Errorf("only %d commands were looked at", lines)
	}
}

var (
	commandWords = regexp.MustCompile(`^[a-z]+( [a-z]+)?`)
	quotedText   = regexp.MustCompile(`'[^']*'|"[^"]*"`)
)
