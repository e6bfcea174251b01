package main

import (
	"flag"
	"fmt"
	"log"
	"os/exec"
	"path/filepath"
	"strings"
)

// defaultList is relative to the module's root.
const defaultList = "internal/test/breaks/breaks.toml"

func main() {
	log.SetFlags(0)
	file := flag.String("list", "", "read the breaks from this `file` instead of "+defaultList)
	flag.Parse()

	goMod, err := exec.Command("go", "env", "GOMOD").Output()
	if err != nil {
		log.Fatalf("find the module: %v", err)
	}
	root := filepath.Dir(strings.TrimSpace(string(goMod)))
	if *file == "" {
		*file = filepath.Join(root, defaultList)
	}

	list, err := readList(*file)
	if err == nil {
		list, err = choose(list, flag.Args())
	}
	if err != nil {
		log.Fatal(err)
	}

	r := newRunner(root, list)
	failures := 0
	for _, m := range list {
		if failed, err := r.check(m); err != nil {
			failures++
			fmt.Printf("FAIL    %s: %v\n", m.Name, err)
		} else {
			fmt.Printf("caught  %s by %s\n", m.Name, strings.Join(failed, ", "))
		}
	}

	if failures > 0 {
		log.Fatalf("%d of %d breaks were not caught", failures, len(list))
	}
	fmt.Printf("all %d breaks were caught\n", len(list))
}
