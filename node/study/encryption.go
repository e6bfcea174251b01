package study

import (
	"fmt"

	"consilium/internal/base/words"
	"consilium/node/trainer/footprint"
	"consilium/paillier"
	"consilium/protocol"
)

// This file has what follows from the size of a study's updates under scheme paillier: its cost, and whether it can run at all.

// longestSum returns the study's longest sum, under a Paillier key of so many bits.
func (s *Study) longestSum(t protocol.Thresholds, keyBits int) (sum footprint.Sum, err error) {
	if s.Kind() == Program {
		plan, err := s.ExternalPlan(t)
		if err != nil {
			return sum, err
		}
		sum = footprint.TrainingSum(plan)
	} else if sum.Length, sum.Limit, err = kinds[s.Kind()].size(s, t); err != nil {
		return sum, err
	}

	sum.Scheme = s.Scheme
	sum.Hybrid = s.Hybrid
	sum.KeyBits = keyBits
	sum.Thresholds = t
	return sum, nil
}

// checkEncryptedSize refuses a program whose encrypted update is too large to be sent, which the training would find out only after
// its first rounds. A study that was accepted earlier must still open.
func (s *Study) checkEncryptedSize(t protocol.Thresholds) error {
	if s.Kind() != Program || s.Scheme != protocol.SchemePaillier || s.file.stored {
		return nil
	}

	// The roster's key is not known here. The shortest one packs values least densely, and longer ones gain only a few percent.
	sum, err := s.longestSum(t, paillier.MinBits)
	if err != nil || sum.DealSize() <= protocol.MaxPart {
		return err
	}

	remedy := "freeze a part of the model"
	if hybrid, _ := sum.AsHybrid(); hybrid.DealSize() <= protocol.MaxPart {
		remedy = "write hybrid = true, or " + remedy
	}
	return fmt.Errorf("the program's update of %s values takes %s when it is encrypted, and a hospital can post at most %s: %s",
		words.Thousands(int(sum.Length)), words.Bytes(int64(sum.DealSize())), words.Bytes(protocol.MaxPart), remedy)
}

// briefEncryption adds what a step costs under scheme paillier, if the study trains a program or is slow. A slow study that hybrid
// encryption would help gets the estimate for that, too.
func (s *Study) briefEncryption(m Members, b *Brief) {
	if s.Scheme != protocol.SchemePaillier {
		return
	}
	sum, err := s.longestSum(m.Thresholds, m.KeyBits)
	if err != nil { // then the study cannot run, and says why
		return
	}

	var lines []string
	isSlow := sum.Seconds() > footprint.SlowSeconds
	if isSlow || s.Kind() == Program {
		lines = append(lines, fmt.Sprintf("A step costs about %s.", sum.Cost()))
	}
	if hybrid, isCheaper := sum.AsHybrid(); isSlow && isCheaper {
		lines = append(lines, "The proposer can write hybrid = true into the study, which adds a second kind of encryption.",
			fmt.Sprintf("A step would then cost about %s.", hybrid.Cost()))
	}
	if s.Hybrid && !sum.IsHybrid() {
		lines = append(lines, fmt.Sprintf("hybrid = true applies to steps of %s numbers or more. This study's steps have about %s.",
			words.Thousands(protocol.MinHybridLength), words.Thousands(int(sum.Length))))
	}

	if lines != nil {
		b.Exact = append(b.Exact, Fact{"Encryption", lines})
	}
}
