// Package formula reads expressions that people write in a study as in R. Questions look like "coxph(Surv(days, died) ~ age +
// sex*arm + strata(hospital))". Conditions look like "age >= 18 and type != 'Typ 1'", and derived values like "weight /
// (height/100)^2".
//
// This package is a part of hospital-node. Its exported names are stable and are not extended. New programs should run studies through
// the hospital-node command or its Python and R clients.
//
// Package model/analysis interprets questions. Evaluate computes conditions and values over columns of numbers.
package formula
