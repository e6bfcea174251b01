// Package impute answers pool(with(mice(…), …)): multiple imputation by chained equations (van Buuren, Groothuis-Oudshoorn 2011)
// around lm, glm or coxph, pooled by Rubin's rules (1987) with Barnard and Rubin's degrees of freedom (1999).
//
// It reveals the number of missing values of each variable, the sums that fit each imputation model, and the sums of the question
// for each of the m completed tables. Imputed values never leave a hospital. So that differences between these sums do not
// identify the incomplete patients, each hospital weights its patients by a Bayesian bootstrap (Rubin 1981) in the imputation
// models, and in a study resamples a few patients and jitters the numbers in each completed table. This is a heuristic, not
// differential privacy.
package impute
