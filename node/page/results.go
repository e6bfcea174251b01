package page

import (
	"html/template"
	"mime"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"consilium/internal/base/curve"
	"consilium/internal/base/words"
	"consilium/model/report"
	"consilium/node/internal/attendance"
	"consilium/node/internal/modelfile"
	"consilium/node/service"
	"consilium/node/study"
	"consilium/node/trainer"
)

type resultsView struct {
	ID                           string
	Why                          string // why there are no results, or none on this page
	Answers, Training            template.HTML
	Stopped                      bool
	Finished, Hospitals, Contact string
	About                        string // where the study can be read
	Files                        []fileView
}

type fileView struct {
	Title, Href, What string
	Secret            bool // it has the small counts that other files suppress
}

// found is a folder of results with its description. It may belong to a study of an earlier roster.
type found struct {
	service.About
	folder string
}

// found returns the folder of results of the study with a hash, or errNotFound.
func (p *Server) found(id string) (found, error) {
	folder := filepath.Join(p.hospital.Home, "results")
	entries, _ := os.ReadDir(folder) // none before the first study
	for _, e := range entries {
		dir := filepath.Join(folder, e.Name())
		if about, ok := aboutOf(dir); ok && about.Study == id {
			return found{about, dir}, nil
		}
	}
	return found{}, errNotFound
}

// results renders the answers and learning curves of a study, and lists its files.
func (p *Server) results(w http.ResponseWriter, r *http.Request, who visitor) error {
	id := r.PathValue("hash")
	f, err := p.found(id)
	if err != nil {
		return err
	}
	v := resultsView{ID: id, Stopped: f.Why != ""}
	if !f.Ended.IsZero() {
		v.Finished = day(f.Ended)
	}

	trainings, err := curve.Read(f.folder)
	if err == nil {
		v.Training, err = curve.HTML(trainings)
	}
	if err != nil {
		return err
	}

	// The service knows only the studies of the present roster. Of any other, the page shows the curves and the files.
	if facts, err := p.service.Read(r.Context(), id, ""); err == nil {
		v.About, v.Contact = "/studies/"+id, contactOf(facts.Spec, facts.Person, words.Name(facts.AskedBy)).Name
		hospitals := hospitalsOf(facts)
		v.Hospitals = words.And(words.Names(hospitals))
		if v.Answers, err = p.answers(facts.Spec, f.folder, hospitals, f.Ended, trainings != nil); err != nil {
			return err
		}
	}

	v.Files = f.files()
	switch {
	case f.Why != "" && trainings != nil:
		v.Why = "The study did not finish. " + sentence(f.Why)
	case f.Why != "":
		v.Why = "The study stopped without results: " + sentence(f.Why)
	case v.Answers == "" && trainings == nil && len(v.Files) > 0:
		v.Why = "The results of this study are in the files beside this text."
	}
	return p.write(w, "results", frame{Title: f.Called() + ": results", Tab: "studies", Who: who, Kicker: &place{"All studies",
		"/studies"}}, v)
}

// answers renders the answers of a study that asks questions, recomputed from its final state. Other kinds have files. If the study
// trains, its learning curve says who was missing.
func (p *Server) answers(s *study.Study, folder string, hospitals []string, when time.Time, trains bool) (template.HTML, error) {
	answers, err := p.service.Answers(s, folder)
	if err != nil || answers == nil {
		return "", nil //nolint:nilerr // of a study that stopped, or of an earlier version: people read the files
	}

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

// trainingFiles describes the files that a training leaves, in the order in which they are listed. Href is the file's name.
var trainingFiles = []fileView{
	{Href: modelfile.Chosen, Title: "Model", What: "The result, as safetensors"},
	{Href: modelfile.Last, Title: "Last model", What: "Of the last round, which was not the best"},
	{Href: trainer.OwnFile, Title: "Your own layers", What: "They never left your hospital"},
	{Href: modelfile.LastOwn, Title: "Your own layers, last", What: "They belong to the last model"},
	{Href: curve.JointFile, Title: "Learning curve", What: "CSV, all hospitals"},
	{Href: curve.OwnFile, Title: "Your learning curve", What: "CSV, your test examples only"},
	{Href: curve.PageFile, Title: "Training as one page", What: "With your hospital's own figures"},
	{Href: curve.ReportFile, Title: "Training, for programs", What: "JSON, with your hospital's own figures"},
	{Href: modelfile.ProgramFile, Title: "Program", What: "As all hospitals approved it"},
	{Href: modelfile.ManifestFile, Title: "Settings of the program", What: "Needed to predict"},
}

// trainingFile returns the place of a file in trainingFiles, or -1.
func trainingFile(name string) int {
	return slices.IndexFunc(trainingFiles, func(v fileView) bool { return v.Href == name })
}

// files lists the files of the results that can be downloaded, with a title for each.
func (f found) files() (all []fileView) {
	entries, err := os.ReadDir(f.folder)
	if err != nil {
		return nil
	}

	// Other files have the index −1, and so come first, in the order of their names.
	slices.SortStableFunc(entries, func(a, b os.DirEntry) int { return trainingFile(a.Name()) - trainingFile(b.Name()) })
	for _, e := range entries {
		name := e.Name()
		v := fileView{Title: name, Href: "/studies/" + f.Study + "/results/" + name, What: "File"}
		switch {
		case name == service.AboutFile || strings.HasPrefix(name, "."):
			continue
		case trainingFile(name) >= 0:
			v.Title, v.What = trainingFiles[trainingFile(name)].Title, trainingFiles[trainingFile(name)].What
		case name == "index.html":
			v.Title, v.What = "Results as one page", "To send or print"
		case name == "results.json":
			v.Title, v.Secret = "Exact results", true
		case strings.HasPrefix(name, "answer-"):
			v.Title, v.What = "Table "+strings.TrimSuffix(strings.TrimPrefix(name, "answer-"), ".csv"), "CSV, all digits"
		case strings.HasPrefix(name, "model"):
			v.Title, v.What = "Model "+strings.Trim(strings.TrimSuffix(strings.TrimPrefix(name, "model"), ".json"), "-"),
				"To use with new patients"
		}
		all = append(all, v)
	}
	return all
}

// resultFile sends one of the files that a study has left. A page among them may have styles, and no script.
func (p *Server) resultFile(w http.ResponseWriter, r *http.Request, _ visitor) error {
	f, err := p.found(r.PathValue("hash"))
	name := r.PathValue("file")
	if err != nil || filepath.Base(name) != name {
		return errNotFound
	}
	file, err := os.OpenInRoot(f.folder, name)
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
