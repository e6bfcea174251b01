package hugepage

import (
	"fmt"
	"os"
	"runtime"
	"slices"
	"strings"
	"testing"
	"unsafe"

	"consilium/internal/test/long"
	"consilium/internal/test/require"
)

// isMarked reports whether the kernel lists the flag hg for the mapping that contains an address.
func isMarked(t *testing.T, address uintptr) bool {
	mappings, err := os.ReadFile("/proc/self/smaps")
	require.NoError(t, err)

	var from, to uintptr
	for line := range strings.Lines(string(mappings)) {
		if flags, found := strings.CutPrefix(line, "VmFlags:"); found && from <= address && address < to {
			return slices.Contains(strings.Fields(flags), "hg")
		}
		if first, last := uintptr(0), uintptr(0); scans(line, &first, &last) {
			from, to = first, last
		}
	}
	return false
}

func scans(line string, first, last *uintptr) bool {
	_, err := fmt.Sscanf(line, "%x-%x", first, last)
	return err == nil
}

func TestALargeBufferIsMarkedToItsEnd(t *testing.T) {
	if _, err := os.Stat("/sys/kernel/mm/transparent_hugepage"); err != nil {
		long.SkipInapplicable(t, "this kernel has no transparent huge pages")
	}

	buffer := Make[int64](minSize/8 + 3)
	for _, i := range []int{0, len(buffer) - 1} {
		if !isMarked(t, uintptr(unsafe.Pointer(&buffer[i]))) {
			t.Errorf("value %d is on ordinary pages", i)
		}
	}
	runtime.KeepAlive(buffer)

	if empty := Make[byte](0); len(empty) != 0 {
		t.Error(empty)
	}
}
