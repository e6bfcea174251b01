package strict

import (
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strings"

	"github.com/BurntSushi/toml"
)

// ErrUnknownKey is in the error of TOML about a key that the struct lacks.
var ErrUnknownKey = errors.New("unknown key")

// TOML decodes data into v, a pointer to a struct with toml tags. Errors begin
// with the line where there is one; the caller adds the file.
func TOML(data []byte, v any) error {
	if err := checkSize(data); err != nil {
		return err
	}
	meta, err := toml.Decode(string(data), v)
	if err != nil {
		const unquotedDate = "incompatible types: TOML value has type time.Time; destination has type string"
		message := strings.TrimPrefix(err.Error(), "toml: ")
		return errors.New(strings.Replace(message, unquotedDate, "expected text, but found a date or a time: put it in quotation marks", 1))
	}
	// The decoder's own list of undecoded keys is not enough: it matches keys
	// without regard to case, so that of "rate" and "Rate" either could win.
	known := keys(reflect.TypeOf(v), nil)
	for _, key := range meta.Keys() {
		path := strings.Join(key, ".")
		if !slices.ContainsFunc(known, func(k []string) bool { return matches(key, k) }) {
			return unknown(path, key, known, string(data))
		}
	}
	return nil
}

// Wildcards in known keys stand for names that the file's author chose.
const (
	anyName = "*"  // one name
	anyTree = "**" // one name and all below it; always the last part
)

// matches reports whether a key is the known one.
func matches(key toml.Key, known []string) bool {
	if len(key) > len(known) && known[len(known)-1] == anyTree {
		key = key[:len(known)]
	}
	return slices.EqualFunc(key, known, func(k, known string) bool { return k == known || isWildcard(known) })
}

func isWildcard(part string) bool { return part == anyName || part == anyTree }

// unknown returns the error for an unknown key. It suggests a known one, with the key's own names in place of wildcards.
func unknown(path string, key toml.Key, known [][]string, text string) error {
	isInKnownTable := slices.ContainsFunc(known, func(k []string) bool { return k[0] == key[0] })
	var candidates []string
	for _, k := range known {
		// Every name would fit another table's wildcard, whatever that table means.
		if isInKnownTable && k[0] != key[0] && slices.ContainsFunc(k[1:], isWildcard) {
			continue
		}

		named := slices.Clone(k)
		for i := range min(len(k), len(key)) {
			if isWildcard(k[i]) {
				named[i] = key[i]
			}
		}
		// The table in which the unknown key stands is near in spelling, but no useful suggestion.
		if c := strings.Join(named, "."); !strings.HasPrefix(path, c+".") {
			candidates = append(candidates, c)
		}
	}
	err := fmt.Errorf("%w %q%s", ErrUnknownKey, path, DidYouMean(path, candidates))
	if line := Line(text, key...); line > 0 {
		return fmt.Errorf("line %d: %w", line, err)
	}
	return err
}

// keys lists the keys of a struct with toml tags, in field order. Those of a map are wildcards.
func keys(t reflect.Type, prefix []string) [][]string {
	for t.Kind() == reflect.Pointer || t.Kind() == reflect.Slice {
		t = t.Elem()
	}
	if t.Kind() == reflect.Map && t.Elem().Kind() == reflect.Interface { // checkSize has limited the depth
		return [][]string{append(slices.Clone(prefix), anyTree)}
	}
	if t.Kind() == reflect.Map {
		path := append(slices.Clone(prefix), anyName)
		return append([][]string{path}, keys(t.Elem(), path)...)
	}
	if t.Kind() != reflect.Struct {
		return nil
	}

	var found [][]string
	for field := range t.Fields() {
		tag, _, _ := strings.Cut(field.Tag.Get("toml"), ",")
		if field.Anonymous && tag == "" { // its keys stand beside the others
			found = append(found, keys(field.Type, prefix)...)
		}
		if tag == "-" || tag == "" {
			continue
		}
		path := append(slices.Clone(prefix), tag)
		found = append(found, path)
		found = append(found, keys(field.Type, path)...)
	}
	return found
}

// Line finds the line, from 1, where a key or table first stands, or that of
// its table when the key is within an inline table or left out; 0 when it finds
// neither. It serves messages only: the decoder does not tell.
func Line(text string, key ...string) int {
	if len(key) == 0 {
		return 0
	}
	want := strings.Join(key, ".")
	table := ""
	for i, line := range strings.Split(text, "\n") {
		line = strings.TrimSpace(line)
		if header, ok := strings.CutPrefix(line, "["); ok {
			header, _, _ = strings.Cut(strings.TrimPrefix(header, "["), "]")
			if table = unquote(header); table == want {
				return i + 1
			}
			continue
		}
		name, _, isKey := strings.Cut(line, "=")
		if isKey && strings.TrimPrefix(table+"."+unquote(name), ".") == want {
			return i + 1
		}
	}
	return Line(text, key[:len(key)-1]...)
}

func unquote(name string) string { return strings.Trim(strings.TrimSpace(name), `"'`) }

// Nearest returns the candidate with the smallest edit distance, the first of
// equals, or "" when none is nearer than half the text's length.
func Nearest(text string, candidates []string) string {
	best := ""
	bestDistance := len(text)/2 + 1
	for _, c := range candidates {
		if d := editDistance(text, c); d < bestDistance {
			best = c
			bestDistance = d
		}
	}
	return best
}

// DidYouMean ends a sentence about an unknown name with the nearest candidate, if one is near.
func DidYouMean(name string, candidates []string) string {
	if nearest := Nearest(name, candidates); nearest != "" {
		return fmt.Sprintf("; did you mean %q?", nearest)
	}
	return ""
}

// editDistance is the fewest insertions, deletions, replacements and swaps of
// neighbouring bytes that turn a into b (optimal string alignment).
func editDistance(a, b string) int {
	// Rows i−2, i−1 and i of the table of distances.
	before := make([]int, len(b)+1)
	last := make([]int, len(b)+1)
	row := make([]int, len(b)+1)
	for j := range row {
		row[j] = j
	}
	for i := 1; i <= len(a); i++ {
		before, last, row = last, row, before
		row[0] = i
		for j := 1; j <= len(b); j++ {
			replace := 1
			if a[i-1] == b[j-1] {
				replace = 0
			}
			row[j] = min(last[j-1]+replace, last[j]+1, row[j-1]+1)
			if i > 1 && j > 1 && a[i-1] == b[j-2] && a[i-2] == b[j-1] {
				row[j] = min(row[j], before[j-2]+1)
			}
		}
	}
	return row[len(b)]
}
