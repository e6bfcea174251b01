package programcmd

import (
	"errors"
	"fmt"
	"strings"

	"consilium/internal/base/words"
	"consilium/node/trainer"
	"consilium/node/trainer/footprint"
)

// FrozenFlag is --frozen, which says how hospitals get a model's frozen tensors.
type FrozenFlag struct{ IsLocal bool }

// FrozenUsage is the help of --frozen.
const FrozenUsage = "frozen weights are sent with the study, or are local: each hospital's program loads them itself"

func (f *FrozenFlag) Type() string { return "string" }

func (f *FrozenFlag) String() string {
	if f.IsLocal {
		return "local"
	}
	return "sent"
}

func (f *FrozenFlag) Set(value string) error {
	if value != "sent" && value != "local" {
		return errors.New("expected sent or local")
	}
	f.IsLocal = value == "local"
	return nil
}

// largeFrozen is the size in bytes above which --frozen local is recommended.
const largeFrozen = 16e6

// describeLocal says what becomes of the values that are not summed.
func describeLocal(b *trainer.Bundle) string {
	var text strings.Builder
	if own := footprint.Values(b, "own"); own > 0 {
		fmt.Fprintf(&text, "Each hospital trains another %s for itself, and keeps them.\n", words.Count(own, "value"))
	}

	if b.HashedValues > 0 {
		fmt.Fprintf(&text, "The %s frozen values are not packed. Each hospital's program must load the same ones, which the node checks by hash.\n",
			words.Thousands(int(b.HashedValues)))
		if len(b.Blobs) > 0 {
			text.WriteString("The program's binary files are still sent. If one of them holds the frozen weights, leave it out of --file.\n")
		}
	}

	frozen := footprint.Values(b, "fixed")
	if frozen > 0 && b.HashedValues > 0 {
		fmt.Fprintf(&text, "Another %s frozen values (%s) are drawn from the seed, so they travel with the study and its results.\n",
			words.Thousands(frozen), words.Bytes(4*int64(frozen)))
		return text.String()
	}
	if frozen > 0 {
		fmt.Fprintf(&text, "The %s frozen values (%s) are sent to every hospital once, with the study, and are never summed.\n",
			words.Thousands(frozen), words.Bytes(4*int64(frozen)))
	}
	if 4*frozen > largeFrozen {
		text.WriteString("If the hospitals already have these weights, or their licence forbids passing them on, use --frozen local.\n")
	}
	return text.String()
}
