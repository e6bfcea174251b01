// Package formula reads expressions that people write in a study as in R. Questions look like "coxph(Surv(days, died) ~ age +
// sex*arm + strata(hospital))". Conditions look like "age >= 18 and type != 'Typ 1'", and derived values like "weight /
// (height/100)^2".
//
// Package model/analysis interprets questions. Evaluate computes conditions and values over columns of numbers.
package formula
