package loop

import (
	"strings"
	"testing"
)

func TestTheAuthorReadsTheRatesByEpoch(t *testing.T) {
	const first = "Read from the script: 8 epochs; batches of 16 over all hospitals; SGD, momentum 0.9, weight decay 0.01.\nLearning rate: "
	for want, rates := range map[string][]float64{
		"0.1 in every epoch.":                  {0.1},
		"0.1 from epoch 1, 0.01 from epoch 4.": {0.1, 0.1, 0.1, 0.01},
		"8 in epoch 1, 7 in epoch 2, 6 in epoch 3, 4 in epoch 5, 1 in epoch 8.": {8, 7, 6, 5, 4, 3, 2, 1},
	} {
		l := Loop{Epochs: 8, Batch: 16, Optimiser: "momentum", Momentum: 0.9, Groups: []Group{{Rates: rates, L2: 0.01}}}
		if got := l.Describe(); got != first+want {
			t.Errorf("got %q, want %q", got, first+want)
		}
	}
}

func TestTheAuthorReadsWhichEpochIsKept(t *testing.T) {
	for want, l := range map[string]Loop{
		"largest joint test dice.":    {Best: "dice"},
		"least joint test hausdorff.": {Best: "least hausdorff"},
		"least joint test loss. The training stops after 5 epochs without a better one.": {Patience: 5},
		"--rate apply).": {Best: "last"},
	} {
		if got := l.Describe(); !strings.HasSuffix(got, want) {
			t.Errorf("got %q, want it to end in %q", got, want)
		}
	}
}

func TestASmallBatchIsDescribedWithItsRealSize(t *testing.T) {
	l := &Loop{Epochs: 2, Batch: 8}
	const want = "\nEach hospital contributes ten examples or more, so a batch has at least 40 in place of 8, and an epoch makes 5.0 passes over " +
		"the examples."
	if got := l.DescribeAmong(4); got != l.Describe()+want {
		t.Errorf("the description is %q, want it to end in %q", got, want)
	}
	if l.Batch = 40; l.DescribeAmong(4) != l.Describe() {
		t.Errorf("a batch that is large enough is described as %q", l.DescribeAmong(4))
	}
}
