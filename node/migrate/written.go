package migrate

import (
	"encoding/json"
	"maps"
	"math"
	"path/filepath"

	"consilium/internal/base/durable"
	"consilium/model/analysis"
)

// reconcile compares answers that were derived from a study's final state with those that an earlier release wrote into the folder's
// results.json, and reports whether all agree.
//
// An answer that contradicts the written one is replaced by a refusal, so that a study never has two sets of figures. One that agrees
// loses the statistics of the whole fit (Glance) that the written one lacks.
func reconcile(folder string, answers []analysis.Answer) (agree bool) {
	var written struct{ Answers []any }
	if folder == "" || durable.ReadJSON(filepath.Join(folder, "results.json"), &written) != nil || len(written.Answers) != len(answers) {
		return true
	}
	agree = true

	// A round trip through JSON gives the new answer the same generic form as the written one.
	for i, a := range answers {
		var anew any
		if text, err := json.Marshal(a); err == nil && json.Unmarshal(text, &anew) == nil && !contradicts(anew, written.Answers[i]) {
			maps.DeleteFunc(a.Glance, func(name string, _ analysis.Number) bool { return !hasGlance(written.Answers[i], name) })
			continue
		}
		agree = false
		answers[i] = analysis.Answer{Title: a.Title, Question: a.Question, Subject: a.Subject,
			Refused: "another version of the program has answered this question; the figures are in the study's result files"}
	}
	return agree
}

// hasGlance reports whether an answer has a statistic of the whole fit. An earlier release may not have computed it.
func hasGlance(answer any, name string) bool {
	fields, _ := answer.(map[string]any)
	glance, _ := fields["glance"].(map[string]any)
	_, has := glance[name]
	return has
}

// contradicts reports whether two decoded JSON values differ, ignoring members that only one of two objects has. Numbers may differ
// by rounding, because releases add in different orders.
func contradicts(a, b any) bool {
	switch b := b.(type) {
	case map[string]any:
		a, ok := a.(map[string]any)
		for name, value := range b {
			if name == "told" || name == "note" || name == "refused" { // how a release words an answer for readers is no figure
				continue
			}
			if name == "missing" && a["missing.limit"] != nil { // releases up to 0.17.0 wrote pure noise there
				continue
			}
			if (name == "sd" || name == "smd") && a[name] == nil { // and wrote these although noise hid the variance
				continue
			}
			if there, has := a[name]; has && contradicts(there, value) {
				return true
			}
		}
		return !ok
	case []any:
		a, ok := a.([]any)
		if !ok || len(a) != len(b) {
			return true
		}
		for i := range b {
			if contradicts(a[i], b[i]) {
				return true
			}
		}
		return false
	case float64:
		a, ok := a.(float64)
		return !ok || math.Abs(a-b) > 1e-9*math.Max(1, math.Abs(b))
	}
	return a != b
}
