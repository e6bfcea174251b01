package transcript

import "testing"

func TestStaleLinesAreFoundAndRefreshed(t *testing.T) {
	const output = "Four nodes start.\n\nThe AUC is 0.94.\nSaved in out.\n"

	for _, c := range []struct {
		name  string
		fence string
		shown string
		want  string
		stale int
	}{
		{"whole output", "console", output, output, 0},
		{"no excerpt", "console", "", "", 0},
		{"part of a line", "console", "Saved in …\n", "…\nSaved in …\n", 0},
		{"changed figure", "console", "The AUC is 0.9.\n", "…\nThe AUC is 0.94.\n…\n", 1},
		{"varying figure", "console varies", "The AUC is 0.9.\n", "…\nThe AUC is 0.9.\n…\n", 0},
		{"changed word", "console varies", "The area is 0.9.\n", "…\nThe AUC is 0.94.\n…\n", 1},
		{"wrong order", "console", "Saved in out.\nFour nodes start.\n", "…\nSaved in out.\n", 1},
	} {
		page := func(shown string) string { return "Text\n```" + c.fence + "\n$ demo\n" + shown + "```\nText\n" }

		var stale []string
		got := ReplaceBlocks(page(c.shown), func(b Block) (refreshed string) {
			refreshed, stale = b.Commands()[0].Compare(output)
			return refreshed
		})
		if got != page(c.want) || len(stale) != c.stale {
			t.Errorf("%s: got %q with the stale lines %q, want %q with %d", c.name, got, stale, page(c.want), c.stale)
		}
	}
}
