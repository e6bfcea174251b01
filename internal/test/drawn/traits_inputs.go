package drawn

import (
	"fmt"
	"math"
	"strings"
)

// inputTraits add inputs, which have an effect on the outcome.
var inputTraits = map[string]trait{
	"tiny":           normal("cortisol", 4e-7, 1e-7, "%.3e"),
	"tinier":         normal("insulin", 6e-12, 1e-12, "%.2e"),
	"huge":           normal("platelets", 2.5e11, 6e10, "%.0f"),
	"thousands":      normal("birthweight", 3300, 500, "%.0f"),
	"few-thousands":  normal("calories", 2200, 150, "%.0f"),
	"millions":       normal("erythrocytes", 4.8e6, 5e5, "%.0f"),
	"distinct":       normal("income", 52000, 12000, "%.0f"),
	"narrow":         normal("density", 1.018, 0.006, "%.3f"),
	"three-decimals": normal("kilograms", 3.3, 0.5, "%.3f"),
	"all-digits":     normal("score", 0, 1, "%.17g"),
	"negative":       normal("base_excess", -3, 4, "%.0f"),

	"skewed":      numbers("ferritin", "%.0f", func(w *World, _ int) float64 { return w.logNormal(5, 1.5) }),
	"mostly-zero": numbers("dose", "%.1f", func(w *World, _ int) float64 { return max(0, w.gauss(-40, 40)) }),
	"count":       numbers("admissions", "%.0f", func(w *World, _ int) float64 { return math.Floor(w.random.ExpFloat64()) }),
	"saturated":   numbers("spo2", "%.0f", func(w *World, _ int) float64 { return min(99, w.gauss(97, 3)) }),
	"flag":        choice("diabetes", "%.0f", 0, 1),
	"halves":      choice("tablets", "%.1f", 0.5, 1, 1, 1, 2, 2, 3),
	"two-doses":   choice("strength", "%.1f", 2.5, 5),
	"heap":        numbers("coma", "%.0f", func(w *World, _ int) float64 { return float64(min(15, 3+w.random.IntN(200))) }),
	"carriers":    carriers,
	"shock-liver": shockLiver,
	"outlier":     outlier,
	"limit":       limitOfDetection,
	"hand-typed":  handTyped,

	"constant":         doubtful(choice("version", "%.0f", 2)),
	"constant-text":    doubtful(levels("consent", "given")),
	"constant-at-each": doubtful(numbers("beds", "%.0f", func(_ *World, site int) float64 { return float64(300 + 150*site) })),
	"shifted":          doubtful(numbers("span", "%.1f", func(w *World, site int) float64 { return w.gauss(float64(40+10*site), 4) })),
	"own-numbers":      doubtful(numbers("ecog", "%.0f", func(w *World, site int) float64 { return float64(w.random.IntN(2 + site)) })),
	"flag-at-one":      doubtful(numbers("graft", "%.0f", func(w *World, site int) float64 { return float64(w.random.IntN(1 + site/3)) })),

	"signs":         levels("protein", "-|+|++"),
	"sign":          levels("receptor", "-|+"),
	"blood-groups":  levels("blood", "A+|A-|0+|0-"),
	"bands":         ordered(levels("band", "<50|50-69|>=70")),
	"two-bands":     levels("size", "<=20|>20"),
	"open-end":      levels("parity", "0|1|2|3+"),
	"none":          levels("oedema", "None|mild|severe"),
	"unknown":       levels("smoker", "no|unknown|yes"),
	"logical":       levels("ventilated", "FALSE|TRUE"),
	"stages":        levels("ckd", "1|2|3a|3b|4"),
	"quotes":        levels("disease", `Crohn's|colitis, ulcerative|"other"`),
	"total-level":   levels("resection", "Partial|Subtotal|Total"),
	"average-level": levels("health", "Good|Average|Poor"),
	"script":        levels("severity", "轻|中|重"),
	"letters":       levels("lobe", "F|N|T"),
	"many-levels":   levels("clinic", "A|B|C|D|E|F|G|H|I"),
	"facilities":    levels("Facility Id", "11|14|17|23|29|31|38|42|47|55"),
	"diagnoses":     levels("diag_1", "250|428|486|786"),
	"coded-types":   levels("admission_type_id", "1|2|3|6"),
	"alleles":       alleles,
	"own-level":     doubtful(ownLevel),
	"level-at-two":  doubtful(levelAtTwo),
	"ticked-boxes":  levels("history", "1|2|3|4|1,3|3,4"),
	"rare-level":    rare("tobacco", "never|former|pipe", 3),
	"rare-stage":    ordered(rare("stage", "I|II|III|IV", 6)),
	"grades":        ordered(levels("frailty", "low|medium|high")),
	"nine-unknown":  levels("sepsis", "0|1|9"),
	"rare-nine":     rare("stroke", "0|1|9", 3),
	"short-codes":   unknownLast(levels("mobility", "0|1|2|9")),
	"unknown-grade": unknownLast(levels("grading", "1 - low|2 - medium|3 - high|9 - unknown")),
	"gleason":       ordered(levels("gleason", "6 - low|7 - medium|8 - high|9 - very high")),
	"both-limits":   ordered(levels("pack_years", "0|<20|>=20")),
	"rare-flag":     doubtful(rare("dialysis", "no|yes", 3)),

	"total":          total,
	"indicators":     indicators,
	"shared-level":   sharedLevel,
	"flag-of-stage":  flagOfStage,
	"unstaged":       unstaged,
	"yes-or-nothing": yesOrNothing(levels("intubated", "no|yes")),
	"other-coding":   doubtful(otherCoding),
	"known-wording":  doubtful(wording("insured", "no|yes", "nein|ja")),
	"local-wording":  doubtful(wording("arrival", "walking|ambulance|helicopter", "walking|by ambulance|by air")),

	"other-case":        renamed("Heart rate", "Heart Rate"),
	"other-punctuation": renamed("Resp. rate", "resp_rate"),
	"other-litre":       renamed("Urea (mmol/l)", "Urea [mmol/L]"),
	"other-language":    doubtful(renamed("height", "Körpergröße")),
	"other-unit":        doubtful(otherQuantity("Bilirubin (mg/l)", "Bilirubin (mg/dl)", 0.1)),
	"silent-unit":       doubtful(silentUnit),
	"skewed-unit":       doubtful(skewedUnit),
	"new-decimals":      newDecimals,
	"coded-gaps":        doubtful(codedGaps),
	"other-sign":        doubtful(otherQuantity("MONO#", "MONO%", 1.1)),
	"other-twins":       otherTwins,
	"other-encoding":    doubtful(otherEncoding),
}

