package studycmd

import (
	"path/filepath"

	"github.com/spf13/cobra"

	"consilium/cmd/hospital-node/internal/cli"
	"consilium/node"
	"consilium/node/service"
	"consilium/node/study/catalogue"
	"consilium/node/trainer/reads"
)

// DefineFolder adds --folder. No variable of the environment sets it, since it holds for one study.
func (f *Flags) DefineFolder(c *cobra.Command) {
	c.Flags().StringVar(&f.folder, "folder", "", "this hospital's folder of data, which the study's program finds at the path of --reads")
	_ = c.Flags().SetAnnotation("folder", cli.TypedOnlyAnnotation, []string{}) // it exists
}

// Folder returns the absolute path of --folder, or "".
func (f *Flags) Folder() string {
	if absolute, err := filepath.Abs(f.folder); f.folder != "" && err == nil {
		return absolute
	}
	return f.folder
}

// LocateFolder treats --folder as a rehearsal does, for a proposer who has typed the path too.
func (f *Flags) LocateFolder(at string) { f.folder = reads.Locate(f.folder, at) }

// WarnOfWrites points out, before an approval, a --folder in which the program could destroy files.
func (f *Flags) WarnOfWrites(a *cli.App) {
	settings, err := node.ReadSettings(f.Home) // the node reports an error
	if f.folder != "" && err == nil && reads.NewSite(f.Home, settings.Program, nil).CanWrite(f.Folder()) {
		a.Warnf("The node's account can write to %s. %s %s", f.Folder(), reads.LinksRisk, reads.LinksRemedy)
	}
}

// WarnOfReach says what an approval has let the program read, if the person may not expect that: the archives, which may have been listed
// since the study was read, and a folder that is laid out like the author's project. A rehearsal looks into such a one, but a node does
// not, because the proposer's path must select nothing.
func (f *Flags) WarnOfReach(a *cli.App, p catalogue.Provenance) {
	if p.Archives != "" {
		a.Warnf("%s", p.Archives)
	}
	if inner := reads.Locate(f.folder, p.ReadsAt); f.folder != "" && inner != f.Folder() {
		a.Warnf("The program finds the contents of %s at %s/. If you meant %s, approve again with that folder.", f.Folder(), p.ReadsAt, inner)
	}
}

// reportReadiness gives the size of the folder that an approval has named, and warns of what would keep the program from starting.
func reportReadiness(a *cli.App, p catalogue.Provenance) {
	if p.FolderSize != "" {
		a.Progressf("%s", p.FolderSize)
	}
	for _, obstacle := range p.Obstacles {
		a.Warnf("The program cannot start here yet. %s", obstacle)
	}
}

// howToApproveShown is howToApprove, with the flag for a folder if the study needs one.
func howToApproveShown(a *cli.App, shown *service.Shown) string {
	if shown.Provenance.ReadsAt == "" || shown.Mine != "" || shown.State.Closed() {
		return howToApprove(a, &shown.Listed)
	}
	return "If you agree: hospital-node study approve " + shown.Name + " --folder DIR" + service.Flags(shown.Consents) + a.TypedHome() + "\n"
}
