package studycmd

import (
	"testing"

	"consilium/cmd/hospital-node/internal/cli"
	"consilium/model/outofrange"
	"consilium/node/service"
)

func TestSingleClippedNumbersNeedVerbose(t *testing.T) {
	const single = "Single numbers outside the study's range are replaced by the nearest permitted number. Age: 1 patient."
	const title, further = "pilot\n  Your table     ", "\n                 "
	shown := &service.Shown{
		Implausible: []string{single, outofrange.OnlyHere, "Pulse is 0."},
		Text:        title + single + further + outofrange.OnlyHere + further + "Pulse is 0.\n",
	}
	shown.Provenance.Short = shown.Text

	for isVerbose, want := range map[bool]string{true: shown.Text, false: title + "Pulse is 0.\n"} {
		if got := approvalText(&cli.App{Verbose: isVerbose}, shown); got != want {
			t.Errorf("got\n%swant\n%s", got, want)
		}
	}
}
