package panics

import (
	"errors"
	"fmt"
	"io"
	"strings"
	"testing"
)

func lookUp(age int) error { return []error{nil}[age] }

func TestCatchNamesThePlaceAndHidesTheValue(t *testing.T) {
	for name, f := range map[string]func() error{
		"panics.lookUp":    func() error { return lookUp(98765) },
		"panics.TestCatch": func() error { panic("a patient of 98765") },
	} {
		var caught *Error
		if err := Catch(f); !errors.As(err, &caught) || !strings.HasPrefix(err.Error(), "internal error in "+name) {
			t.Fatalf("%s: %v", name, err)
		}
		if all := fmt.Sprint(caught.Kind, caught.Stack); strings.Contains(all, "98765") {
			t.Errorf("the value is kept: %s", all)
		}
		if again := Catch(func() error { panic(caught) }); again != error(caught) {
			t.Errorf("raised again, it becomes %v", again)
		}
	}

	if err := Catch(func() error { return io.EOF }); err != io.EOF {
		t.Errorf("an ordinary error becomes %v", err)
	}
}
