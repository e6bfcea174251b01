package page

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"consilium/internal/base/words"
	"consilium/model/plain"
	"consilium/node/memory"
	"consilium/node/service"
	"consilium/node/study/catalogue"
)

// weighed has the lines of `study show` that need an approver's judgement.
var weighed = []string{"Your table", "New answers", "Warning", "No table", "Limits", "Asked before", "Caution"}

// weigh returns the risks that need an approver's judgement, each with what can be done about it.
func (p *Server) weigh(f *service.Shown) (points []string) {
	for _, line := range f.Short {
		if slices.Contains(weighed, line.Title) {
			points = append(points, strings.ReplaceAll(line.Text, "\n", " "))
		}
	}
	if f.Provenance.Stale != "" {
		points = append(points, f.Provenance.Stale)
	}
	if f.Spec.SharesRecords() && !f.Spec.Helps(p.hospital.Name(p.hospital.Self)) {
		points = append(points, fmt.Sprintf("Your patients' records leave %s, split into secret shares. One hospital alone cannot "+
			"read them. You can ask %s for a study that needs only totals.", p.ownName(), words.Name(f.AskedBy)))
	}
	return points
}

// revealed warns that all hospitals will read one hospital's own totals.
func (p *Server) revealed(c service.Consent) revealed {
	r := revealed{Name: words.Name(c.Hospital), Code: c.Code}
	r.Why = fmt.Sprintf("The hospitals have the totals of an earlier study, too. Whoever has both results can subtract one from the "+
		"other. The difference shows the totals of %s's patients alone.", r.Name)
	switch {
	case c.Hospital == p.hospital.Name(p.hospital.Self):
		r.Asked = "These are your own patients."
	case c.Member:
		r.Asked = fmt.Sprintf("%s has to agree, too.", r.Name)
	default:
		r.Asked = fmt.Sprintf("The program cannot ask %s any more. Look for its written consent among the documents.", r.Name)
	}
	return r
}

// earlierStudies compares the patients of an exact study with those of earlier ones. Studies with noise are not compared.
func earlierStudies(f *service.Shown) (all []earlier) {
	bySpec := map[string]*catalogue.Entry{} // the memory of patients knows a study by the hash that its rounds sign
	for _, e := range f.Provenance.Entry.Catalogue.Entries {
		bySpec[e.Study.Hash.String()] = e
	}

	for _, e := range f.Earlier {
		line := earlier{Title: e.Study, Near: 0 < e.Fewer+e.More && e.Fewer+e.More < memory.Few,
			Patients: "the same " + words.Thousands(e.Both)}
		line.Items = cmp.Or(words.And(plain.Labels(sameItems(f, e.Items), f.Spec.Variables())), "none")
		if e.Items == nil {
			line.Items = "not known"
		}
		switch {
		// The line describes the earlier study, and Fewer and More the new one, so the words are the other way round.
		case e.Fewer > 0 && e.More > 0:
			line.Patients = fmt.Sprintf("%s in both", words.Thousands(e.Both))
		case e.Fewer > 0:
			line.Patients = fmt.Sprintf("%s more than this study", words.Thousands(e.Fewer))
		case e.More > 0:
			line.Patients = fmt.Sprintf("%s fewer than this study", words.Thousands(e.More))
		}
		if known := bySpec[e.Hash]; known != nil {
			line.Title = known.Study.Spec.Called()
			line.Href = linkToResults(known.Folder())
		}
		all = append(all, line)
	}
	return all
}

// sameItems returns the variables among items that the study's questions use, too.
func sameItems(f *service.Shown, items []string) (same []string) {
	if f.Spec.Asks() {
		for _, name := range f.Spec.Questions().Variables() {
			if slices.Contains(items, name) {
				same = append(same, name)
			}
		}
	}
	return same
}
