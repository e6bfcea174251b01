package record

import (
	"cmp"
	"fmt"
	"strings"
	"time"

	"consilium/internal/base/words"
)

// Sentence describes the event in plain English.
func (e Event) Sentence() string {
	switch e.Kind {
	case Started:
		return fmt.Sprintf("The program started%s.", prefixed(", version ", e.Program))
	case Stopped:
		return fmt.Sprintf("The program stopped%s.", prefixed(": ", e.Reason))
	case Asked:
		return fmt.Sprintf("%s proposed %s%s%s", e.who(), e.Study, endWithQuote(e.Purpose), e.reveals(" It shows %s to all hospitals."))
	case Answered:
		return e.answered()
	case Lifted:
		return fmt.Sprintf("%s switched off the rule%s for "+
			"%s%s", orSomebody(e.Person), quoted(" ", e.What), e.Study, endWithQuote(e.Reason))
	case Stated:
		return e.stated()
	case Began:
		return e.began()
	case Cost:
		return e.cost()
	case Cohort:
		return e.cohort()
	case Round:
		return e.round()
	case Ended:
		if e.Reason != "" {
			return fmt.Sprintf("%s did not finish%s.", e.Study, prefixed(": ", e.Reason))
		}
		return fmt.Sprintf("%s finished.", e.Study)
	case Adopted:
		return fmt.Sprintf("This hospital fetched a later model of %s from %s%s.", e.Study, e.who(), prefixed(": ", e.What))
	case Validated:
		return fmt.Sprintf("To validate the model of %s, this hospital read its table of %s. No figure has left it.", e.Study,
			words.Count(e.Rows, "row"))
	case Restored:
		return "This hospital's folder was restored from a backup. Any entries written after that backup are lost."
	case Members:
		return fmt.Sprintf("The members changed%s. There are now %d.", prefixed(": ", e.What), e.Count)
	case Missing:
		return fmt.Sprintf("%s was not connected%s%s.", e.who(), e.in(), prefixed(": ", e.Reason))
	case Refused:
		return fmt.Sprintf("The program refused %s from "+
			"%s%s%s.", words.Count(e.Count, "message"), e.who(), e.in(), prefixed(": ", e.Reason))
	case Evidence:
		return fmt.Sprintf("There is evidence that messages signed by %s broke the rules%s%s.", e.who(), e.in(), prefixed(": ", e.Reason))
	case Exported:
		return fmt.Sprintf("%s took a receipt of %s.", orSomebody(e.Person), e.Study)
	case Removed:
		if e.Study != "" {
			return fmt.Sprintf("%s deleted the files and results of %s.", orSomebody(e.Person), e.Study)
		}
		return fmt.Sprintf("%s deleted a snapshot of the table%s.", orSomebody(e.Person), prefixed(", with checksum ", e.Table))
	case Page:
		return fmt.Sprintf("%s at the page: %s.", orSomebody(e.Person), e.Reason)
	case Torn:
		return "The program removed an incomplete last entry. A power cut can cause that" + prefixed(": ", e.Reason) + "."
	}
	return fmt.Sprintf("Another version of the program wrote: %s.", e.Kind)
}

// When returns an event's time for people. It is in UTC, because people and computers in several countries read it.
func (e Event) When() string { return day(e.Time) + ", " + clock(e.Time) + " UTC" }

func (e Event) answered() string {
	switch {
	case e.Follows:
		return fmt.Sprintf("%s took no further part in %s%s.", e.who(), e.Study, prefixed(": ", e.Reason))
	case e.Answer == "stop": // never stored: see catalogue.Sentences
		return fmt.Sprintf("%s stopped %s%s", e.who(), e.Study, endWithQuote(e.Reason))
	case e.Answer == "withdraw": // likewise
		return fmt.Sprintf("%s withdrew the approval of %s%s", e.who(), e.Study, endWithQuote(e.Reason))
	case e.Answer == "yes":
		return fmt.Sprintf("%s approved %s%s%s", e.who(), e.Study, e.reveals(", and that all hospitals see %s"), endWithQuote(e.Reason)) +
			e.DescribeNominations()
	}
	return fmt.Sprintf("%s rejected %s%s", e.who(), e.Study, endWithQuote(e.Reason))
}

// DescribeNominations returns a sentence, after a space, if an approval lets texts of the table be published. Otherwise it returns "".
func (e Event) DescribeNominations() string {
	if len(e.Nominations) == 0 {
		return ""
	}
	return fmt.Sprintf(" The approval lets all members see %s that the study does not list.", words.Count(len(e.Nominations), "answer"))
}

// reveals inserts the totals that a study shows into a text. It returns "" if there are none.
func (e Event) reveals(text string) string {
	if len(e.Reveals) == 0 {
		return ""
	}
	return fmt.Sprintf(text, words.And(words.Names(e.Reveals))+"'s own totals")
}

func (e Event) stated() string {
	text := fmt.Sprintf("%s stated that a patient has at most %s in %s.", orSomebody(e.Person), words.Count(e.Examples, "example"), e.Study)
	if e.Examples > 1 {
		text += " They accept that such a patient is protected less."
	}
	return text
}

