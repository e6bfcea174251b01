package standing

import (
	"context"
	"testing"
)

// TestCommandsWaitForTheTestnet checks commands that people type early. Hospitals run, and their study waits, some time before a
// testnet answers commands. Earlier commands are carried out then, and not refused.
func TestCommandsWaitForTheTestnet(t *testing.T) {
	f := &Federation{Dir: t.TempDir(), members: []*Resident{{Name: "west"}}}
	if err := f.Listen(); err != nil {
		t.Fatal(err)
	}
	type answer struct {
		all []Status
		err error
	}
	asked := make(chan answer, 1)
	go func() {
		all, err := Send(t.Context(), f.Dir, "", "", "")
		asked <- answer{all, err}
	}()
	ctx, down := context.WithCancel(t.Context())
	served := make(chan error, 1)
	go func() { served <- f.Serve(ctx) }()
	if a := <-asked; a.err != nil || len(a.all) != 1 {
		t.Errorf("the testnet answers %v, %v", a.all, a.err)
	}
	down()
	if err := <-served; err != nil {
		t.Error(err)
	}
}
