package archtest

import (
	"path"
	"slices"
	"strings"
	"testing"

	"consilium/internal/test/module"
)

// internalGroups lists the folders of the root's internal/, each with the folders whose shipped code may import it.
var internalGroups = map[string][]string{
	"internal/base": nil, // everybody
	"internal/core": {"cmd", "testnet", "node", "model/plain", "protocol/protocoltest", "internal/core", "internal/app", "internal/test"},
	"internal/app":  {"cmd", "testnet", "internal/app"},
	"internal/test": {"internal/test", "node/nodetest", "node/trainer/trainertest"},
}

// internalGroup returns the group of a package below the root's internal/, and "" for any other package.
func internalGroup(dir string) string {
	if parts := strings.Split(dir, "/"); parts[0] == "internal" && len(parts) > 1 {
		return path.Join(parts[:2]...)
	}
	return ""
}

func TestInternalGroups(t *testing.T) {
	for file, imports := range shippedImports(t, module.Root(t)) {
		dir := path.Dir(file)
		group := internalGroup(dir)
		if _, known := internalGroups[group]; within(dir, "internal") && !known {
			t.Errorf("%s: move its package to internal/base, internal/core, internal/app or internal/test", file)
		}

		for _, imported := range imports {
			target, ours := strings.CutPrefix(imported, "consilium/")
			if !ours {
				continue
			}

			if group == "internal/base" && internalGroup(target) != group {
				t.Errorf("%s imports %s: everything may import internal/base, so it imports only itself", file, imported)
			}
			users := internalGroups[internalGroup(target)]
			if users != nil && !slices.ContainsFunc(users, func(user string) bool { return within(dir, user) }) {
				t.Errorf("%s imports %s, which is only for tests and for %v", file, imported, users)
			}
		}
	}
}
