package programcmd

import (
	"strings"
	"testing"

	"consilium/node/trainer"
)

func TestALargeFrozenBodyIsAdvisedToStayLocal(t *testing.T) {
	for values, isAdvised := range map[int]bool{4_000_000: false, 4_000_001: true} {
		got := describeLocal(&trainer.Bundle{Local: []trainer.Tensor{{Kind: "fixed", Shape: []int{values}}}})
		if !strings.Contains(got, "are sent") || strings.Contains(got, "--frozen local") != isAdvised {
			t.Errorf("%d frozen values: %s", values, got)
		}
	}
}

func TestProgramSettings(t *testing.T) {
	all, err := ParseSettings([]string{"lr=0.1", "steps=3", "name=os:system", "on=true"})
	if err != nil || all["lr"] != 0.1 || all["steps"] != int64(3) || all["name"] != "os:system" || all["on"] != true {
		t.Fatalf("%v, %v", all, err)
	}
	if _, err := ParseSettings([]string{"lr"}); err == nil {
		t.Fatal("a setting without a value")
	}
}

func TestProgramWarnings(t *testing.T) {
	findings := []trainer.Finding{{Kind: trainer.Note, Text: "a hint."}, {Kind: trainer.Warning, Text: "The gradient is zero."}}
	batchNorm := []trainer.Tensor{{Name: "0.running_var"}}
	for want, b := range map[string]*trainer.Bundle{
		"The gradient is zero":    {Method: "fit", Findings: findings, Tensors: batchNorm},
		"The model has BatchNorm": {Tensors: batchNorm},
		"The options of torchrun": {CheckedWith: "/opt/bin/torchrun", Run: []string{"--standalone", "train.py"}},
	} {
		if got, _ := programWarnings(b); len(got) != 1 || !strings.HasPrefix(got[0], want) {
			t.Errorf("%q, want %q", got, want)
		}
	}
}
