# Without a hospital: the program is a command that prints a document, whatever it is asked.
library(consilium)
says <- function(text) {
  file <- tempfile()
  writeLines(text, file, useBytes = TRUE)
  c("sh", "-c", paste("cat", file), "sh")
}
class_of <- function(code) tryCatch({ code; "none" }, error = function(e) class(e)[1])
federation_that <- function(text) structure(list(home = "bern", program = says(text)), class = "consilium_federation")

refused <- '{"ok":false,"error":{"code":1,"kind":"refused","message":"Rejected by Chur: no ethics vote"},"state":"over"}'
stopifnot(class_of(study(federation_that(refused), "x")) == "consilium_refused",
          class_of(studies(federation_that("Permission denied"))) == "consilium_failed",
          class_of(studies(federation_that('{"error":{"kind":"unknown-study","message":"no"}}'))) == "consilium_unknown_study")

term <- function(name, estimate) {
  sprintf('{"term":"%s","estimate":%s,"std.error":0.25,"statistic":2,"p.value":0.0455,"conf.low":0.01,"conf.high":0.99,"odds.ratio":1.6487,
           "ratio.low":1.01,"ratio.high":2.69,"factors":[{"variable":"age"}]}', name, estimate)
}
answer <- gsub("\n *", "", sprintf('{"question":"glm(died ~ age, binomial)","kind":"glm","family":"binomial","rows":{"used":1601,"told":1600},
  "terms":[%s,%s],"covariance":[[0.0625,0.01],[0.01,null]],"glance":{"logLik":-100.5,"AIC":205},"remarks":["AUC 0.7."],"text":"x"}',
  term("(Intercept)", "0.30000000000000004"), term("age", "null")))
few <- '{"question":"table(a, b)","kind":"table","refused":"too few patients","text":"Not answered: too few patients.","rows":null}'
both <- '{"error":{"code":1,"kind":"refused","message":"some"},"questions":["glm","table"],"hospitals":["aachen","bern"],"answers":[%s,%s]}'
s <- rehearse(character(), Odds = glm(died ~ age, binomial), table(a, b), program = says(sprintf(both, answer, few)))
fit <- s$Odds
print(s)
stopifnot(identical(coef(fit), c(`(Intercept)` = 0.1 + 0.2, age = NA)), identical(nobs(fit), 1601L), attr(logLik(fit), "df") == 2,
          identical(unname(vcov(fit)), matrix(c(0.0625, 0.01, 0.01, NA), 2)), confint(fit)[1, 1] == 0.01,
          all.equal(unname(confint(fit, level = 0.9)[1, 2]), 0.3 + 0.25 * qnorm(0.95)),
          class_of(as.data.frame(s[["Question 2"]])) == "consilium_no_answer",
          class_of(predict(fit, data.frame(age = 1))) == "consilium_no_model")

# Residual degrees of freedom are the answer's, or follow from the number of parameters.
like <- function(...) utils::modifyList(fit, list(...))
stopifnot(df.residual(like(glance = list(df.residual = 7))) == 7, df.residual(like(kind = "lmer")) == 1599,
          df.residual(like(kind = "glm.nb")) == 1600, is.null(df.residual(like(kind = "coxph"))))

# Questions as they were written, computed, and as text.
q <- function(call) c(consilium:::questions(call, globalenv(), c("glm", "lm")))
outcome <- quote(died)
stopifnot(identical(q(quote(list(A = glm(died ~ age + sex * arm, binomial), bquote(glm(.(outcome) ~ age, binomial)), "lm(bmi ~ age)"))),
  c(A = "glm(died ~ age + sex * arm, binomial)", `Question 2` = "glm(died ~ age, binomial)", `Question 3` = "lm(bmi ~ age)")))
file <- consilium:::study_file(c(`A "b"` = "lm(bmi ~ age)"), NULL, "Who comes\nback?", NULL, NULL)
stopifnot(grepl('name = "who-comes-back"\npurpose = "Who comes\\nback?"', file, fixed = TRUE),
          grepl('"A \\"b\\"" = "lm(bmi ~ age)"', file, fixed = TRUE))
