package programcheck

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

var (
	docstring     = regexp.MustCompile(`(?s)""".*?"""`)
	continuation  = regexp.MustCompile(`"\n\s*f?"`)
	differsPhrase = regexp.MustCompile(`(?m)^DIFFERS = "(.*)"`)
	sentence      = regexp.MustCompile(`"([A-Z][^"\n]*)"`)
)

// libraryMessages returns the sentences in the source of the Python library's checks.
func libraryMessages(t *testing.T) (messages []string) {
	t.Helper()
	files, _ := filepath.Glob("../../../clients/python/consilium/_checks/*.py")
	var source string
	for _, file := range files {
		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		source += string(text)
	}

	differs := differsPhrase.FindStringSubmatch(source)
	if differs == nil {
		t.Fatal("the library does not define DIFFERS")
	}
	source = docstring.ReplaceAllString(source, "")
	source = continuation.ReplaceAllString(source, "")
	source = strings.ReplaceAll(source, "{DIFFERS}", differs[1])

	for _, match := range sentence.FindAllStringSubmatch(source, -1) {
		messages = append(messages, match[1])
	}
	return messages
}

func TestTheLibrarysDeviationsFromPooledTrainingAreCertain(t *testing.T) {
	certain := 0
	for _, text := range libraryMessages(t) {
		want := strings.Contains(text, "pooled one") && !strings.Contains(text, "If it is not")
		if got := IsCertain(text); got != want {
			t.Errorf("IsCertain(%q) = %v, want %v", text, got, want)
		}
		if want {
			certain++
		}
	}

	if certain != 8 {
		t.Errorf("%d of the library's messages are certain, want 8: a reworded one is no longer reported from every hospital", certain)
	}
}
