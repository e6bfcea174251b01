package strict

import (
	"strings"
	"testing"
)

// TestLimits: what is nested deeper than any file is refused before it is decoded; texts and lists may be long.
func TestLimits(t *testing.T) {
	var f struct {
		Name  string   `toml:"name"`
		Names []string `toml:"names"`
	}
	const deep = "line 1: values are nested more than"
	for text, want := range map[string]string{
		"name = 'a'\na" + strings.Repeat(".a", 20000) + " = 1":                         "line 2: values are nested more than",
		"name = " + strings.Repeat("{ a = ", 5000) + "1" + strings.Repeat(" }", 5000):  deep,
		"name = " + strings.Repeat("[", 100000):                                        deep,
		"[" + strings.Repeat("a.", 1000) + "a]":                                        deep,
		`name = "` + strings.Repeat("x.[{", 5000) + `\"" # ` + strings.Repeat(".", 99): "",
		"name = \"\"\"\n" + strings.Repeat("a.b\"[\n", 5000) + "\"\"\"":                "",
		"names = [" + strings.Repeat("'a.b', ", 5000) + "'''c''']":                     "",
		"name = '" + strings.Repeat("x", 5<<20) + "'":                                  "the file has",
	} {
		err := TOML([]byte(text), &f)
		if want == "" && err != nil || want != "" && (err == nil || !strings.HasPrefix(err.Error(), want)) {
			t.Errorf("%.40q: %v, want %q", text, err, want)
		}
	}
}
