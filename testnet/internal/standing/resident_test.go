package standing

import (
	"strings"
	"testing"
)

func TestARefusedFaultNamesTheHospitalsState(t *testing.T) {
	for fault, want := range map[string]string{
		"slow": "west already has the fault slow",
		"":     "west is not running: start it first",
	} {
		west := &Resident{Name: "west", fault: fault}
		if err := west.Strike("kill"); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("the refusal is %v, and should say %q", err, want)
		}
	}
}
