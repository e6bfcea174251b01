package trainer

import (
	"fmt"
	"slices"

	"consilium/internal/base/words"
)

// A script that fits an encoder, a scaler or class weights to its hospital's data prepares each hospital's examples differently. The
// examples of a folder do not show that, but what the script has fitted can be compared: between a rehearsal's hospitals, or between
// the halves of one hospital's folder.

// CompareFitted, in its environment, makes the Python library of a trial describe what the script has fitted.
const CompareFitted = "CONSILIUM_COMPARE_FITTED=1"

const useCounts = "In place of each hospital's own counts, take those of all from consilium.counts(labels, classes)."

// fitted is the digest of one such object at one hospital. _checks/fitted.py computes it.
type fitted struct {
	Kind   string `json:"kind"` // transformer, classes, length, loss or sampler
	Class  string `json:"class"`
	Place  string `json:"place"` // among the objects of that kind and class
	Digest string `json:"digest"`
}

// findUnlikeFitted returns a fault for each object that differs between two hospitals which both have it. hasPassedTrials says
// that the examples are known not to depend on other rows, so that a transformer can only serve something else, such as a plot.
func findUnlikeFitted(hospitals [][]fitted, hasPassedTrials bool) (faults []Finding) {
	all := slices.Concat(hospitals...)
	for _, one := range all {
		differs := func(other fitted) bool {
			return other.Kind == one.Kind && other.Class == one.Class && other.Place == one.Place && other.Digest != one.Digest
		}
		if slices.ContainsFunc(all, differs) && !(hasPassedTrials && one.Kind == "transformer") && !slices.Contains(faults, one.fault()) {
			faults = append(faults, one.fault())
		}
	}
	return faults
}

// CompareHalves adds the faults of what trials on parts of one folder have fitted differently. Half of a folder may rightly lack a class
// or change a Dataset's period, so these two do not count.
func (b *Bundle) CompareHalves(trials []*Bundle) {
	var halves [][]fitted
	for _, trial := range trials {
		isOther := func(f fitted) bool { return f.Kind == "classes" || f.Kind == "length" }
		halves = append(halves, slices.DeleteFunc(slices.Clone(trial.fitted), isOther))
	}
	b.addFindings(findUnlikeFitted(halves, false))
}

func (f fitted) fault() Finding {
	class := fmt.Sprintf("%.80s", words.Printable(f.Class))
	switch f.Kind {
	case "loss":
		return difference("rows", fmt.Sprintf("The class weights of the loss differ between the hospitals, or other tensors that %s holds, "+
			"%s. %s", class, differsFromPooled, useCounts)).mixing()
	case "sampler":
		return difference("rows", "The sampler gives one class different weights at different hospitals, "+differsFromPooled+". "+useCounts+
			" Do not divide the weights by their sum.")
	case "classes":
		return difference("rows", fmt.Sprintf("The classes of the %s have other numbers at some hospitals (class_to_idx), %s. Number "+
			"them from a fixed list, also where a hospital lacks one.", class, differsFromPooled))
	case "length":
		return difference("rows", fmt.Sprintf("The Dataset %s has one length at hospitals with unequal numbers of examples. Hospitals "+
			"count by that length, %s. Let __len__ return a multiple of len(patients).", class, differsFromPooled))
	}

	remedy := "Write its figures into the script, or fit it to public data and pack it with --file"
	switch class {
	case "StandardScaler", "MinMaxScaler", "MaxAbsScaler", "RobustScaler":
		remedy = "Use consilium.StandardScaler in its place, with bounds in a private study"
	case "LabelEncoder", "LabelBinarizer", "MultiLabelBinarizer", "OneHotEncoder", "OrdinalEncoder":
		remedy = "Give it a fixed list of all classes or categories"
	case "SimpleImputer", "KNNImputer", "IterativeImputer":
		remedy = "Fill missing values with a fixed number, or with 0 after consilium.StandardScaler"
	}
	return difference("rows", fmt.Sprintf("The script fits scikit-learn's %s to each hospital's own data, so it differs between the "+
		"hospitals. If the examples pass through it, the training will differ from the pooled one. %s.", class, remedy))
}
