package footprint

import (
	"fmt"

	"consilium/internal/base/words"
	"consilium/protocol"
)

// SlowSeconds is the processor time of a step above which people are told what it costs, and of a cheaper way.
const SlowSeconds = 5

// AsHybrid returns the sum with hybrid encryption. isCheaper reports whether it is plain Paillier now, and that would save time.
func (s Sum) AsHybrid() (hybrid Sum, isCheaper bool) {
	hybrid = s
	hybrid.Hybrid = true
	return hybrid, s.Scheme == protocol.SchemePaillier && hybrid.Seconds() < s.Seconds()
}

// Cost lists the estimates for one hospital under scheme paillier: "9 s of processor time, 3.4 MB sent and 95.0 MB of memory".
func (s Sum) Cost() string {
	return fmt.Sprintf("%s of processor time, %s sent and %s of memory", Duration(s.Seconds()), words.Bytes(s.Sent()), words.Bytes(s.Memory()))
}

// Duration writes an estimated time, which may be a fraction of a second.
func Duration(seconds float64) string {
	if seconds < 2 {
		return fmt.Sprintf("%.1f s", max(seconds, 0.1))
	}
	return words.RoughDuration(seconds)
}
