package cli

import (
	"strings"
	"testing"
)

// fake returns a screen whose two outputs are one terminal of that width.
func fake(columns int, colour bool) (*Screen, *strings.Builder) {
	written := &strings.Builder{}
	s := stream{Writer: written, columns: func() int { return columns }, colour: colour}
	return &Screen{out: s, err: s}, written
}

// visible returns what a terminal shows after that output, in which a carriage return overwrites the line.
func visible(written string) string {
	var lines []string
	for line := range strings.SplitSeq(written, "\n") {
		var cells []rune
		for pass := range strings.SplitSeq(line, "\r") {
			runes := []rune(pass)
			cells = append(runes, cells[min(len(runes), len(cells)):]...)
		}
		lines = append(lines, strings.TrimRight(string(cells), " "))
	}
	return strings.Join(lines, "\n")
}

func TestOnlyProseIsWrapped(t *testing.T) {
	for text, want := range map[string]string{
		"The sum of these three hospitals is exact.":     "The sum of these three\nhospitals is exact.",
		"  - Raise --test-fraction for a better figure.": "  - Raise --test-fraction for\n    a better figure.",
		"  Uses   age, sex, smoking and blood pressure":  "  Uses   age, sex, smoking\n         and blood pressure",
		`Propose it with helpers = ["a", "b"].`:          "Propose it with\nhelpers = [\"a\", \"b\"].",
		"Type now and here `study show pilot` there.":    "Type now and here\n`study show pilot` there.",
		"病院 病院 病院 病院 病院 病院 病院 病院.":                       "病院 病院 病院 病院 病院 病院\n病院 病院.",

		"east alone    31   0.6096   0.7008   exploded.":      "",
		"Again: hospital-node demo --model mlp --out .":       "",
		"Others can read it: chmod 600 /the/key":              "",
		"# A comment of a file must stay a comment.":          "",
		`age = { label = "Age at admission", unit = "year" }`: "",
	} {
		if want == "" {
			want = text
		}

		s, written := fake(30, false)
		s.Print(text + "\n")
		if written.String() != want+"\n" {
			t.Errorf("got\n%swant\n%s", written, want)
		}
	}
}

func TestVerbatimTextIsNeitherWrappedNorHighlighted(t *testing.T) {
	const rows = "! remark,prediction\nseen on the ward round and sent home,0.25\n"
	s, written := fake(20, true)
	s.PrintVerbatim(rows)
	if written.String() != rows {
		t.Errorf("got %q", written)
	}
}

func TestEventsStayAboveTheProgressLine(t *testing.T) {
	s, written := fake(24, false)
	s.Status("round 1/30  sum of all four hospitals")
	s.Note("  ! east is killed")
	s.Status("round 2/30")
	_, _ = s.Log().Write([]byte("log\n"))
	if got, want := visible(written.String()), "  ! east is killed\nlog\nround 2/30"; got != want {
		t.Errorf("got\n%s\nwant\n%s", got, want)
	}

	s.Print("Done.\n")
	if got, want := visible(written.String()), "  ! east is killed\nlog\nDone.\n"; got != want || strings.Contains(written.String(), "\x1b") {
		t.Errorf("got %q, want %q without an escape code", written, want)
	}
	if strings.Contains(written.String(), "hospitals") {
		t.Errorf("the progress line is wider than the terminal: %q", written)
	}
}

func TestColourMarksEvents(t *testing.T) {
	s, written := fake(80, true)
	s.Note("  ! east is killed")
	s.Print("A plain sentence.\n")
	if got, want := written.String(), "  \x1b[1;33m!\x1b[m east is killed\nA plain sentence.\n"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestPipesGetPlainText(t *testing.T) {
	var out, err strings.Builder
	s := newScreen(&out, &err)
	long := strings.Repeat("word ", 100) + "end.\n"

	s.Print(long)
	s.Status("1 of 2")
	s.Note("  ! east is killed")
	s.Clear()
	if out.String() != long || err.String() != "  ! east is killed\n" || s.Live() {
		t.Errorf("standard output %q, standard error %q", &out, &err)
	}
}
