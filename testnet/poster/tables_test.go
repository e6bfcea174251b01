package poster

import (
	"log/slog"
	"strings"
	"testing"
	"time"

	"consilium/internal/test/await"
	"consilium/internal/test/long"
	"consilium/internal/test/realdata"
)

// If steps are so long that no hospital has an update, the run ends. The nodes would otherwise wait for each other for ever.
func TestTablesThatDiverge(t *testing.T) {
	long.SkipIfShort(t)

	ctx, cancel := await.Context(t)
	defer cancel()
	_, err := Tables(ctx, TablesOptions{
		Data:     realdata.Of(t, "diabetes442"),
		Bits:     512,
		Settings: []Setting{{Eta: 0.1, Iterations: 5}},
		Logger:   slog.New(slog.DiscardHandler),
		Tell:     func(Setting, int, time.Duration) {},
	})
	if want := "smaller step length"; err == nil || !strings.Contains(err.Error(), want) {
		t.Fatalf("got %v, want an error with %q", err, want)
	}
}
