package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"consilium/internal/base/words"
	"consilium/node"
	"consilium/node/record"
	"consilium/node/service"
	"consilium/node/store"
	"consilium/node/tables"
)

type dataRemoveFlags struct {
	home    string
	all     bool
	abandon []string
	as      string
}

type dataRemoveReport struct {
	Snapshots []*listedSnapshot `json:"snapshots"`        // all that the home had, the oldest first
	Erased    []string          `json:"erased,omitempty"` // working folders and logs of programs
}

type listedSnapshot struct {
	Table    string    `json:"table"` // SHA-256, as in the record
	Taken    time.Time `json:"taken"`
	Current  bool      `json:"current"`   // future studies read it
	NeededBy []string  `json:"needed_by"` // studies that have not ended
	Removed  bool      `json:"removed"`

	stored tables.Table
}

// shortHash is the number of digits by which snapshots are listed, and minHash the number that names one.
const shortHash, minHash = 12, 6

func (s *listedSnapshot) name() string { return s.Table[:min(len(s.Table), shortHash)] }

func newDataRemove(a *app) *cobra.Command {
	f := &dataRemoveFlags{}
	cmd := &cobra.Command{
		Use:   "remove [SNAPSHOT...]",
		Short: "List or delete the snapshots of this hospital's table",
		Long: "Deletes the snapshots that are named by the start of their checksums, and notes that in the record.\n" +
			"Without any, it only lists them. It refuses while a study that this hospital has approved or begun\n" +
			"needs one of them. Results, backups and the files that a table names are not touched.\n\n" +
			"With --all it also erases the working folders and logs of the programs of past studies, since a\n" +
			"program may have copied rows there. Save any file that `predict` needs from such a folder first.",
		Example: "  hospital-node data remove --home north\n  hospital-node data remove --home north 3fa9c1d27b40",
		RunE:    a.reports(func(cmd *cobra.Command, args []string) (any, error) { return removeData(cmd.Context(), a, f, args) }),
	}
	flags := cmd.Flags()
	homeFlag(cmd, &f.home)
	flags.BoolVar(&f.all, "all", false, "delete every snapshot, and the working folders of programs")
	flags.StringArrayVar(&f.abandon, "abandon", nil, "an interrupted study that was started by hand, and will never be resumed; repeatable")
	flags.StringVar(&f.as, "as", "", "who deletes them, for the record (default: your account's name)")
	return cmd
}

func removeData(ctx context.Context, a *app, f *dataRemoveFlags, names []string) (*dataRemoveReport, error) {
	if f.all && len(names) > 0 {
		return nil, &usageError{errors.New("name snapshots or give --all, not both")}
	}
	if len(f.abandon) > 0 { // the study must not be running
		lock, err := store.LockHome(f.home)
		if err != nil {
			return nil, err
		}
		defer lock.Unlock()
	}

	studies, err := readStudies(ctx, f)
	if err != nil {
		return nil, err
	}
	all, err := listSnapshots(f.home, studies)
	if err != nil {
		return nil, err
	}
	r := &dataRemoveReport{Snapshots: all}
	chosen := all
	if !f.all {
		if chosen, err = chooseSnapshots(all, names); err != nil {
			return r, &usageError{err}
		}
	}
	if len(chosen) == 0 && !f.all {
		printSnapshots(a, all)
		return r, nil
	}

	for _, s := range chosen {
		if len(s.NeededBy) > 0 {
			return r, &hintedError{
				fmt.Errorf("snapshot %s is needed by %s, so nothing was removed", s.name(), words.And(s.NeededBy)),
				"let the study end or withdraw from it, and repeat this while the node runs; for a study that was started by hand " +
					"and will not be resumed, add --abandon STUDY",
			}
		}
	}

	// The copies go first, so that the same command can be repeated after a crash.
	if r.Erased, err = eraseCopies(a, f, studies, chosen); err != nil {
		return r, err
	}
	if len(all) == 0 {
		printSnapshots(a, all)
	}

	for _, s := range chosen {
		if err := s.stored.Remove(f.home, cmp.Or(f.as, personName())); err != nil {
			return r, fmt.Errorf("remove snapshot %s: %w", s.name(), err)
		}
		s.Removed = true
		a.printf("Snapshot %s is deleted. Backups that were made earlier still contain it.\n", s.name())
		if s.Current {
			a.printf("Studies have no table here until: hospital-node data add FILE --home %s\n", words.Shell(f.home))
		}
	}
	return r, nil
}

