package paillier

import (
	"os"
	"os/exec"
	"testing"

	"consilium/internal/test/long"
	"consilium/paillier/internal/kernel"
)

// The environment chooses the kernel. So the tests for each other kernel of this machine run in a separate process: those that
// use a kernel, and in a long run all of them.
func TestOnEveryKernel(t *testing.T) {
	if os.Getenv("CONSILIUM_KERNEL") != "" {
		long.SkipInapplicable(t, "this is one of those processes")
	}
	tests := "^Test(Batches|FixedBase|Combinations|SecretFactors|GoldenBytes|BaseTable|EverySubset)"
	if long.Run() {
		tests = "^Test"
	}
	for _, name := range kernel.Kernels()[1:] {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			suite := exec.Command(os.Args[0], "-test.run="+tests)
			suite.Env = append(os.Environ(), "CONSILIUM_KERNEL="+name)
			if out, err := suite.CombinedOutput(); err != nil {
				t.Errorf("%v\n%s", err, out)
			}
		})
	}
}

// A key uses the first kernel that the environment allows.
func TestKernelIsChosen(t *testing.T) {
	if got, want := testPrivateKey(t).Public().Kernel(), Kernel(); got != want {
		t.Errorf("kernel %s computes, not %s", got, want)
	}
	t.Setenv("CONSILIUM_NOASM", "1")
	if got := testPrivateKey(t).Public().Kernel(); got != kernel.Portable {
		t.Errorf("with CONSILIUM_NOASM=1 kernel %s computes", got)
	}
}
