package durable

import (
	"os"
	"path/filepath"
	"strings"
	"sync"
)

// scratchDirs has the folders of ScratchDir that still exist, each with a separator at its end.
var scratchDirs sync.Map

// ScratchDir is [os.MkdirTemp] for files that nobody reads after this process has ended, such as the homes of a demo. In this process
// [Sync] does not wait for the disk below dir. An existing folder cannot be exempted, so the home of a real node never is.
func ScratchDir(pattern string) (dir string, remove func(), err error) {
	if dir, err = os.MkdirTemp("", pattern); err != nil {
		return "", nil, err
	}

	prefix := filepath.Clean(dir) + string(filepath.Separator)
	scratchDirs.Store(prefix, nil)
	return dir, func() {
		scratchDirs.Delete(prefix)
		os.RemoveAll(dir)
	}, nil
}

func isScratch(f *os.File) bool {
	for prefix := range scratchDirs.Range {
		if strings.HasPrefix(filepath.Clean(f.Name())+string(filepath.Separator), prefix.(string)) {
			return true
		}
	}
	return false
}
