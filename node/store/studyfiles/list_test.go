package studyfiles

import (
	"os"
	"path/filepath"
	"testing"

	"consilium/internal/test/require"
)

func TestAFolderThatCannotBeListedDoesNotCountAsErased(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "study")
	_, err := List(dir, Working)
	require.NoError(t, err)

	require.NoError(t, os.WriteFile(dir, nil, 0o600))
	if _, err := List(dir, Working); err == nil {
		t.Error("a file in place of the folder gives no error")
	}
}