func (e Event) cost() string {
	switch {
	case e.Charge == Refund:
		return fmt.Sprintf("%s has cost less than was assumed after the restore. The privacy budget gets rho = %.4f back.", e.Study, -e.Rho)
	case e.Charge == Traced, e.Charge == RecalledCharge && e.Rho == 0:
		return fmt.Sprintf("After the restore, this hospital has found out how to recognise the table of %s.", e.Study)
	}

	text := fmt.Sprintf("Noise protects each patient in %s.", e.Study)
	if e.Sampled != nil && e.Sampled.PerExample {
		text = fmt.Sprintf("Noise protects each example in %s.", e.Study)
	}
	if e.Examples > 1 {
		return text + " A patient with several examples is protected less, so the privacy budget does not count it."
	}
	if e.Reserved > 0 {
		return text + fmt.Sprintf(" It reserves rho = %.4f of this hospital's privacy budget, and pays for each step that it sends.", e.Reserved)
	}
	if e.Sampled != nil {
		return text + fmt.Sprintf(" It costs epsilon = %.2f of this hospital's privacy budget.", e.Sampled.Epsilon)
	}

	text += fmt.Sprintf(" It costs rho = %.4f of this hospital's privacy budget.", e.Rho)
	if e.Epsilon > 0 {
		text += fmt.Sprintf(" So far the study has cost epsilon = %.2f.", e.Epsilon)
	}
	return text
}

func (e Event) cohort() string {
	text := fmt.Sprintf("%s declared that a table has new patients%s. They have their own privacy budget.", orSomebody(e.Person),
		prefixed(", with checksum ", e.Table))
	if c := e.Counts; c != nil && c.Used < c.Patients {
		text += fmt.Sprintf(" Studies with noise leave out %s who may have been in an earlier table.", words.Count(c.Patients-c.Used, "patient"))
	}
	return text
}

func (e Event) round() string {
	text := e.Study
	if e.Round != nil {
		text += fmt.Sprintf(", step %d", *e.Round+1)
	}
	if e.Reason != "" {
		text += fmt.Sprintf(" was abandoned without a total%s.", prefixed(": ", e.Reason))
		if e.Values > 0 {
			text += fmt.Sprintf(" This hospital had sent %s.", words.Count(e.Values, "protected number"))
		}
	} else {
		text += fmt.Sprintf(": this hospital sent %s%s.", words.Count(e.Values, "protected number"), prefixed(": ", e.What))
	}
	if len(e.Included) > 0 {
		text += fmt.Sprintf(" The total covers %s.", words.And(words.Names(e.Included)))
	}
	if len(e.Helpers) > 0 {
		text += fmt.Sprintf(" %s helped to compute it, without patients.", words.And(words.Names(e.Helpers)))
	}
	if len(e.Sent) > 0 {
		var all int64
		for _, size := range e.Sent {
			all += size
		}
		text += fmt.Sprintf(" %s went to %s.", words.Count(int(all), "byte"), words.Count(len(e.Sent), "hospital"))
	}
	return text
}

// who returns the name of a hospital, or of a person there.
func (e Event) who() string {
	switch {
	case e.Hospital == "":
		return orSomebody(e.Person)
	case e.Person == "":
		return words.Name(e.Hospital)
	}
	return fmt.Sprintf("%s (%s)", e.Person, words.Name(e.Hospital))
}

// in returns where an event happened, such as " in heart, step 3". Rounds count from 0, and the steps that people read from 1.
func (e Event) in() string {
	text := prefixed(" in ", e.Study)
	if e.Round != nil {
		text += fmt.Sprintf(", step %d", *e.Round+1)
	}
	return text
}

func (e Event) began() string {
	items := words.Count(e.Columns, "item")
	switch {
	case e.Counts == nil && e.Rows == 0:
		return fmt.Sprintf("%s started without a table of this hospital.", e.Study)
	case e.Counts == nil:
		return fmt.Sprintf("%s started with %s of a table that had %s.", e.Study, items, words.Count(e.Rows, "row"))
	case e.Counts.Program && e.Table == "":
		return fmt.Sprintf("%s started. %s", e.Study, findsData)
	case e.Rows == 0:
		return fmt.Sprintf("%s started without patients of this hospital.%s", e.Study, e.Counts.DescribeChange(e.Rows))
	}
	return fmt.Sprintf("%s started with %s and %s.%s", e.Study, e.Counts.Describe(e.RowsUsed, e.Rows), items, e.Counts.DescribeChange(e.Rows))
}

const findsData = "Its program finds its data by itself, so the record does not count the patients."

func orSomebody(person string) string {
	return cmp.Or(person, "Somebody")
}

func prefixed(before, text string) string {
	if text == "" {
		return ""
	}
	return before + strings.TrimSuffix(text, ".")
}

func quoted(before, text string) string {
	if text == "" {
		return ""
	}
	return before + "“" + text + "”"
}

// endWithQuote ends a sentence with a person's words, if there are any. It adds a full stop unless they end a sentence themselves.
func endWithQuote(text string) string {
	if strings.TrimRight(text, ".?!") != text {
		return quoted(": ", text)
	}
	return quoted(": ", text) + "."
}

func day(t time.Time) string   { return t.UTC().Format("2 January 2006") }
func clock(t time.Time) string { return t.UTC().Format("15:04") }
