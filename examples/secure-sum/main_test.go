package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"consilium/internal/test/require"
)

func Example() {
	main()
	// Output:
	// round 10: weights [-0.95 1.88 0.48] from [aachen bern chur dresden]
	// round 20: weights [-0.96 1.93 0.51] from [aachen bern chur]
	// round 30: weights [-0.95 1.93 0.51] from [aachen bern chur]
}

func TestTheManualShowsThisProgramAndItsOutput(t *testing.T) {
	read := func(name string) string {
		text, err := os.ReadFile(name)
		require.NoError(t, err)
		return string(text)
	}
	page := read(filepath.Join("..", "..", "docs", "library.md"))
	block := func(opening string) string {
		_, rest, found := strings.Cut(page, opening)
		if !found {
			t.Fatalf("docs/library.md lacks %q", opening)
		}
		text, _, _ := strings.Cut(rest, "```")
		return text
	}

	if !strings.Contains(read("main.go"), block("```go\n")) {
		t.Error("docs/library.md differs from main.go")
	}
	for line := range strings.Lines(block("go run ./examples/secure-sum\n")) {
		if !strings.Contains(read("main_test.go"), "// "+line) {
			t.Errorf("the program does not print %q", line)
		}
	}
}
