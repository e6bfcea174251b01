package words

import (
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"consilium/internal/test/require"
)

const (
	root     = "../../.."
	maxWords = 20 // words in a sentence
)

// layTexts are the folders and files that hold the text of the page and of `study show`. Only those two speak to lay readers;
// everything else uses the field's terms, in sentences as long as the thought.
var layTexts = []string{
	"internal/base/htmlpage", "model/plain", "node/page", "node/service/approval_patients.go", "node/service/approval_text.go",
	"node/service/status_listing.go", "node/study/brief.go",
	"node/study/brief_costs.go", "node/study/brief_network.go", "node/study/brief_risks.go", "node/study/brief_synopsis.go",
}

// texts returns the templates and messages of [layTexts] by their position.
func texts(t *testing.T) map[string]string {
	t.Helper()
	all := map[string]string{}
	for _, folder := range layTexts {
		require.NoError(t, filepath.WalkDir(filepath.Join(root, folder), func(name string, d fs.DirEntry, err error) error {
			if err != nil || d.IsDir() || strings.HasSuffix(name, "_test.go") {
				return err
			}
			switch filepath.Ext(name) {
			case ".tmpl":
				text, err := os.ReadFile(name)
				all[name] = template(string(text))
				return err
			case ".go":
				return messages(name, all)
			}
			return nil
		}))
	}
	return all
}

var (
	blocks  = regexp.MustCompile(`(?is)<style>.*?</style>|<script.*?</script>|<svg.*?</svg>|</?(p|h\d|li|dt|dd|div|th|td|tr|label|button|summary|title|section|br|small)\b[^>]*>`)
	inline  = regexp.MustCompile(`<[^>]*>`)
	choices = regexp.MustCompile(`\{\{-?\s*(if|else|end|range|with|define|template|block)[^}]*\}\}`)
	values  = regexp.MustCompile(`\{\{[^}]*\}\}`)
	code    = regexp.MustCompile("`[^`]*`")
	word    = regexp.MustCompile(`[\pL\pN%][^\s]*`)
	wrapped = regexp.MustCompile(`([^.!?:\n])\n([\pL\pN(])`) // a sentence that goes on in the next line
	ends    = regexp.MustCompile(`[.!?:]["”)]*\s+|\n`)
)

// template is the text of a page: a value is one word, and a choice ends a sentence.
func template(text string) string {
	text = blocks.ReplaceAllString(text, "\n")
	text = choices.ReplaceAllString(text, " ")
	return inline.ReplaceAllString(values.ReplaceAllString(text, "X"), "")
}

// messages are the texts that a file's errors and prints begin with.
func messages(name string, all map[string]string) error {
	files := token.NewFileSet()
	file, err := parser.ParseFile(files, name, nil, 0)
	if err != nil {
		return err
	}
	ast.Inspect(file, func(n ast.Node) bool {
		if text := said(n); text != "" {
			all[files.Position(n.Pos()).String()] = wrapped.ReplaceAllString(text, "$1 $2")
		}
		return true
	})
	return nil
}

// said is what people read of a node: a message, the help of a command, or the meaning of a flag.
func said(n ast.Node) string {
	switch n := n.(type) {
	case *ast.KeyValueExpr:
		if key, ok := n.Key.(*ast.Ident); ok && slices.Contains([]string{"Short", "Long", "Meaning"}, key.Name) {
			return literal(n.Value)
		}
	case *ast.CallExpr:
		does, ok := n.Fun.(*ast.SelectorExpr)
		switch {
		case !ok || len(n.Args) == 0:
		case slices.Contains([]string{"New", "Errorf", "Sprintf", "printf", "progressf"}, does.Sel.Name):
			return literal(n.Args[0])
		case strings.HasSuffix(does.Sel.Name, "Var"):
			return literal(n.Args[len(n.Args)-1])
		}
	}
	return ""
}

// literal is a string, or several that are joined.
func literal(e ast.Expr) string {
	switch e := e.(type) {
	case *ast.BasicLit:
		text, _ := strconv.Unquote(e.Value)
		return text
	case *ast.BinaryExpr:
		return literal(e.X) + literal(e.Y)
	}
	return ""
}

func TestSentencesAreShort(t *testing.T) {
	for place, text := range texts(t) {
		for _, sentence := range ends.Split(code.ReplaceAllString(text, "X"), -1) {
			if n := len(word.FindAllString(sentence, -1)); n > maxWords {
				t.Errorf("%s: %d words, at most %d: %s", place, n, maxWords, strings.Join(strings.Fields(sentence), " "))
			}
		}
	}
}

// TestPlainPhrases: these phrases send people to their dictionary. Behind each stands what to write.
func TestPlainPhrases(t *testing.T) {
	for place, text := range texts(t) {
		for _, phrase := range lines(t, "testdata/phrases.txt") {
			not, but, _ := strings.Cut(phrase, " | ")
			if strings.Contains(strings.ToLower(text), not) {
				t.Errorf("%s: not %q, but %s", place, not, but)
			}
		}
	}
}

func lines(t *testing.T, file string) (list []string) {
	t.Helper()
	text, err := os.ReadFile(file)
	require.NoError(t, err)
	for line := range strings.Lines(string(text)) {
		if line = strings.TrimSpace(line); line != "" {
			list = append(list, line)
		}
	}
	return list
}
