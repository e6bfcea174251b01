package service

import (
	"cmp"
	"errors"
	"fmt"
	"path/filepath"

	"consilium/internal/base/words"
	"consilium/node"
	"consilium/node/job"
	"consilium/node/record"
	"consilium/node/store/studyfiles"
	"consilium/node/study"
	"consilium/node/study/catalogue"
	"consilium/node/study/proposal"
	"consilium/node/trainer/reads"
)

// folderChoice is a hospital's choice of the folder that a study's program reads. Nothing in a proposal can make that choice.
type folderChoice struct {
	job.Place
	spec *study.Study
}

func (c folderChoice) runsProgram() bool {
	return c.spec.Kind() == study.Program && !c.spec.Helps(c.Roster.Name(c.Self))
}

func (c folderChoice) isNeeded() bool { return c.runsProgram() && c.spec.ExternalReads().IsFolder() }

func (c folderChoice) site() (reads.Site, error) {
	settings, err := node.ReadSettings(c.Home)
	return reads.NewSite(c.Home, settings.Program, settings.Archives), err
}

func (c folderChoice) dir() string { return node.StudyDir(c.Home, c.spec.Hash()) }

// check refuses an approval with this folder, where "" stands for none. For a folder in an archive, which is too large to be
// walked twice, it returns what it has found.
func (c folderChoice) check(folder string) (*reads.Survey, error) {
	switch {
	case !c.isNeeded() && folder != "":
		return nil, fmt.Errorf("%s reads no folder at this hospital: leave out --folder", c.spec.Name)
	case !c.isNeeded():
		return nil, nil
	case folder == "":
		return nil, fmt.Errorf("the program of %s reads a folder, which it finds at %s/: name this hospital's with --folder DIR",
			c.spec.Name, c.spec.ExternalReads().Path)
	}

	site, err := c.site()
	if err != nil {
		return nil, err
	}
	if site.InPlace(folder) {
		return site.Survey(folder)
	}
	if err := site.Check(folder); !errors.Is(err, reads.ErrSilentSandbox) { // the preflight warns of that
		return nil, err
	}
	return nil, nil
}

// checkReply is check for a study that may have been approved already. Its folder can then be corrected until it starts, and later only
// if the earlier one is lost, as after a restore.
func (c folderChoice) checkReply(reply Reply, isDecided bool, state proposal.State) (*reads.Survey, error) {
	if !reply.Approve || isDecided && reply.Folder == "" {
		return nil, nil
	}
	walked, err := c.check(reply.Folder)
	if err != nil || !isDecided || state != proposal.Running {
		return walked, err
	}

	earlier, _ := reads.Granted(c.dir()) // one that cannot be read is lost
	if named, _ := filepath.EvalSymlinks(reply.Folder); named == earlier {
		return walked, nil
	}
	if _, err := c.check(earlier); err == nil {
		return nil, fmt.Errorf("%s is running on %s: to use another folder, stop the study and have it proposed again", c.spec.Name, earlier)
	}
	return walked, nil
}

// checkRepeat compares the folder of a repeated proposal with the one that its stored study reads. A proposer who has corrected the
// folder must not believe that the correction holds, so it refuses while something can be done, and otherwise returns a warning.
func (c folderChoice) checkRepeat(folder string, state proposal.State) (warnings []string, err error) {
	if folder == "" || !c.isNeeded() {
		return nil, nil
	}
	granted, _ := reads.Granted(c.dir()) // one that cannot be read is lost
	if resolved, err := filepath.EvalSymlinks(folder); err == nil {
		folder = resolved
	}

	approve := fmt.Sprintf("`hospital-node study approve %s --folder %s`", c.spec.Name, words.Shell(folder))
	conflict := fmt.Sprintf("%s is already proposed, and reads %s instead of %s", c.spec.Name, granted, folder)
	switch {
	case folder == granted:
		return nil, nil
	case state.Closed():
		return []string{fmt.Sprintf("That study has read %s, and --folder %s has no effect.", cmp.Or(granted, "its own folder"), folder)}, nil
	case !reads.IsDir(granted):
		return []string{fmt.Sprintf("That study cannot find %s, and --folder has no effect here. Use %s.", cmp.Or(granted, "a folder"),
			approve)}, nil
	case state == proposal.Running:
		return nil, fmt.Errorf("%s. It has started: end it with `hospital-node study stop %s`, and propose it again", conflict, c.spec.Name)
	}
	return nil, fmt.Errorf("%s. To change its folder before it starts, use %s", conflict, approve)
}

// checkSeen refuses an approval that would open archives which were not listed when the study was last shown. Its error shows them.
func (c folderChoice) checkSeen() error {
	site, err := c.site()
	if err != nil || !c.runsProgram() || !site.OpensUnseen(c.dir()) {
		return nil // grant reports the error
	}
	if err := site.NoteShown(c.dir()); err != nil {
		return explainNoRoom(c.Home, err)
	}
	return fmt.Errorf("nothing was approved, because the list of archives has grown since %s was last shown here. %s If you agree, "+
		"approve it again", c.spec.Name, site.DescribeArchives())
}

// launchRule names, in the record, the rule that reads.Site.CheckApproval enforces.
const launchRule = "hold the program until it is approved again"

// recordConsents writes to the record what a repeated approval is about to allow, and who gave it. The lines are no answers, because
// readers of the record take an answer after a study's end to reopen it.
func (s *Service) recordConsents(p *proposal.Study, reply Reply) error {
	c := folderChoice{s.place(), p.Spec}
	if !c.runsProgram() {
		return nil
	}
	site, err := c.site()
	if err != nil {
		return err
	}

	for _, consent := range site.NewConsents(c.dir()) {
		if err := s.record.Append(record.Event{
			Kind:   record.Lifted,
			Study:  p.Name,
			Hash:   p.ID.String(),
			Person: reply.Person,
			What:   launchRule,
			Reason: consent,
			Note:   reply.Note,
		}); err != nil {
			return explainNoRoom(c.Home, err)
		}
	}
	return nil
}

// grant stores what an approval lets the program read: the hospital's archives, and a folder that check has accepted, or "".
func (c folderChoice) grant(folder string) error {
	if !c.runsProgram() {
		return nil
	}
	site, err := c.site()
	if err != nil {
		return err
	}
	return site.Approve(c.dir(), folder)
}

// describe adds what approvers read about the archives and the folder.
func (c folderChoice) describe(p *catalogue.Provenance) {
	if !c.runsProgram() {
		return
	}
	site, _ := c.site() // the study cannot run without settings, and says so
	p.Archives = site.DescribeArchives()
	if dir := c.dir(); !studyfiles.IsDeleted(dir) {
		p.OnShown = func() error { return site.NoteShown(dir) }
	}
	if !c.isNeeded() {
		return
	}

	granted, _ := reads.Granted(c.dir()) // the study reports that when it starts
	p.ReadsAt = c.spec.ExternalReads().Path
	p.Folder = []string{
		fmt.Sprintf("The program reads everything in %s.", cmp.Or(words.Printable(granted), "the folder that you name when you approve")),
		"No dictionary or disclosure rule applies to a folder. Remove patients who objected.",
		fmt.Sprintf("The program finds the folder's contents at %s/. Leave them unchanged until the study has ended.", p.ReadsAt),
	}
	if !site.HasSandbox() {
		p.Folder = append(p.Folder, reads.LinksRisk, reads.LinksRemedy)
	}
}
