package privacy

import "testing"

func TestCalibrationSetsTheSamplersErrorAside(t *testing.T) {
	settings := Settings{Epsilon: 8, Delta: 2 * samplerDelta(8), Rounds: 10, Noises: 1}
	m, err := Calibrate(settings)
	if err != nil || !(Compose(settings.Delta-samplerDelta(8), m.Charge) <= 8) {
		t.Errorf("the noise costs more than the δ that the sampler leaves (%v)", err)
	}

	settings.Delta = samplerDelta(8) / 2
	if _, err := Calibrate(settings); err == nil {
		t.Error("a δ below the sampler's error is accepted")
	}
}
