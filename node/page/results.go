package page

import (
	"html/template"
	"mime"
	"net/http"
	"os"
	"slices"
	"strings"
	"time"

	"consilium/internal/base/words"
	"consilium/model/analysis"
	"consilium/model/curve"
	"consilium/model/localfit"
	"consilium/model/outofrange"
	"consilium/model/report"
	"consilium/model/validation"
	"consilium/node/driver/attendance"
	"consilium/node/results/resultdir"
	"consilium/node/study"
	"consilium/node/study/catalogue"
)

type resultsView struct {
	ID                           string
	Why                          string // why there are no results, or none on this page
	Verdicts                     []verdictView
	Answers, Training            template.HTML
	Stopped                      bool
	Finished, Hospitals, Contact string
	About                        string // where the study can be read
	OutOfRange, LocalFit         []string
	Validation, Waited           []string
	Files                        []fileView
}

// verdictView is the answer of a network, in short.
type verdictView struct {
	Summary, Omissions, Benefit []string
	HasAUC                      bool
}

type fileView struct {
	Title, Href, What string
	Secret            bool // it is not for readers
}

// folderOf returns the results of the study with a hash, or errNotFound.
func (p *Server) folderOf(hash string) (resultdir.Folder, error) {
	m, err := catalogue.New(p.hospital.Home).Find(hash, catalogue.Folder)
	if err != nil || !strings.HasPrefix(m.Hash, hash) {
		return resultdir.Folder{}, errNotFound
	}
	return m.Results, nil
}

// linkToResults returns the address of some results, or "". A study that was stopped has any only if it had trained for some rounds.
func linkToResults(f resultdir.Folder) string {
	if f.Path == "" || f.Why != "" && f.Round == 0 {
		return ""
	}
	return "/studies/" + f.Study + "/results"
}

// results renders the answers and learning curves of a study, and lists its files.
func (p *Server) results(w http.ResponseWriter, r *http.Request, who visitor) error {
	id := r.PathValue("hash")
	f, err := p.folderOf(id)
	if err != nil {
		return err
	}
	v := resultsView{ID: id, Stopped: f.Why != ""}
	if !f.Ended.IsZero() {
		v.Finished = day(f.Ended)
	}

	if v.OutOfRange, err = outofrange.Read(f.Path); err != nil {
		return err
	}
	if v.LocalFit, err = localfit.Read(f.Path); err != nil {
		return err
	}
	if v.Validation, err = validation.Read(f.Path); err != nil {
		return err
	}

	trainings, err := curve.Read(f.Path)
	if err != nil {
		return err
	}
	if f.Why != "" {
		v.Why = "The study did not finish. " + sentence(f.Why)
	}

	// Of a folder that was copied from another hospital, the page shows only the curves and the files.
	if facts, err := p.service.Read(r.Context(), id, ""); err == nil {
		if facts.Ended != nil { // the folder has only what was known when it was written
			v.Why = sentence(facts.Now)
			for i := range trainings {
				if facts.Ended.Without != "" { // no doubt remains about a later model
					trainings[i].Caution = ""
				}
			}
		}
		v.Waited = facts.Waited.Sentences()
		v.About = "/studies/" + id
		v.Contact = contactOf(facts.Spec, facts.Person, words.Name(facts.AskedBy)).Name
		hospitals := slices.DeleteFunc(hospitalsOf(facts), facts.Spec.Helps)
		v.Hospitals = words.And(words.Names(hospitals))
		// A study that stopped has none. If they are damaged, people read the files.
		if answers, err := p.service.Answers(facts.Spec); err == nil && answers != nil {
			v.Verdicts = verdictsOf(answers, trainings)
			if v.Answers, err = p.answers(facts.Spec, answers, hospitals, f.Ended, trainings != nil); err != nil {
				return err
			}
		}
	}

	v.Files = filesOf(f)
	if v.Why == "" && v.Answers == "" && trainings == nil && len(v.Files) > 0 {
		v.Why = "The results of this study are in the files beside this text."
	}
	if v.Training, err = curve.HTML(trainings); err != nil {
		return err
	}
	return p.write(w, "results", frame{Title: f.Called() + ": results", Tab: "studies", Who: who, Kicker: &place{"All studies",
		"/studies"}}, v)
}

func verdictsOf(answers []analysis.Answer, trainings []curve.Report) (all []verdictView) {
	for _, r := range trainings {
		if r.Question < 1 || r.Question > len(answers) {
			continue
		}
		a := answers[r.Question-1].Protected()
		v := verdictView{report.Summary(a), r.Omissions(), r.Benefit(), a.Glance["auc"] > 0 || r.ComparesAUCs()}
		if v.Summary != nil || v.Benefit != nil {
			all = append(all, v)
		}
	}
	return all
}

// answers renders the answers of a study that asks questions. If the study trains, its learning curve says who was missing.
func (p *Server) answers(s *study.Study, answers []analysis.Answer, hospitals []string, when time.Time, trains bool) (template.HTML, error) {
	missing, err := attendance.Read(p.hospital.Home, s)
	if err != nil {
		return "", err
	}
	if trains {
		missing = nil
	}
	return report.Within(report.Page{Name: s.Called(), Population: s.Population, Hospitals: hospitals, When: when,
		Dictionary: s.Variables(), Answers: answers, Attendance: missing})
}

// filesOf lists the files of the results that can be downloaded.
func filesOf(f resultdir.Folder) (all []fileView) {
	listed, _ := resultdir.ListFiles(f.Path, resultdir.Hospital) // a folder that cannot be read has none
	for _, file := range listed {
		if file.Title != "" {
			href := "/studies/" + f.Study + "/results/" + file.Name
			all = append(all, fileView{Title: file.Title, Href: href, What: file.What, Secret: file.Audience != resultdir.Readers})
		}
	}
	return all
}

// resultFile sends one of the listed files that a study has left. A page among them may have styles, and no script.
func (p *Server) resultFile(w http.ResponseWriter, r *http.Request, _ visitor) error {
	f, err := p.folderOf(r.PathValue("hash"))
	name := r.PathValue("file")
	if _, listed := resultdir.FindFile(name); err != nil || !listed {
		return errNotFound
	}
	file, err := os.OpenInRoot(f.Path, name)
	if err != nil {
		return errNotFound
	}
	defer file.Close()
	w.Header().Set("Content-Security-Policy", "default-src 'none'; style-src 'unsafe-inline'; img-src data:; frame-ancestors 'none'; "+
		"sandbox")
	http.ServeContent(w, r, name, time.Time{}, file) // ServeFile sends index.html elsewhere
	return nil
}

// attachment returns the Content-Disposition that makes a browser save a file under a name.
func attachment(name string) string {
	return mime.FormatMediaType("attachment", map[string]string{"filename": name})
}
