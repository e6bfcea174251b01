//go:build long

package analysis

import "testing"

func TestTheIntervalOfAPrivateAUCCoversNewPatients(t *testing.T) {
	for _, patients := range []int{2000, 20_000} {
		got := shareCovered(t, patients, 200)
		t.Logf("%d patients: covered in %.3f", patients, got)
		if !(got >= 0.9) {
			t.Errorf("with %d patients the interval covers %.3f of the AUCs, want at least 0.9", patients, got)
		}
	}
}

func TestUselessPartnersAreRarelySaidToHelp(t *testing.T) {
	for _, c := range uselessPartners {
		got := countVerdicts(t, c.sizes, c.unshuffled, 200)
		t.Logf("%s: %+.3v", c.name, got)
		if !(got.helped <= 0.05) {
			t.Errorf("with %s, joining has helped in %.3f of the trainings, want at most 0.05", c.name, got.helped)
		}
	}
}
