// Package result holds the answers of package analysis as plain data, under R's names. Start with [Answer], whose JSON form is an
// entry of results.json. Package analysis has an alias for each type of an answer.
//
// An Answer contains everything that the hospitals have computed. Call [Answer.Protected] before showing it to anybody else: it
// suppresses counts below [MinCount], and the further cells from which they would follow. Since survival curves are then
// estimated again from merged intervals, the estimators are here: Kaplan–Meier with Greenwood's variance, and Aalen–Johansen for
// competing risks (1978, Scandinavian Journal of Statistics 5, 141). See [Curves].
package result
