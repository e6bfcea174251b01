package cli

import (
	"fmt"
	"io/fs"
	"strings"
	"syscall"
	"testing"
	"time"
)

func TestOnlySlowStepsPrintProgress(t *testing.T) {
	var out strings.Builder
	var now time.Time
	report := (&App{Stderr: &out}).slowSteps(func() time.Time { return now })
	for done := 1000; done <= 5000; done += 1000 {
		now = now.Add(time.Second)
		report("files checked", done, 5000)
	}
	if want := "2,000 of 5,000 files checked\n4,000 of 5,000 files checked\n"; out.String() != want {
		t.Errorf("got %v, want %v", out.String(), want)
	}
}

func TestANetworkShareIsNamed(t *testing.T) {
	for _, err := range []error{
		fmt.Errorf("lock home/lock: %w", syscall.EOPNOTSUPP),
		fmt.Errorf("write home/config.toml: %w", &fs.PathError{Op: "sync", Path: "home", Err: syscall.EINVAL}),
	} {
		if hint := new(App).describe(err).Hint; !strings.Contains(hint, "local disk") {
			t.Errorf("%v: hint %q", err, hint)
		}
	}
}
