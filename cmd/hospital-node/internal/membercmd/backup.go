package membercmd

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"github.com/spf13/cobra"

	"consilium/cmd/hospital-node/internal/cli"
	"consilium/internal/base/durable"
	"consilium/internal/base/words"
	"consilium/node"
	"consilium/node/backup"
	"consilium/node/identity"
	"consilium/node/invitation"
	"consilium/node/migrate"
	"consilium/node/roster"
	"consilium/node/store"
	"consilium/node/store/studyfiles"
	"consilium/node/study/catalogue"
	"consilium/node/tables"
)

type backupFlags struct {
	home, file string
	ageFlags
}

type backupReport struct {
	File  string       `json:"file"`
	Files int          `json:"files"` // of the home
	Bytes int64        `json:"bytes"`
	Of    backup.About `json:"of"`

	Previous string   `json:"previous,omitempty"` // where a file that this home did not write is kept
	Mounts   []string `json:"mounts,omitempty"`   // in the working folders of programs, which are left out

	// These are of a restore.
	invitation.WishesReport
	Approved  []string     `json:"approved,omitempty"` // the hashes of the open studies that the home has approved
	Suspended []suspension `json:"suspended,omitempty"`
}

func newBackup(a *cli.App) *cobra.Command {
	f := &backupFlags{}
	cmd := &cobra.Command{
		Use:   "backup FILE",
		Short: "Back up a home to one encrypted file",
		Long: "Saves everything that a new machine needs: the key, settings, roster, record, results and table\n" +
			"snapshots. The node may be running, and symbolic links are followed. The file is encrypted with age\n" +
			"(age-encryption.org); keep the private key or passphrase elsewhere. This home's previous backup is\n" +
			"replaced once the new one has been verified, and any other age file of that name is kept as\n" +
			"FILE.previous.",
		Example: "  hospital-node backup /mnt/backup/dresden.age --home dresden --recipient age1…\n" +
			"  hospital-node backup /mnt/backup/dresden.age --home dresden --passphrase-file phrase.txt",
		Args:        cli.OneArg("the file to write"),
		Annotations: map[string]string{cli.KeepsRoot: "yes"},
		RunE: a.Reports(func(_ *cobra.Command, args []string) (any, error) {
			f.file = args[0]
			return runBackup(a, f)
		}),
	}
	cli.HomeFlag(cmd, &f.home)
	f.defineEncryption(cmd)
	return cmd
}

func runBackup(a *cli.App, f *backupFlags) (*backupReport, error) {
	settings, id, err := ReadHome(f.home)
	if err != nil {
		return nil, err
	}
	if err := f.checkDestination(); err != nil {
		return nil, cli.BadInput(err)
	}
	keepers, err := f.parseRecipients()
	if err != nil {
		return nil, cli.BadInput(err)
	}

	about := backup.About{
		Hospital: settings.Name,
		Key:      identity.Fingerprint(id.Public()),
		Program:  node.Version,
		Time:     time.Now().UTC().Truncate(time.Second),
	}
	if members, err := roster.Read(filepath.Join(f.home, node.RosterFile)); err == nil {
		about.Federation = members.Federation
	}

	saved, err := backup.Save(f.file, f.home, about, keepers...)
	if err != nil {
		return nil, explainFullDisk(filepath.Dir(f.file), err)
	}

	a.Printf("%s: %s of %s, %s. Store its key or passphrase separately.\n", f.file, words.Count(saved.Files, "file"), settings.Name,
		words.Bytes(saved.Bytes))
	if saved.Previous != "" {
		a.Printf("The existing file is not a known backup of this home. It is kept as %s.\n", saved.Previous)
	}
	if saved.Unrecorded != nil {
		a.Progressf("The home could not note this backup, so the next one will not replace it: %v", saved.Unrecorded)
	}

	mounts := studyfiles.WorkingMounts(f.home)
	for _, point := range mounts {
		a.Printf("%s is a mount point in a program's working folder, so its content is not in the backup.\n", point)
	}
	return &backupReport{File: f.file, Files: saved.Files, Bytes: saved.Bytes, Of: about, Previous: saved.Previous, Mounts: mounts}, nil
}

// checkDestination refuses a destination inside the home, and an existing file that is not encrypted by age.
func (f *backupFlags) checkDestination() error {
	home, err := durable.Resolve(f.home)
	if err != nil {
		return err
	}
	target, err := durable.Target(f.file)
	if err != nil {
		return err
	}
	folder, err := durable.Resolve(filepath.Dir(target))
	if err != nil {
		return err
	}
	if inside, err := filepath.Rel(home, folder); err == nil && filepath.IsLocal(inside) {
		return fmt.Errorf("%s is in the home itself, and would be lost with it: name a file on another disk", f.file)
	}

	if info, err := os.Stat(f.file); errors.Is(err, fs.ErrNotExist) || err == nil && info.Mode().IsRegular() && backup.IsBackup(f.file) {
		return nil
	}
	return fmt.Errorf("%s exists and is not a backup: name another file", f.file)
}

func newRestore(a *cli.App) *cobra.Command {
	f := &backupFlags{}
	cmd := &cobra.Command{
		Use:   "restore FILE",
		Short: "Restore a home from a backup",
		Long: "Restores into an empty or missing directory. After `run`, the node fetches newer results from the\n" +
			"other hospitals. Never run the old home beside it, because two nodes with one key sign contradictory\n" +
			"messages. Invitations and removals that nobody has signed are dropped, and listed with the commands\n" +
			"that repeat them. Open studies that the home has approved are listed with the commands that withdraw.\n" +
			"Nobody has access to the page or over ssh, until you admit them again by the commands that are listed.",
		Example:     "  hospital-node restore /mnt/backup/dresden.age --home dresden --identity key.txt",
		Args:        cli.OneArg("the backup"),
		Annotations: map[string]string{cli.KeepsRoot: "yes"},
		RunE: a.Reports(func(_ *cobra.Command, args []string) (any, error) {
			f.file = args[0]
			return runRestore(a, f)
		}),
	}
	cli.HomeFlag(cmd, &f.home)
	f.defineDecryption(cmd)
	return cmd
}

