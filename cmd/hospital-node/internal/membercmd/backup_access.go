package membercmd

import (
	"fmt"
	"maps"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"consilium/cmd/hospital-node/internal/cli"
	"consilium/internal/base/durable"
	"consilium/internal/base/words"
	"consilium/node/backup"
	"consilium/node/page"
)

// suspension is an access that a restore has taken away.
type suspension struct {
	Who     string `json:"who"`
	Command string `json:"command"` // that admits them again
}

// printSuspended lists who had access at the time of the backup.
func printSuspended(a *cli.App, dir string) (all []suspension) {
	for _, list := range []func(string) ([]suspension, error){suspendedPeople, suspendedKeys} {
		some, err := list(dir)
		if err != nil { // the home is restored all the same, and admits nobody
			a.Printf("Some who had access cannot be listed: %v\n", err)
		}
		all = append(all, some...)
	}

	if all != nil {
		a.Printf("All access to the page and over ssh is suspended, since you may have revoked some after the backup. Once the node runs,\n" +
			"admit those who should still have it:\n")
	}
	for _, s := range all {
		a.Printf("  %s: %s\n", words.Printable(s.Who), s.Command)
	}
	return all
}

func suspendedPeople(dir string) (all []suspension, err error) {
	isReadOnly, err := page.ReadAccess(filepath.Join(dir, backup.SuspendedPeople))
	for _, name := range slices.Sorted(maps.Keys(isReadOnly)) {
		command := fmt.Sprintf("hospital-node page --for %s --home %s", words.Shell(name), words.Shell(dir))
		if isReadOnly[name] {
			command += " --read-only"
		}
		all = append(all, suspension{name, command})
	}
	return all, err
}

// keyOwner finds the person in the forced command of a line of authorized_keys.
var keyOwner = regexp.MustCompile(`--as[ =](?:'([^']+)'|([^ "]+))`)

func suspendedKeys(dir string) (all []suspension, err error) {
	file := filepath.Join(dir, backup.SuspendedKeys)
	text, err := durable.ReadFile(file)
	for i, line := range strings.Split(string(text), "\n") {
		fields := strings.Fields(line)
		if len(fields) == 0 || strings.HasPrefix(fields[0], "#") {
			continue
		}

		owner := fields[len(fields)-1] // the key's comment, or else the key
		if match := keyOwner.FindStringSubmatch(line); match != nil {
			owner = match[1] + match[2]
		}
		command := fmt.Sprintf("sed -n %dp %s >> %s", i+1, words.Shell(file), words.Shell(filepath.Join(dir, backup.AuthorizedKeys)))
		all = append(all, suspension{"the ssh key of " + owner, command})
	}
	return all, err
}
