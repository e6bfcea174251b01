// Command scaled lists the tests that do more in a long run, that search for failures of secrecy and agreement, or that draw other cases.
// Each line has a package and a pattern for `go test -run`. It is run in the module's root:
//
//	go run ./internal/test/scaled long|searches|seeds
package main

import (
	"fmt"
	"log"
	"maps"
	"os"
	"slices"
	"strings"

	"consilium/internal/test/mentions"
)

// causes are the names whose use makes a test depend on the kind of run.
var causes = map[string][]string{
	"long":     {"long.Run", "long.Size", "long.Seeds", "long.SkipUnlessLong", mentions.LongOnly},
	"searches": {"long.Search"},
	"seeds":    {"long.Seed", "long.Seeds", "long.Some", "nodetest.Sample", "seeds.Check"},
}

func main() {
	log.SetFlags(0)
	if len(os.Args) != 2 || causes[os.Args[1]] == nil {
		log.Fatal("usage: scaled long|searches|seeds")
	}

	folders, err := mentions.ReadFolders(os.DirFS("."))
	if err != nil {
		log.Fatal(err)
	}
	for _, folder := range slices.Sorted(maps.Keys(folders)) {
		if tests := folders[folder].TestsUsing(causes[os.Args[1]]); len(tests) > 0 {
			fmt.Printf("./%s ^(%s)$\n", folder, strings.Join(tests, "|"))
		}
	}
}
