package feature

import "testing"

func TestIn(t *testing.T) {
	for version, want := range map[string][3]bool{
		"0.1.0":      {false, false, false},
		"0.2.0":      {true, false, false},
		"0.5.1":      {true, false, false},
		"0.6.0":      {true, true, true},
		"0.7.0-rc.1": {true, true, true},
		"0.10.0":     {true, true, true},
		"1.0.0":      {true, true, true},
		"":           {true, true, false},
		"unknown":    {true, true, false},
	} {
		if got := [3]bool{Foreword.In(version), Quorum.In(version), Ratchet.In(version)}; got != want {
			t.Errorf("version %q has the foreword, the quorum and the ratchet: %v, want %v", version, got, want)
		}
	}
}
