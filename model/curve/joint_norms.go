package curve

import (
	"fmt"

	"consilium/internal/base/words"
)

// JointNorms counts the BatchNorm layers of a model, and those in which the hospitals have differed enough for joint statistics.
type JointNorms struct {
	Joint  int `json:"joint"`
	Layers int `json:"layers"`
}

func (n *JointNorms) describe() []string {
	if n == nil {
		return nil
	}

	counted := fmt.Sprintf("%d of %s became joint", n.Joint, words.Count(n.Layers, "BatchNorm layer"))
	if n.Joint == 0 {
		return []string{counted + ", since the hospitals have not differed more than their batches."}
	}
	return []string{counted + ", to keep the training close to the pooled one."}
}
