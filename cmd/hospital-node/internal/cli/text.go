package cli

import (
	"cmp"
	"fmt"
	"maps"
	"os"
	"os/user"
	"slices"
	"strconv"
	"strings"
	"text/tabwriter"

	"consilium/internal/base/words"
)

// QuoteAll quotes each argument for a shell.
func QuoteAll(args []string) (list []string) {
	for _, w := range args {
		list = append(list, words.Shell(w))
	}
	return list
}

// HaveNot lists names as the subject of "has not" or "have not".
func HaveNot(names []string) string {
	return words.And(names) + " " + words.Plural(len(names), "has", "have") + " not"
}

// PersonName returns the name of the person who types a command, also with sudo: the home may belong to an account that is no
// person.
func PersonName() string {
	u, err := user.Current()
	name := os.Getenv("USER")
	if by := os.Getenv("SUDO_USER"); by != "" {
		u, err = user.Lookup(by)
		name = by
	}
	if err == nil {
		return cmp.Or(u.Name, u.Username)
	}
	return cmp.Or(name, "user "+strconv.Itoa(os.Getuid())) // as in a container
}

// SortedKeys returns the keys of a map in the order in which they are printed.
func SortedKeys[V any](m map[string]V) []string { return slices.Sorted(maps.Keys(m)) }

// Aligned returns lines with their columns aligned.
func Aligned(lines [][]string) string {
	var b strings.Builder
	w := tabwriter.NewWriter(&b, 0, 0, 3, ' ', 0)
	for _, line := range lines {
		fmt.Fprintf(w, "  %s\n", strings.Join(line, "\t"))
	}
	_ = w.Flush()
	return b.String()
}
