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

# Ordered factors and columns of two numbers are coded as in R, whichever hospital has which value.
b <- data.frame(age = 3:4, sex = c(2, NA), pain = a$pain, race = a$race)
stopifnot(identical(consilium:::coding_flags(list(cbind(a, sex = 1), b, "c.csv")), c("--ordered", "pain", "--numeric", "sex")))

# Imputations that were made in R are not mistaken for a data frame.
imp <- structure(list(), class = "mids")
refusal <- tryCatch(consilium:::questions(quote(list(with(imp, lm(bmi ~ age)))), environment(), "lm"), error = conditionMessage)
stopifnot(grepl("imputed in R", refusal))

# A stored study after a change, and a name of several studies, are warnings.
says <- function(json) c("sh", "-c", paste("echo", shQuote(json)), "sh")
warned <- function(call) tryCatch(call, warning = conditionMessage)
stored <- says('{"questions":["lm"],"proposed":false,"asked":"2026-03-03","changes":["The members have changed since."]}')
stopifnot(grepl("2026-03-03. The members", warned(ask(list(program = stored), lm(days ~ age), purpose = "A test."))),
          identical(warned(consilium:::run(says('{"namesakes":[{"note":"A later study."}]}'), "study")), "A later study."))
