package workdir

import (
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// TempPrefix begins the name of a temporary folder that holds clones. Such a folder is never part of a program, even if the program
// is started from the system's temporary folder.
const TempPrefix = "consilium-programs-"

// SavedFolder is the name under which results keep the files that one hospital's program has written.
const SavedFolder = "program-files"

var (
	codeExtensions = strings.Fields(".py .pyc .pyx .so .r .rprofile .renviron .jl .sh .go .c .cc .cpp .cu .h .rs .js .lua .m .jar .sql .stan")

	configExtensions = strings.Fields(".toml .yaml .yml .json .ini .cfg .conf .gin .env")
)

func hasExtension(name string, extensions []string) bool {
	return slices.Contains(extensions, strings.ToLower(filepath.Ext(name)))
}

// isDerived reports whether a folder belongs neither in a clone nor among the results.
func isDerived(name string) bool {
	return name == "__pycache__" || strings.HasPrefix(strings.TrimPrefix(name, "."), TempPrefix)
}

func isExecutable(info fs.FileInfo) bool { return info.Mode()&0o111 != 0 }

// isEnvironment reports whether a folder holds installed packages or the history of a repository.
func isEnvironment(folder string) bool {
	switch filepath.Base(folder) {
	case ".git", ".hg", "node_modules", "site-packages", "renv":
		return true
	}
	return contains(folder, "pyvenv.cfg") || contains(folder, "conda-meta")
}

func contains(folder, name string) bool {
	_, err := os.Lstat(filepath.Join(folder, name))
	return err == nil
}

func isUnchanged(before, after fs.FileInfo) bool {
	return before.Size() == after.Size() && before.ModTime().Equal(after.ModTime())
}
