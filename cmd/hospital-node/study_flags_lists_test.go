package main

import (
	"fmt"
	"strings"
	"testing"
)

func TestListsOfASweep(t *testing.T) {
	for args, want := range map[string]string{
		"--away 0 --scheme shares,paillier --hybrid":               `"" [shamir paillier] [] .`,
		"--away 0 --scheme masked --tolerate-dropouts 0,1":         `"masked" [] [0 1] .`,
		"--away 0 --scheme shamir --scheme paillier":               `"paillier" [] [] --scheme is given more than once`,
		"--away 0 --scheme shamir --scheme shamir":                 `"shamir" [] [] .`,
		"--away 0 --away 0.1,0.3":                                  "write --away 0,0.1,0.3.",
		"--tolerate-dropouts 0 --tolerate-dropouts 1":              "write --tolerate-dropouts 0,1 --away 0.1.",
		"--scheme shamir,paillier":                                 "only a sweep compares several values",
		"--tolerate-dropouts 0,1":                                  "only a sweep compares several values",
		"--away 0 --scheme shamir,":                                "an empty value",
		"--away 0 --tolerate-dropouts 1,2,1":                       "listed twice",
		"--away 0 --tolerate-dropouts 1-3":                         `"1-3" is not a number of hospitals`,
		"--away 0 --scheme shamir,masked --hybrid":                 "--hybrid only applies to scheme paillier",
		"--away 0 --scheme masked,shamir --scheme paillier,masked": "write --scheme masked,shamir,paillier.",
	} {
		d, warnings, err := parseDesign(t, demoCommand, args)
		got := fmt.Sprintf("%q %v %v %s.", d.keys.Scheme, d.sweep.schemes, d.sweep.dropouts, strings.Join(warnings, " "))
		if err != nil {
			got = err.Error()
		}
		if !strings.Contains(got, want) {
			t.Errorf("%s: got %s, want %s", args, got, want)
		}
	}
}
