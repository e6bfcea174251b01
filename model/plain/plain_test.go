package plain

import (
	"testing"

	"consilium/internal/test/require"
	"consilium/model/table"
)

const dictionary = `[variable]
age        = { label = "Age at admission", unit = "years", range = [18, 110] }
sex        = { label = "Sex", levels = ["female", "male"] }
hba1c      = { label = "HbA1c", unit = "%", range = [3, 20] }
bmi        = { label = "BMI", range = [10, 80] }
cp         = { label = "Chest pain: 1 typical, 2 none", levels = ["1", "2"] }
readmitted = { label = "Readmission within 30 days", levels = ["no", "yes"] }
died       = { label = "Death", levels = ["0", "1"] }
days       = { range = [0, 4000] }
`

func TestQuestionsInWords(t *testing.T) {
	d, err := table.ParseDictionary([]byte(dictionary))
	require.NoError(t, err)
	for _, c := range []struct{ question, words, title string }{
		{"table1(age + sex ~ readmitted)", "How do patients with and without readmission within 30 days differ in age at admission " +
			"and sex?", "Patients with and without readmission within 30 days"},
		{"table1(age ~ cp)", "How do the groups of chest pain differ in age at admission?", "Patients by chest pain"},
		{"table1(age + bmi)", "What are typical values of age at admission and BMI?", "All patients"},
		{"glm(readmitted ~ age * sex + hba1c, binomial)", "How strongly are age at admission, sex and HbA1c related to readmission " +
			"within 30 days?", "What readmission within 30 days is related to"},
		{"lm(log(hba1c) ~ age + strata(hospital))", "How strongly is age at admission related to HbA1c?", "What HbA1c is related to"},
		{"coxph(Surv(days, died) ~ sex)", "How strongly is sex related to the time until death?",
			"What the time until death is related to"},
		{`coxph(Surv(days, hba1c == "high") ~ sex + strata(hospital))`, "How strongly is sex related to the time until HbA1c: high?",
			"What the time until HbA1c: high is related to"},
		{"survfit(Surv(days, died) ~ sex)", "How many patients are still without death after some time, for each value of sex?",
			"Patients without death over time"},
		{"survfit(Surv(days, died) ~ 1)", "How many patients are still without death after some time?", "Patients without death over time"},
		{"table(sex, died)", "How many patients have each combination of sex and death?", "Patients by sex and death"},
		{"nnet(readmitted ~ age + days, hidden = c(8, 4))", "How well can a neural network predict readmission within 30 days from " +
			"age at admission and days?", "A network that predicts readmission within 30 days"},
		{"confint(glm(readmitted ~ age, binomial))", "How strongly is age at admission related to readmission within 30 days?",
			"What readmission within 30 days is related to"},
		{"glmer(readmitted ~ age + (1 | days), binomial)", "How strongly is age at admission related to readmission within 30 days?",
			"What readmission within 30 days is related to"},
		{"later(age)", "later(age)", "Later(age)"},
		{"no question (", "no question (", "No question ("},
	} {
		if got := Question(c.question, d); got != c.words {
			t.Errorf("%s: %q, want %v", c.question, got, c.words)
		}
		if got := Title(c.question, d); got != c.title {
			t.Errorf("%s: title %q", c.question, got)
		}
	}
}

func TestAVariableSubtractedFromTheDotIsNoInput(t *testing.T) {
	d := &table.Dictionary{Variables: []table.Variable{{Name: "y"}, {Name: "a"}, {Name: "b"}, {Name: "c"}}}
	for right, want := range map[string]int{".": 3, ". - a - c": 1, ".^2 - a": 3, ". + log(a) - a": 3, ". - log(a)": 3} {
		if got := Read("nnet(y ~ "+right+")", d).Of; len(got) != want {
			t.Errorf("%s: got %v, want %d inputs", right, got, want)
		}
	}
}

func TestAQuestionNamesItsModelAndOnlyItsInputs(t *testing.T) {
	d := &table.Dictionary{Variables: []table.Variable{{Name: "age"}, {Name: "days"}, {Name: "stay"}}}
	for call, want := range map[string]string{
		"nnet(stay ~ . - days, decay = 1)":    "How well can a regression predict stay from age?",
		"nnet(stay ~ .^2 - days, hidden = 2)": "How well can a neural network predict stay from age and days?",
	} {
		if got := Question(call, d); got != want {
			t.Errorf("%s: got %q, want %q", call, got, want)
		}
	}
}