// oddHeaders become a trait each. The headers in one string resemble each other.
var oddHeaders = []string{
	"CRP (mg/l)", "Länge [cm]", "体重|身高", "6min walk", "pain, at rest", "Pulse\npressure", "Tumour size", "Total", "prediction", "hospital",
	"patient_weight", "uric_acid", "Barthel index", "Lymph node number", "Na|K", "T|N", "in|out", "x|y", "SOFA day 1|SOFA day 3",
	"CD8+|CD8-", "NEUT#|NEUT%", "QRS|qrs.", "a.b|a_b", "ΔP|P", "e'|E/e'", "Lymph (%)|Lymph (abs)", "Pain (rest)|Pain (walk)",
	"Weight (kg)|Weight", "Mass|Mass (kg)", "Waist (cm)|waist", "Hip (cm)|HIP", "Tmax|tmax",
}

func init() {
	for _, headers := range oddHeaders {
		inputTraits["header "+strings.ReplaceAll(headers, "\n", " ")] = func(w *World) {
			for header := range strings.SplitSeq(headers, "|") {
				normal(header, 50, 10, pick(w, "%.0f", "%.1f"))(w)
			}
			w.Styles[w.partner()].isReversed = true
		}
	}
}

func numbers(header, format string, value func(w *World, site int) float64) trait {
	return func(w *World) {
		w.addEffect(w.addNumbers(header, Input, format, func(row int) float64 { return value(w, w.sites[row]%Hospitals) }))
	}
}

func normal(header string, mean, sd float64, format string) trait {
	return numbers(header, format, func(w *World, _ int) float64 { return w.gauss(mean, sd) })
}

func choice(header, format string, values ...float64) trait {
	return numbers(header, format, func(w *World, _ int) float64 { return pick(w, values...) })
}

// levels returns a category whose levels, which bars separate, are equally common.
func levels(header, texts string) trait {
	all := strings.Split(texts, "|")
	return func(w *World) {
		w.addEffect(w.addLevels(header, Input, all, func(int) int { return w.random.IntN(len(all)) }))
	}
}

// doubtful lets a reader refuse the last column of a trait.
func doubtful(t trait) trait {
	return func(w *World) {
		t(w)
		w.doubt(w.last())
	}
}

func ordered(t trait) trait {
	return func(w *World) {
		t(w)
		w.last().IsOrdered = true
	}
}

// unknownLast returns an ordered category whose last level means unknown.
func unknownLast(t trait) trait {
	return func(w *World) {
		ordered(t)(w)
		w.last().Unranked = 1
	}
}

