package node

import (
	"testing"

	pubsub "github.com/libp2p/go-libp2p-pubsub"
)

func TestAFullValidationQueueCountsAsDropped(t *testing.T) {
	tracer := pubsubTracer{&Counters{}}
	for _, reason := range []string{pubsub.RejectValidationQueueFull, pubsub.RejectValidationThrottled, pubsub.RejectValidationFailed} {
		tracer.RejectMessage(nil, reason)
	}
	tracer.RejectMessage(nil, pubsub.RejectValidationIgnored) // which counts as neither

	if got := tracer.Read(); got.Dropped != 2 || got.Rejected != 1 {
		t.Errorf("%d messages count as dropped and %d as rejected, want 2 and 1", got.Dropped, got.Rejected)
	}
}