func printSnapshots(a *app, all []*listedSnapshot) {
	if len(all) == 0 {
		a.printf("This hospital has no snapshot.\n")
		return
	}

	for _, s := range all {
		line := s.name() + "  " + s.Taken.Format("2006-01-02 15:04 UTC")
		if s.Current {
			line += "  read by future studies"
		}
		if len(s.NeededBy) > 0 {
			line += "  needed by " + words.And(s.NeededBy)
		}
		a.printf("%s\n", line)
	}
	a.printf("Nothing was removed: name snapshots, or give --all.\n")
}

// chooseSnapshots returns the snapshots whose checksums begin with the names.
func chooseSnapshots(all []*listedSnapshot, names []string) (chosen []*listedSnapshot, err error) {
	for _, name := range names {
		if len(name) < minHash {
			return nil, fmt.Errorf("%q: name a snapshot by at least %d digits of its checksum", name, minHash)
		}
		if !slices.ContainsFunc(all, func(s *listedSnapshot) bool { return strings.HasPrefix(s.Table, name) }) {
			return nil, fmt.Errorf("there is no snapshot %q: without arguments, this command lists them", name)
		}
	}

	for _, s := range all {
		if slices.ContainsFunc(names, func(name string) bool { return strings.HasPrefix(s.Table, name) }) {
			chosen = append(chosen, s)
		}
	}
	return chosen, nil
}

func listSnapshots(home string, studies []*recordedStudy) ([]*listedSnapshot, error) {
	stored, current, err := tables.Snapshots(home)
	if err != nil {
		return nil, err
	}

	all := []*listedSnapshot{}
	for _, t := range stored {
		s := &listedSnapshot{Table: t.Hash, Taken: t.Cut.Date, Current: t.Hash == current, NeededBy: []string{}, stored: t}
		for _, study := range studies {
			// A study that has not begun will read the current snapshot.
			if study.open && (study.table == t.Hash || !study.began && s.Current) {
				s.NeededBy = append(s.NeededBy, study.name)
			}
		}
		all = append(all, s)
	}
	return all, nil
}

// recordedStudy is what the record says about this hospital's part in a study.
type recordedStudy struct {
	name, hash, table                string
	proposed, approved, began, ended bool

	open bool // this hospital has approved or begun it, and it has not ended
}

// readStudies returns the studies in the record, and finds out which of them are open. The record does not show that the
// other hospitals' decisions have ended a study, so a running node is asked as well.
func readStudies(ctx context.Context, f *dataRemoveFlags) ([]*recordedStudy, error) {
	settings, err := node.ReadSettings(f.home)
	if err != nil {
		return nil, &usageError{err}
	}
	events, err := record.Read(f.home)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	listed, err := service.NewClient(f.home).List(ctx)
	running := err == nil
	if !running && !errors.Is(err, service.ErrNotRunning) && !as[*node.NotAdmittedError](err) {
		return nil, err
	}

	// A study that was never proposed was started by hand, and only --abandon closes it. A proposed one is closed if the running node
	// does not list it as open.
	isClosed := func(s *recordedStudy) bool {
		switch {
		case s.ended || !s.approved && !s.began:
			return true
		case !s.proposed:
			return slices.Contains(f.abandon, s.name)
		}
		return running && !slices.ContainsFunc(listed, func(l service.Listed) bool { return l.Hash == s.hash && !l.State.Closed() })
	}

	studies := recordedStudies(events, settings.Name)
	for _, s := range studies {
		s.open = !isClosed(s)
	}
	return studies, nil
}

func recordedStudies(events []record.Event, hospital string) (all []*recordedStudy) {
	byHash := map[string]*recordedStudy{}
	for _, e := range events {
		if e.Hash == "" {
			continue
		}
		s := byHash[e.Hash]
		if s == nil {
			s = &recordedStudy{name: e.Study, hash: e.Hash}
			byHash[e.Hash] = s
			all = append(all, s)
		}

		switch own := e.Hospital == hospital; {
		case e.Kind == record.Asked:
			s.proposed = true
			s.approved = s.approved || own // proposing a study approves it
		case e.Kind == record.Answered && own:
			s.approved = e.Answer == "yes"
			s.ended = e.Answer != "yes"
		case e.Kind == record.Began:
			s.began = true
			s.table = e.Table
		case e.Kind == record.Ended:
			s.ended = true
		}
	}
	return all
}