// rare returns a category whose last level only a few patients have, all at the first hospital.
func rare(header, texts string, patients int) trait {
	all := strings.Split(texts, "|")
	return func(w *World) {
		w.addEffect(w.addLevels(header, Input, all, func(row int) int {
			if row < patients {
				return len(all) - 1
			}
			return w.random.IntN(len(all) - 1)
		}))
		w.IsApproximate = true
	}
}

func ownLevel(w *World) {
	site := w.partner()
	w.addEffect(w.addLevels("device", Input, []string{"mask", "tube", "ecmo"}, func(row int) int {
		return w.random.IntN(2 + indicator(w.sites[row] == site))
	}))
}

// levelAtTwo adds a common level that only the proposer and one partner have.
func levelAtTwo(w *World) {
	site := w.partner()
	w.addEffect(w.addLevels("reason", Input, []string{"asthma", "fracture", "shock"}, func(row int) int {
		return w.random.IntN(2 + indicator(w.sites[row] == 0 || w.sites[row] == site))
	}))
}

// silentUnit adds a number that a partner has in another unit, under the same header.
func silentUnit(w *World) {
	numbers("creatinine", "%.2f", func(w *World, _ int) float64 { return w.logNormal(0.1, 0.3) })(w)
	factor := pick(w, 88.4, 10, 0.1)
	w.last().cellAt[w.partner()] = func(x float64) string { return fmt.Sprintf("%.4f", factor*x) }
}

// skewedUnit is silentUnit for a marker whose values span several decades.
func skewedUnit(w *World) {
	numbers("troponin", "%.5f", func(w *World, _ int) float64 { return w.logNormal(-3, 1.6) })(w)
	w.last().cellAt[w.partner()] = func(x float64) string { return fmt.Sprintf("%.2f", 1000*x) }
}

// newDecimals adds a number with three decimals, which the new patients' file has between semicolons.
func newDecimals(w *World) {
	normal("potassium", 4.2, 0.5, "%.3f")(w)
	w.Styles[New].separator = ";"
}

// codedGaps adds a number that a third of a partner's patients lack, and for which its export has a code.
func codedGaps(w *World) {
	normal("sodium", 139, 4, "%.0f")(w)
	site := w.partner()
	w.last().gapAt[site] = pick(w, "999", "-9999", "0", "-1", "8888")
	for _, row := range w.Rows(site) {
		if row%3 == 0 {
			w.last().Values[row] = math.NaN()
		}
	}
}

// alleles adds levels that differ only in letter case, which no style may change.
func alleles(w *World) {
	doubtful(levels("genotype", "AA|Aa|aa"))(w)
	c := w.last()
	for site := range c.cellAt {
		c.cellAt[site] = func(x float64) string { return c.Levels[int(x)] }
	}
}

func outlier(w *World) {
	numbers("lactate", "%.1f", func(w *World, _ int) float64 { return w.logNormal(0.5, 0.4) })(w)
	w.last().Values[w.random.IntN(len(w.sites))] = pick(w, 180., 25000)
}

// handTyped adds numbers such as 4.250 beside a partner's decimal commas. One of them is written with a decimal point.
func handTyped(w *World) {
	normal("ntprobnp", 4200, 700, "%.0f")(w)
	site := w.partner()
	s := &w.Styles[site]
	s.separator, s.hasDecimalComma, s.groupsThousands = ";", true, true

	typed := w.last().Values[w.Rows(site)[0]]
	w.last().cellAt[site] = func(x float64) string {
		if x != typed {
			return ""
		}
		return fmt.Sprintf("%.1f", x)
	}
}

// carriers adds a marker that is tiny in all but 3 % of the patients.
func carriers(w *World) {
	w.addEffect(w.addNumbers("antigen", Input, "%.2f", func(row int) float64 {
		if row%33 == 0 {
			return 25 + 20*w.random.Float64()
		}
		return 0.01 + w.logNormal(-3, 0.6)
	}))
}

// shockLiver adds two unrelated enzymes, both of which are extreme in one of the proposer's patients.
func shockLiver(w *World) {
	row := w.random.IntN(30)
	for _, header := range []string{"ast", "alt"} {
		numbers(header, "%.1f", func(w *World, _ int) float64 { return w.logNormal(3.4, 0.4) })(w)
		w.last().Values[row] = pick(w, 6100., 9200)
	}
}

// limitOfDetection adds an input that is written <5 below that limit, which counts as its true value.
func limitOfDetection(w *World) {
	mean := pick(w, 1.5, 2.2, 3.2)
	numbers("troponin", "%.0f", func(w *World, _ int) float64 { return max(5, w.logNormal(mean, 0.9)) })(w)
	for site := range w.Styles {
		w.last().cellAt[site] = textWhere("<5", func(x float64) bool { return x == 5 })
	}
}