func runRestore(a *cli.App, f *backupFlags) (*backupReport, error) {
	openers, err := f.parseIdentities()
	if err != nil {
		return nil, cli.BadInput(err)
	}
	from, err := os.Open(f.file)
	if err != nil {
		return nil, cli.BadInput(err)
	}
	defer from.Close()
	r := &backupReport{File: f.file}
	if info, err := from.Stat(); err == nil {
		r.Bytes = info.Size()
	}

	// Root has opened the backup and read its keys. The files are written as the account, which could redirect root's writes by links.
	owner, err := cli.ServiceAccount(f.home)
	if err != nil {
		return nil, cli.BadInput(err)
	}
	// false gives up root's rights for good, since nothing else needs them.
	a.SwitchTo(owner, false)

	r.Of, r.Files, err = backup.Restore(from, f.home, openers...)
	if errors.Is(err, backup.ErrNotEmpty) {
		return nil, cli.BadInput(fmt.Errorf("%w. A home is never restored over another one, or over the files of an interrupted "+
			"restore: move the existing one aside, or name another folder", err))
	}
	if full := explainFullDisk(f.home, err); full != err {
		return nil, full
	}
	if err != nil {
		return nil, cli.BadInput(fmt.Errorf("%s: %w", f.file, err))
	}

	// A node that has waited for this home may have taken the lock, and then migrates it.
	if err := migrate.Home(f.home, a.Logger()); err != nil && !errors.Is(err, store.ErrInUse) {
		return nil, err
	}

	a.Printf("%s is back, as of %s: %s.\n", r.Of.Hospital, r.Of.Time.Local().Format("2 January 2006, 15:04"), words.Count(r.Files, "file"))
	if current, found := tables.Latest(f.home); found {
		a.Printf("Its table is %s. Patients who have opted out since then are in it again.\n", tables.Describe(current))
	}
	a.Printf("Before you start the node, repeat any later imports (`data add`), changes of rules (policy.toml) and deletions\n" +
		"(`data remove`). Once it runs, repeat any later `study delete`.\n")
	r.Suspended = printSuspended(a, f.home)
	if r.WishesReport, err = invitation.ReadWishesReport(f.home); err != nil {
		return nil, err
	}
	r.Approved = printApprovals(a, f.home)
	printWishes(a, f.home, r.WishesReport)
	if !r.Dropped.IsEmpty() && !cli.Exists(filepath.Join(f.home, node.RosterFile)) {
		a.Printf("This backup is older than the founding. If that has been completed, invite nobody: copy a member's %s into\n"+
			"the home instead.\n", node.RosterFile)
	}
	a.Printf("Make sure that no node is running on the old home. Then: %s\n", installed.startCommand(f.home))
	if settings, err := node.ReadSettings(f.home); err == nil && settings.Data != "" && !cli.Exists(settings.Data) {
		a.Printf("Its table %s is not on this machine. Studies use the copies in the home until `data add` brings a newer one.\n",
			settings.Data)
	}
	return r, nil
}

// printApprovals lists the studies that the node will take part in without asking, and returns their hashes.
func printApprovals(a *cli.App, dir string) (hashes []string) {
	studies, err := catalogue.OpenApprovals(dir)
	if err != nil { // the home is restored all the same
		a.Printf("Its approvals of open studies cannot be listed: %v\n", err)
	}

	if len(studies) > 0 {
		a.Printf("It has approved these open studies, and will take part in them. A later withdrawal is lost unless a member has\n" +
			"heard of it, so repeat it before you start the node:\n")
	}
	for _, e := range studies {
		a.Printf("  %s: hospital-node study stop %.12s --home %s\n", e.Name, e.Hash, words.Shell(dir))
		hashes = append(hashes, e.Hash)
	}

	if cli.Exists(filepath.Join(dir, node.RosterFile)) {
		a.Printf("The members will send back any approval given after the backup. If you have taken one back, first stop that study\n" +
			"by its hash, which `study list --json` prints at any member.\n")
	}
	return hashes
}

// printWishes names each invitation and removal that the backup had.
func printWishes(a *cli.App, dir string, r invitation.WishesReport) {
	if !r.Dropped.IsEmpty() {
		a.Printf("These changes of members are dropped, since they may have been taken back or completed after the backup. Let the node\n" +
			"catch up, look at `status`, and repeat those that you still want:\n")
	}
	for _, name := range r.Dropped.Invitations {
		a.Printf("  the invitation of %s: hospital-node invite %[1]s --home %s\n", name, words.Shell(dir))
	}
	for _, name := range r.Dropped.Removals {
		a.Printf("  the removal of %s: hospital-node remove %[1]s --home %s\n", name, words.Shell(dir))
	}

	for _, name := range r.Signed.Invitations {
		a.Printf("The admission of %s has been signed, so it stays proposed unless the members have changed since.\n", name)
	}
	for _, name := range r.Signed.Removals {
		a.Printf("The removal of %s has been signed, so it stays proposed unless the members have changed since.\n", name)
	}
}

// explainFullDisk adds what to do to the error of a full disk. It returns other errors unchanged.
func explainFullDisk(folder string, err error) error {
	if why := node.NoRoom(folder, err); why != "" {
		return fmt.Errorf("%s, and type the command again", why)
	}
	return err
}
