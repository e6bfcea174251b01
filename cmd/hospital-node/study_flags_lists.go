package main

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/pflag"

	"consilium/cmd/hospital-node/internal/cli"
	"consilium/internal/base/words"
)

// listFlags are the flags of demo and sim that take a list in a sweep. The values are separated by commas.
var listFlags = []string{"away", "scheme", "tolerate-dropouts"}

const listUsage = "a sweep compares a list"

// givenAnnotation is the key under which a list flag has every text that it was given.
const givenAnnotation = "given"

// recordedValue keeps every text that it is given in the annotations of its flag.
type recordedValue struct {
	pflag.Value
	annotations map[string][]string
}

func (v recordedValue) Set(text string) error {
	v.annotations[givenAnnotation] = append(v.annotations[givenAnnotation], text)
	return v.Value.Set(text)
}

// recordListFlags prepares the list flags of a command for [repeatedListFlags].
func recordListFlags(flags *pflag.FlagSet) {
	for _, name := range listFlags {
		flag := flags.Lookup(name)
		_ = flags.SetAnnotation(name, givenAnnotation, nil) // it exists
		flag.Value = recordedValue{flag.Value, flag.Annotations}
	}
}

// repeatedListFlags returns a warning for each list flag that was repeated with a value that does not count.
func repeatedListFlags(flags *pflag.FlagSet) (warnings []string) {
	for _, name := range listFlags {
		given := flags.Lookup(name).Annotations[givenAnnotation]
		var all []string
		for _, text := range given {
			for _, item := range splitList(text) {
				all = words.Add(all, item)
			}
		}
		if len(given) < 2 || len(all) <= len(splitList(given[len(given)-1])) {
			continue
		}

		list := "--" + name + " " + words.Shell(strings.Join(all, ","))
		if !flags.Changed("away") {
			list += " --away 0.1"
		}
		warnings = append(warnings, fmt.Sprintf("--%s is given more than once, and only the last counts. To compare the values in a "+
			"sweep, write %s.", name, list))
	}
	return warnings
}

// splitList returns the values of a list flag. A text without a comma is a single value.
func splitList(text string) (items []string) {
	for item := range strings.SplitSeq(text, ",") {
		items = append(items, strings.TrimSpace(item))
	}
	return items
}

// readLists sets the scheme and the tolerated dropouts or, where a flag has several values, the sweep's list of them.
func (d *design) readLists() error {
	schemes, dropouts, err := parseLists(d.flags)
	if len(schemes) > 1 {
		d.keys.Scheme = ""
		d.sweep.schemes = schemes
	}
	if len(dropouts) > 1 {
		d.sweep.dropouts = dropouts
	} else if len(dropouts) == 1 {
		d.dropouts = &dropouts[0]
	}
	return err
}

// parseLists returns the values of --scheme and --tolerate-dropouts, or nil for a flag that is not given. Only a sweep may have several.
func parseLists(flags *pflag.FlagSet) (schemes []string, dropouts []int, err error) {
	if schemes, err = parseList(flags, "scheme"); err != nil {
		return nil, nil, err
	}
	counts, err := parseList(flags, "tolerate-dropouts")
	if err != nil {
		return nil, nil, err
	}

	for _, text := range counts {
		count, err := strconv.ParseInt(text, 0, strconv.IntSize)
		if err != nil {
			return nil, nil, cli.BadInput(fmt.Errorf("--tolerate-dropouts: %q is not a number of hospitals: write one, or for a sweep a "+
				"list such as 0,1,2", text))
		}
		dropouts = append(dropouts, int(count))
	}
	return schemes, dropouts, nil
}

func parseList(flags *pflag.FlagSet, name string) ([]string, error) {
	if !flags.Changed(name) {
		return nil, nil
	}

	text := flags.Lookup(name).Value.String()
	refuse := func(why string) error { return cli.BadInput(fmt.Errorf("--%s %s: %s", name, words.Shell(text), why)) }
	switch items := splitList(text); {
	case len(items) == 1:
		return items, nil
	case slices.Contains(items, ""):
		return nil, refuse("the list has an empty value: separate the values by commas, without spaces")
	case len(slices.Compact(slices.Sorted(slices.Values(items)))) < len(items):
		return nil, refuse("a value is listed twice")
	case !flags.Changed("away"):
		return nil, refuse("only a sweep compares several values: give one, or use `hospital-node sim` with --away, such as --away 0,0.1")
	default:
		return items, nil
	}
}
