// Package mounting lets tests mount file systems, in a mount namespace of their own and without privileges.
package mounting

import (
	"os"
	"os/exec"
	"testing"

	"consilium/internal/test/long"
	"consilium/internal/test/require"
)

const insideVariable = "CONSILIUM_TEST_NAMESPACE"

// Isolate runs the calling top-level test again in a new namespace, and reports whether this is that run. The first run must return at
// once. The test is skipped on a system without user namespaces.
func Isolate(t *testing.T) (inside bool) {
	t.Helper()
	long.SkipIfShort(t)
	if os.Getenv(insideVariable) != "" {
		return true
	}
	if err := exec.Command("unshare", "-rm", "true").Run(); err != nil {
		t.Skipf("needs `unshare -rm`: %v", err)
	}

	again := exec.Command("unshare", "-rm", os.Args[0], "-test.run=^"+t.Name()+"$")
	again.Env = append(os.Environ(), insideVariable+"=1")
	if output, err := again.CombinedOutput(); err != nil {
		t.Errorf("%v\n%s", err, output)
	}
	return false
}

// Mount runs mount(8) with the given arguments and a mount point, which becomes a folder if it is missing. The test's end undoes it.
func Mount(t *testing.T, point string, arguments ...string) {
	t.Helper()
	if _, err := os.Stat(point); err != nil {
		require.NoError(t, os.MkdirAll(point, 0o700))
	}

	if output, err := exec.Command("mount", append(arguments, point)...).CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, output)
	}
	t.Cleanup(func() { require.NoError(t, exec.Command("umount", "-l", point).Run()) })
}
