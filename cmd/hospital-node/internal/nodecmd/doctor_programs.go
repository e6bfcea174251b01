package nodecmd

import (
	"errors"
	"fmt"
	"os/exec"

	"consilium/internal/base/words"
	"consilium/node"
	"consilium/node/roster"
	"consilium/node/study/noticelog"
	"consilium/node/study/proposal"
	"consilium/node/trainer"
	"consilium/node/trainer/reads"
	"consilium/protocol"
)

// examinePrograms reports what would keep a training program from starting, in general and on the folders of the open studies.
func (r *doctorReport) examinePrograms(home string, settings node.Settings, members *roster.Roster, self protocol.Party) {
	if settings.Program == "" {
		return
	}
	r.addObstacles(trainer.CheckReadiness(settings.Program, nil))

	book, err := noticelog.Read(home, members.Settled())
	if err != nil { // the node reports damaged notices
		return
	}
	site := reads.NewSite(home, settings.Program, settings.Archives)
	for _, study := range book.Studies() {
		folder, _ := reads.Granted(node.StudyDir(home, study.Hash)) // the study reports that when it starts
		switch {
		case folder == "" || noticelog.IsOver(study, self):
		case site.InPlace(folder): // an archive may take hours to walk
			r.Notes = append(r.Notes, fmt.Sprintf("Study %s reads %s in place.", study.Name, words.Printable(folder)))
			if _, err := site.Provide(folder); err != nil {
				r.addObstacles([]error{err})
			}
		default:
			r.examineFolder(study, site, folder, settings.Program)
		}
	}
}

func (r *doctorReport) examineFolder(study *proposal.Study, site reads.Site, folder, program string) {
	found, err := site.Survey(folder)
	if err != nil {
		r.addObstacles([]error{err})
		return
	}

	r.Notes = append(r.Notes, fmt.Sprintf("The folder of study %s: %s", study.Name, found))
	if study.State() == proposal.Running { // its copy takes up the room, and the node reports if that has not fitted
		program = ""
	}
	r.addObstacles(trainer.CheckReadiness(program, found))
}

// addObstacles adds notes, which leave the exit code alone: a hospital may never train, and a study that is held up is a problem anyway.
func (r *doctorReport) addObstacles(obstacles []error) {
	for _, obstacle := range obstacles {
		condition := "A program would not start"
		if errors.Is(obstacle, exec.ErrNotFound) { // a service manager may give the node another PATH
			condition += " with the PATH of this command"
		}
		r.Notes = words.Add(r.Notes, fmt.Sprintf("%s: %v.", condition, obstacle))
	}
}
