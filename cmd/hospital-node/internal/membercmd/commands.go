package membercmd

import (
	"github.com/spf13/cobra"

	"consilium/cmd/hospital-node/internal/cli"
)

// Commands returns this package's top-level commands.
func Commands(a *cli.App) []*cobra.Command {
	return []*cobra.Command{
		newInit(a), newID(a), newBackup(a), newRestore(a),
		newFound(a), newJoin(a), newCode(a), newConfirm(a), newInvite(a), newRemove(a), newAddress(a),
		newCluster(a), newKeys(a),
	}
}
