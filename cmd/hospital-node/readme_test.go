package main

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"consilium/internal/test/long"
	"consilium/internal/test/require"
)

// readmeSection returns the text of the README from a heading to the next.
func readmeSection(t *testing.T, heading string) string {
	return sectionOf(t, "README.md", heading)
}

// sectionOf is readmeSection for any document of the project.
func sectionOf(t *testing.T, file, heading string) string {
	text, err := os.ReadFile(filepath.Join("..", "..", file))
	require.NoError(t, err)
	_, rest, found := strings.Cut(string(text), heading+"\n")
	if !found {
		t.Fatalf("%s has no heading %q", file, heading)
	}
	section, _, _ := strings.Cut(rest, "\n## ")
	return section
}

var readmeCommand = regexp.MustCompile(`(?m)^(?:go run ./cmd/)?hospital-node (.*?) *(#.*)?$`)

// commandsIn returns the command lines in a text, without the program's name. A sweep gets only one run.
func commandsIn(text string) (lines []string) {
	for _, match := range readmeCommand.FindAllStringSubmatch(text, -1) {
		lines = append(lines, strings.Replace(match[1], "--runs 10", "--runs 1", 1))
	}
	return lines
}

func TestTheReadmesFirstDemoPrintsWhatItShows(t *testing.T) {
	long.SkipUnlessSlow(t)
	t.Parallel()

	section := readmeSection(t, "# consilium")
	w := newWorkspace(t, "dropouts")
	printed := w.run(exitOK, strings.Replace(commandsIn(section)[0], "examples/dropouts/", "", 1))

	for line := range strings.Lines(strings.TrimSpace(strings.Split(section, "```")[3])) {
		if !strings.Contains(line, "all together, private") && !strings.HasPrefix(line, "Joining ") { // these depend on the noise
			w.expect(printed, strings.TrimSpace(line))
		}
	}
	w.expect(printed, "Joining ")
	expectAtMost(t, printed, 25, 190)

	// A demo's noise is fresh, so this bound only says that the median hospital gains. Package reference measures the AUC with fixed noise.
	if got := figuresAfter(t, printed, `all together, private +2,000 +(\S+)`)[0]; !(got > 0.92) {
		t.Errorf("the private model has an AUC of %v", got)
	}
}

// The commands run as they stand, except for the two addresses, and the study's name, which a pipe needs.
// Each line of Chur is typed at the others, too.
func TestTheReadmeLeadsFromATableToAFederation(t *testing.T) {
	long.SkipUnlessSlow(t)
	t.Parallel()

	w := newWorkspace(t, "dropouts")
	require.NoError(t, os.CopyFS(w.dir, os.DirFS(filepath.Join("..", "..", "examples", "guide"))))
	r := &reader{t: t, dir: w.dir, host: long.Loopback(t), printed: map[string]string{}, jobs: map[string]*exec.Cmd{}}
	others := []string{"aachen", "chur", "dresden"}
	typeAt := func(line string, homes ...string) {
		for _, home := range homes {
			r.follow("hospital-node " + strings.ReplaceAll(line, "chur", home))
		}
	}

	const name = "readmission"
	for _, line := range commandsIn(readmeSection(t, "## Three uses")) {
		switch regexp.MustCompile(`^(study )?\w+`).FindString(line) {
		case "testnet":
			up := w.startTestnet(strings.TrimPrefix(line, "testnet up "))
			if !up.prints("hospital-node predict") {
				t.Errorf("the testnet has no model:\n%s", up.output())
			}
			up.stop()
		case "found", "code":
			r.follow("hospital-node " + strings.Replace(line, "node.bern.example:443", "127.0.0.1:4005", 1))
		case "run":
			typeAt(line+" &", "bern")
		case "join":
			withoutAddress, _, _ := strings.Cut(line, " --address ")
			typeAt(withoutAddress, "aachen", "dresden")
			typeAt(strings.Replace(line, "node.chur.example:443", "127.0.0.1:4006", 1), "chur")
			typeAt("run --home chur &", others...)
		case "confirm":
			typeAt(line, append(others, "bern")...)
		case "study propose":
			w.followAdvice(w.run(exitInput, line))
		case "study approve":
			for _, home := range others {
				w.run(exitOK, strings.Replace(line, "chur", home, 1)+" "+w.latestStudy(home, 1))
			}
		case "study watch":
			w.run(exitOK, line+" "+name)
		default:
			w.run(exitOK, line)
		}
	}

	w.run(exitOK, "study watch --home chur "+name)
	w.expect(w.run(exitOK, "study results --home chur "+name), "A regression predicts", "events at Chur")
	w.expect(w.run(exitOK, "study results --verbose --home chur "+name), "nnet(", "Chur's patients alone", "accuracy")
	if printed := w.run(exitOK, "doctor --home aachen"); strings.Contains(printed, "Everything depends on") {
		t.Errorf("the federation has a central point:\n%s", printed)
	}
}
