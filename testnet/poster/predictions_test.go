package poster

import (
	"log/slog"
	"testing"

	"consilium/internal/test/long"
	"consilium/internal/test/realdata"
	"consilium/internal/test/require"
)

// Both ways give the answers of plain arithmetic. The garbled circuit needs fewer rounds, and more bytes.
func TestPredictions(t *testing.T) {
	long.SkipIfShort(t)

	patients := 5
	if long.Run() {
		patients = 50
	}
	r, err := Predictions(t.Context(), realdata.Of(t, "diabetes442"), patients, slog.New(slog.DiscardHandler))
	require.NoError(t, err)
	if r.Patients != patients || r.Garbled.Same != patients || r.Shares.Same != patients || r.Garbled.Rounds != 3 ||
		r.Shares.Rounds <= 3 || r.Garbled.BytesSent < r.Shares.BytesSent {
		t.Errorf("%+v", r)
	}
}
