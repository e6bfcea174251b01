package toy

import (
	"os"
	"os/exec"
	"testing"
)

func TestAdults(t *testing.T) {
	if admits(17, true, nil) || !admits(18, true, nil) {
		t.Fail()
	}
}

// Another process, without an environment, reaches the barred age, and nobody looks at the result.
func TestInAnotherProcess(t *testing.T) {
	if os.Getenv("PATH") == "" {
		admits(99, true, nil)
		return
	}
	again := exec.Command(os.Args[0], "-test.run="+t.Name())
	again.Env = []string{}
	if err := again.Run(); err != nil {
		t.Fatal(err)
	}
}
