# Calls go to the program as they are written, and a rehearsal keeps the levels of factors.
library(consilium)
sent <- function(...) as.vector(consilium:::questions(substitute(list(...)), parent.frame(), c("glm", "table")))

y <- quote(died)
stopifnot(identical(sent(survival::survdiff(Surv(days, died) ~ arm, data = trial)), "survival::survdiff(Surv(days, died) ~ arm, data = trial)"),
          identical(sent(summary(glm(died ~ age, binomial))), "summary(glm(died ~ age, binomial))"),
          identical(sent(chisq.test(table(sex, died))), "chisq.test(table(sex, died))"),
          identical(sent(bquote(glm(.(y) ~ age, binomial))), "glm(died ~ age, binomial)"),
          identical(sent(paste0("glm(", y, " ~ age)")), "glm(died ~ age)"))

a <- data.frame(age = 1:2, race = factor(c(3, 1)), pain = ordered(c("none", "mild"), c("none", "mild")))
stopifnot(identical(consilium:::level_flags(list(a, "b.csv")), c("--levels", 'race=["1","3"]', "--levels", 'pain=["none","mild"]')))

# A coding that differs from R's is pointed out.
warned <- function(term) tryCatch({
  coded <- data.frame(sex = c(1, 2), died = c(0, 1), pain = ordered(c("mild", "severe")))
  consilium:::warn_of_coding(list(coded), list(list(terms = list(list(term = term)))))
  ""
}, warning = conditionMessage)
stopifnot(grepl("as.numeric(sex)", warned("age:sex2"), fixed = TRUE), grepl("polynomial", warned("painsevere")),
          warned("died1") == "", warned("sex") == "")

# Imputations that were made in R are not mistaken for a data frame.
imp <- structure(list(), class = "mids")
refusal <- tryCatch(consilium:::questions(quote(list(with(imp, lm(bmi ~ age)))), environment(), "lm"), error = conditionMessage)
stopifnot(grepl("imputed in R", refusal))