func textWhere(text string, is func(x float64) bool) func(float64) string {
	return func(x float64) string {
		if is(x) {
			return text
		}
		return ""
	}
}

func total(w *World) {
	part := func(int) float64 { return float64(1 + w.random.IntN(5)) }
	eye := w.addEffect(w.addNumbers("gcs_eye", Input, "%.0f", part))
	motor := w.addEffect(w.addNumbers("gcs_motor", Input, "%.0f", part))
	w.doubt(eye, motor, w.addNumbers("gcs", Input, "%.0f", func(row int) float64 { return eye.Values[row] + motor.Values[row] }))
}

func indicators(w *World) {
	order := w.random.Perm(len(w.sites))
	for ward := range 3 {
		isThere := func(row int) float64 { return float64(indicator(order[row]%3 == ward)) }
		w.doubt(w.addEffect(w.addNumbers(fmt.Sprint("ward_", ward), Input, "%.0f", isThere)))
	}
}

// sharedLevel adds two results that the same patients lack. Each says something that the other does not.
func sharedLevel(w *World) {
	order := w.random.Perm(len(w.sites))
	for _, header := range []string{"egfr_mutation", "alk_fusion"} {
		w.addEffect(w.addLevels(header, Input, []string{"negative", "not tested", "positive"}, func(row int) int {
			if order[row]%3 == 0 {
				return 1
			}
			return pick(w, 0, 2)
		}))
	}
	w.IsApproximate = true
}

// flagOfStage adds a stage, and a flag for its highest level. A model may do without the flag.
func flagOfStage(w *World) {
	ordered(levels("uicc", "I|II|III|IV"))(w)
	stages := w.last().Values
	w.doubt(w.addLevels("metastases", Input, []string{"no", "yes"}, func(row int) int { return indicator(stages[row] == 3) }))
}

// unstaged adds a stage, and a flag for its highest level, at which some patients have only the flag. A model needs both.
func unstaged(w *World) {
	ordered(levels("figo", "I|II|III|IV"))(w)
	stages := w.last().Values
	w.addLevels("spread", Input, []string{"no", "yes"}, func(row int) int { return indicator(stages[row] == 3) })
	for row, stage := range stages {
		if stage == 3 && row%3 == 0 {
			stages[row] = math.NaN()
		}
	}
	w.IsApproximate = true
}

// yesOrNothing lets a partner write the first of a trait's two levels as an empty cell.
func yesOrNothing(t trait) trait {
	return func(w *World) {
		doubtful(t)(w)
		w.last().isComplete = true
		w.last().cellAt[w.partner()] = textWhere(" ", func(x float64) bool { return x == 0 })
	}
}

// otherCoding adds a flag that a partner codes 1 and 2 instead of 0 and 1, or the other way round.
func otherCoding(w *World) {
	codings := pick(w, [2]string{"0|1", "1|2"}, [2]string{"1|2", "0|1"})
	wording("shock", codings[0], codings[1])(w)
}

// wording returns a category for whose levels a partner has texts of its own.
func wording(header, texts, own string) trait {
	return func(w *World) {
		levels(header, texts)(w)
		w.last().cellAt[w.partner()] = func(x float64) string { return strings.Split(own, "|")[int(x)] }
	}
}

// renamed returns a number for which a partner has a header of its own.
func renamed(header, own string) trait {
	return func(w *World) {
		normal(header, 80, 12, "%.0f")(w)
		w.last().headerAt[w.partner()] = own
	}
}

// otherQuantity returns a number in whose place a partner and the new patients have a multiple, as their header shows.
func otherQuantity(header, own string, factor float64) trait {
	return func(w *World) {
		numbers(header, "%.0f", func(w *World, _ int) float64 { return 10 * math.Ceil(w.logNormal(2, 0.6)) })(w)
		for _, site := range []int{w.partner(), New} {
			w.last().headerAt[site] = own
			w.last().cellAt[site] = func(x float64) string { return fmt.Sprintf("%.0f", factor*x) }
		}
	}
}

// otherTwins adds two similar headers, which a partner spells otherwise.
func otherTwins(w *World) {
	site := w.partner()
	own := pick(w, []string{"BP (Sys)", "BP (Dia)"}, []string{"BP sys", "BP dia"}, []string{"BP (systolic)", "BP (diastolic)"})
	for i, header := range []string{"BP (sys)", "BP (dia)"} {
		doubtful(normal(header, 100, 15, "%.0f"))(w)
		w.last().headerAt[site] = own[i]
	}
}

// otherEncoding adds a number with a Chinese header, and lets a partner write its file in UTF-16.
func otherEncoding(w *World) {
	normal("收缩压", 130, 15, "%.0f")(w)
	w.Styles[w.partner()].isUTF16 = true
}
