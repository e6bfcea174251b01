package footprint

import (
	"testing"

	"consilium/node/trainer"
	"consilium/paillier"
	"consilium/protocol"
)

func useKernel(t *testing.T, name string) {
	kernel = func() string { return name }
	t.Cleanup(func() { kernel = paillier.Kernel })
}

// programSum returns a step of a program with so many weights.
func programSum(t *testing.T, scheme string, hospitals, weights int) Sum {
	t.Helper()
	plan, err := trainer.NewPlan(trainer.Plan{Bundle: &trainer.Bundle{Tensors: layer(weights)}, Parties: hospitals})
	if err != nil {
		t.Fatal(err)
	}

	s := TrainingSum(plan)
	s.Scheme = scheme
	s.Thresholds = protocol.Thresholds{Parties: hospitals, Dropouts: protocol.MostDropouts(hospitals, 0)}
	return s
}

// The figures are those of real nodes, each a process, in a proposed study of one to three rounds on an AMD EPYC: a node's processor
// time and traffic divided by the rounds, and its peak resident memory. They include the first sum and the results.
func TestEstimatesAreWithinAFactorOfTwoOfRealSteps(t *testing.T) {
	for _, c := range []struct {
		scheme             string
		hybrid             bool
		keyBits            int
		kernel             string
		hospitals, weights int
		seconds, sent, rss float64
	}{
		{"paillier", false, 2048, "ifma", 4, 100_000, 4.29, 4.6e6, 91e6},
		{"paillier", false, 2048, "ifma", 4, 400_000, 15.4, 18.4e6, 131e6},
		{"paillier", false, 2048, "ifma", 10, 30_000, 2.58, 4.0e6, 103e6},
		{"paillier", false, 3072, "ifma", 4, 30_000, 2.98, 1.4e6, 105e6},
		{"paillier", false, 2048, "portable", 4, 8000, 3.21, 0.46e6, 68e6},
		{"paillier", true, 2048, "ifma", 18, 100_000, 0.80, 10.0e6, 93e6},
		{"paillier", true, 2048, "ifma", 4, 4_000_000, 0.93, 55.5e6, 240e6},
		{"paillier", true, 2048, "ifma", 10, 1_000_000, 0.79, 44.0e6, 141e6},
		{"paillier", true, 3072, "ifma", 4, 30_000, 0.57, 0.76e6, 106e6},
		{"masked", false, 0, "ifma", 4, 4_000_000, 0.52, 28.2e6, 0},
		{"masked", false, 0, "ifma", 10, 1_000_000, 0.27, 9.2e6, 0},
		{"shamir", false, 0, "ifma", 4, 1_000_000, 0.43, 24.1e6, 0},
	} {
		useKernel(t, c.kernel)
		s := programSum(t, c.scheme, c.hospitals, c.weights)
		s.Hybrid, s.KeyBits = c.hybrid, c.keyBits

		ratios := map[string]float64{"time": s.Seconds() / c.seconds, "traffic": float64(s.Sent()) / c.sent}
		if c.rss > 0 {
			ratios["memory"] = float64(s.Memory()) / c.rss
		}
		for what, ratio := range ratios {
			if !(ratio >= 0.5 && ratio <= 2) {
				t.Errorf("%+v: the estimate of the %s is %.2f times that", c, what, ratio)
			}
		}
	}
}

func TestEveryEstimateGrowsWithTheHospitals(t *testing.T) {
	for _, hybrid := range []bool{false, true} {
		few, many := programSum(t, protocol.SchemePaillier, 4, 1e6), programSum(t, protocol.SchemePaillier, 16, 1e6)
		few.Hybrid, many.Hybrid = hybrid, hybrid
		if many.Seconds() <= few.Seconds() || many.Sent() < 4*few.Sent() || many.Memory() <= few.Memory() {
			t.Errorf("hybrid %v: four hospitals need %s, and sixteen %s", hybrid, few.Cost(), many.Cost())
		}
	}
}

func TestHybridIsOfferedOnlyForLongPlainSums(t *testing.T) {
	long := programSum(t, protocol.SchemePaillier, 4, 1e5)
	already, _ := long.AsHybrid()
	for name, c := range map[string]struct {
		sum  Sum
		want bool
	}{
		"long":           {long, true},
		"short":          {programSum(t, protocol.SchemePaillier, 4, 8000), false},
		"hybrid already": {already, false},
		"masked":         {programSum(t, protocol.SchemeMasked, 4, 1e5), false},
	} {
		if _, got := c.sum.AsHybrid(); got != c.want {
			t.Errorf("%s: got %v, want %v", name, got, c.want)
		}
	}
}

func TestThisMachinesKernelHasATime(t *testing.T) {
	if partialSeconds[paillier.Kernel()] == 0 {
		t.Errorf("partialSeconds lacks the kernel %s", paillier.Kernel())
	}
}
