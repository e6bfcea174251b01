package folder

import (
	"regexp"
	"slices"
	"strings"

	"golang.org/x/text/unicode/norm"
)

// split is the part of a published data set to which a folder belongs. It is not a class, and the node draws its own test patients.
type split uint8

const (
	noSplit split = iota
	trainingSplit
	heldOutSplit
)

var (
	// splitName matches train, val_set, "Test Data", train2017 and seg_train. The first group is the prefix, the second the part.
	splitName = regexp.MustCompile(`(?i)^(\pL+[ _-])?(train(?:ing)?|val(?:id(?:ation)?)?|dev|test(?:ing)?|eval|holdout|pred)` +
		`[ _-]?(?:set|data|images|imgs|dir|\d+)?$`)
	imagesName     = regexp.MustCompile(`(?i)^(images?|imgs?)(tr|ts)?$`)
	annotationName = regexp.MustCompile(`(?i)^(masks?|labels?|annotations?|segmentations?|ground[ _-]?truth)(tr|ts)?$`)
	// wrapperName matches folders that say nothing about their content.
	wrapperName = regexp.MustCompile(`(?i)^(images?|imgs?|bilder|photos?|pictures?|scans?|files|data|data[ _-]?set|export|archive|raw|` +
		`all|patients|dicoms?|png|jpe?g|unlabell?ed)$`)
	unlabelledName = regexp.MustCompile(`(?i)^(unknown|unlabell?ed)$`)

	// seriesName matches dates, DICOM UIDs and numbered examinations, which divide a patient's images.
	seriesName = regexp.MustCompile(`(?i)^((19|20)\d\d([ ._-]?[01]\d([ ._-]?[0-3]\d)?)?|[0-3]\d[.-][0-3]\d[.-](19|20)\d\d|` +
		`[0-2](\.\d+){3,}|(series?|se|study|st|ses|session|visit|exam|scan)[ _-]?\d+)$`)
	// identifierName matches PAT-17, sub_03, a long number, a UUID or hash, and Meier^Hans.
	identifierName = regexp.MustCompile(`(?i)^(patient(in)?|pat|pid|mrn|id|subject|subj|sub|case|fall|person|proband|anon)` +
		`[ _.#-]*\d|^(p|pa|pt[ _.#\d-])[ _.#-]*\d+$|\d{4}|^[0-9a-f]{8}-|^[0-9a-f]{16}|\^`)
	// personName matches two or more capitalised words: Meier_Hans, "MEIER, Hans", HansMeier.
	personName = regexp.MustCompile(`\p{Lu}[\pL'-]*[ _,.]+\p{Lu}|\p{Lu}\p{Ll}+-?\p{Lu}\p{Ll}`)
	longNumber = regexp.MustCompile(`\d{3}`)
	camelCase  = regexp.MustCompile(`(\p{Ll})(\p{Lu})`)
	plainWord  = regexp.MustCompile(`^[\p{Ll}\d-]+$`)

	// classWord matches the words of diagnoses, grades and their absence.
	classWord = regexp.MustCompile(`(?i)(^|\PL)((ab)?normal|(un)?healthy|benign|malignant|pos(itive?)?|neg(ative?)?|yes|no|non|not|` +
		`controls?|other|findings?|class|grade|stage|type|level|birads|mild|moderate|severe|tumou?r|cancer|lesion|nodule|mass|nevus|` +
		`polyps?|cyst|ulcer|fractured?|infected|disease|covid|opacity|effusion|edema|gesund|krank|unauffällig|auffällig|` +
		`\pL{3,}(oma|itis|osis|pathy|plasia|megaly|thorax|ectasis|rrhage)|pneumoni[ae])(\PL|$)`)
)

// Limits on the folders that are taken for classes without a person's word.
const (
	maxPlainClasses = 12 // if no word in their names says so
	maxNamedClasses = 30
)

// Fold returns the same text for names that differ only in letter case, in Unicode normalisation or in blanks around them.
func Fold(name string) string { return strings.ToLower(norm.NFC.String(strings.TrimSpace(name))) }

// siblings describes the subfolders of one folder. A name such as "test" may be a split or a class, and its siblings decide which.
type siblings struct {
	hasTraining bool // one is the training part of a split
	// Every subfolder is named like a part of a split. A prefixed name such as seg_test counts only if it is the only subfolder.
	allSplits bool
	hasImages bool // one is called images
}

func siblingsOf(names []string) siblings {
	s := siblings{allSplits: true, hasImages: slices.ContainsFunc(names, imagesName.MatchString)}
	parts := map[string]int{} // by prefix
	var training []string     // prefixes
	for _, name := range names {
		match := splitName.FindStringSubmatch(name)
		s.allSplits = s.allSplits && match != nil && (match[1] == "" || len(names) == 1)
		if match == nil {
			continue
		}
		parts[match[1]]++
		if isTraining(match[2]) {
			training = append(training, match[1])
		}
	}

	// A prefixed name such as seg_train counts only beside another part with that prefix, such as seg_test.
	s.hasTraining = slices.ContainsFunc(training, func(prefix string) bool { return prefix == "" || parts[prefix] > 1 })
	return s
}

func isTraining(part string) bool { return strings.HasPrefix(strings.ToLower(part), "train") }

// splitOf returns the split for which one of the siblings stands. Beside "invalid" or "control", "valid" and "test" are classes.
func (s siblings) splitOf(name string) split {
	if !s.hasTraining && !s.allSplits {
		return noSplit
	}

	switch match := splitName.FindStringSubmatch(name); {
	case match == nil:
		return noSplit
	case isTraining(match[2]):
		return trainingSplit
	}
	return heldOutSplit
}

func mostMatch(names []string, pattern *regexp.Regexp) bool {
	matches := 0
	for _, name := range names {
		if pattern.MatchString(name) {
			matches++
		}
	}
	return 2*matches > len(names)
}

func separateWords(name string) string { return camelCase.ReplaceAllString(name, "$1 $2") }

// haveClassWords reports whether the names are diagnoses or grades. A long list needs many different ones, because patients' folders
// are often named like meier_normal.
func haveClassWords(names []string) bool {
	if len(names) > maxNamedClasses {
		return false
	}

	matches := 0
	distinct := map[string]bool{}
	for _, name := range names {
		if match := classWord.FindStringSubmatch(separateWords(name)); match != nil {
			matches++
			distinct[Fold(match[2])] = true
		}
	}
	// A fifth of the names suffices, since classWord knows only some diagnoses.
	return 5*matches >= len(names) && (len(names) <= maxPlainClasses || 3*len(distinct) >= len(names))
}

// Doubtful returns those names of class folders that could be patients' names or numbers instead, folded. confirmed says that a person
// has declared the folders classes, which leaves only those in doubt that look like identifiers.
//
// Names alone cannot settle the question. Up to 12 single words in lower case, and up to 4 in any case, pass as classes.
func Doubtful(names []string, confirmed bool) map[string]bool {
	plausible := haveClassWords(names) || len(names) <= maxPlainClasses && mostMatch(names, plainWord) ||
		len(names) <= 4 && !slices.ContainsFunc(names, func(name string) bool { return strings.ContainsAny(name, " _,.") })

	doubtful := map[string]bool{}
	for _, name := range names {
		rest := classWord.ReplaceAllString(separateWords(name), " ")
		personal := !plausible || personName.MatchString(rest) || longNumber.MatchString(name)
		if identifierName.MatchString(name) || personal && !confirmed {
			doubtful[Fold(name)] = true
		}
	}
	return doubtful
}
