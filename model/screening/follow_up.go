package screening

import (
	"regexp"
	"slices"
	"strings"

	"consilium/model/table"
)

// These are parts of names in lower case, without blanks or punctuation.
const (
	duration = `(time|duration|length|len|days?|weeks?|months?|mos|years?|yrs?|zeit|dauer|tage|monate|jahre)`
	endpoint = `(followup|follow|fol|fup?|(overall|[a-z]+free)?surv(ival)?|os|pfs|dfs|dss|rfs|efs|death|event|relapse|recurrence|progression|` +
		`cens(or|oring)?|obs(erved|ervation)?|atrisk|last(contact|followup|seen)|ueberlebens?|(nach)?beobachtungs?)`
)

var (
	// followUpName is a time of follow-up, whatever the outcome.
	followUpName = regexp.MustCompile(`^(followup|fup?|tte|personyears|` + timeOf(endpoint) + `)$`)

	// bareTimeName is one only beside a status. A longer prefix would match a prothrombin or an operating time.
	bareTimeName = regexp.MustCompile(`^(([a-z]?time\d?|duration)(in)?` + duration + `?|n?(days|weeks?|months|years|tage|monate)|` +
		`t[12]?|t?stop|exit|survival|os|pfs|dfs|zeit)$`)

	statusName = regexp.MustCompile(`stat|dea(th|d)|died|deceased|alive|surviv|mort|event|cens|relapse|recur|progress|fail|outcome|delta|` +
		`verstorben|^(tod|os|d\d?)$`)

	// statusSuffix ends a status whose time has the same stem, as in mace_event and mace_days.
	statusSuffix = regexp.MustCompile(`(.)(status|stat|event|cens|flag)$`)
)

// timeOf returns a pattern for the time until something, such as os_months or days_to_death.
func timeOf(event string) string {
	return `(` + event + `(in)?` + duration + `|` + duration + `(to|2|of|until)?` + event + `)(in)?` + duration + `?`
}

// namesFollowUp reports whether the name of a numeric input suggests the time of follow-up for a status.
func namesFollowUp(input, status *table.Variable) bool {
	if input.Levels != nil || input.Date {
		return false
	}

	event := table.PlainName(status.Name, "")
	stem := statusSuffix.ReplaceAllString(event, "$1")
	ownTime := regexp.MustCompile(`^` + timeOf(`(`+event+`|`+stem+`)`) + `$`) // plain names need no quoting
	isStatus := statusName.MatchString(event) || statusName.MatchString(strings.ToLower(strings.Join(status.Levels, " ")))

	return slices.ContainsFunc([]string{input.Name, input.Label + input.Unit}, func(name string) bool {
		name = table.PlainName(name, "")
		if name == "time" && len(status.Levels) == 2 { // the usual layout of survival data, whatever the event is called
			return true
		}
		return followUpName.MatchString(name) || ownTime.MatchString(name) || isStatus && bareTimeName.MatchString(name)
	})
}
