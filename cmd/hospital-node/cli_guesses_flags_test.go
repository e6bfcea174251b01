package main

import (
	"strings"
	"testing"
)

func TestAnUnknownFlagLeadsToARelatedOneOrToNone(t *testing.T) {
	for line, want := range map[string]string{
		"sim --threshold 5":         "--tolerate-dropouts 2",
		"testnet up --quorum 3":     "--tolerate-dropouts 2",
		"study propose --quorum 3":  "found --tolerate-dropouts",
		"demo --tolerate-dropout 1": "did you mean --tolerate-dropouts?",
		"demo --batch-size 8":       "did you mean --batch?",
		"demo --output x":           "did you mean --out?",
		"demo --shceme x":           "did you mean --scheme?",
		"testnet up --port 80":      "",
		"demo --delta 1":            "",
		"demo --node x":             "",
		"run --host x":              "",
	} {
		got := typeCommand(t, exitInput, strings.Fields(line)...)
		if !strings.Contains(got, want) || want == "" && strings.Contains(got, "did you mean") {
			t.Errorf("%s: got %q, want the advice %q", line, got, want)
		}
	}
}
