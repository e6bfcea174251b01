# The methods for curves and fits agree with R's own, given R's figures as an answer.
library(consilium)
class_of <- function(code) tryCatch({ code; "none" }, error = function(e) class(e)[1])
as_answer <- function(fields, program = NULL) {
  found <- jsonlite::fromJSON(jsonlite::toJSON(c(fields, title = "Q"), auto_unbox = TRUE, digits = NA, na = "null"), simplifyVector = FALSE)
  consilium:::answers(list(answers = list(found)), NULL, program, list(NULL))$Q
}
predicting <- function(p) c("sh", "-c", sprintf("echo '{\"predictions\":[%.17g]}'", p), "sh")
near <- function(a, b) isTRUE(all.equal(as.numeric(a), as.numeric(b), tolerance = 1e-9))

intervals <- as_answer(list(interpolated = TRUE, summary = data.frame(time = 150), curve = data.frame(strata = "all", time = c(100, 200),
  n.risk = c(100, 70), n.event = c(20, 14), n.censor = c(10, 6), estimate = c(0.8, 0.6), std.error = 0.04, conf.low = 0.5, conf.high = 0.9)))
stopifnot(near(summary(intervals)[c("time", "n.risk", "estimate")], c(150, 60, 0.7)),
          near(summary(intervals, times = c(0, 50, 200, 201))$n.risk, c(100, 85, 50)), nrow(summary(intervals, times = 999)) == 0,
          class_of(summary(intervals, extend = TRUE)) == "consilium_input")
grDevices::pdf(NULL)
plot(intervals, main = "One curve")

term <- data.frame(term = "age", estimate = 1, std.error = 0.5, statistic = 2, p.value = 0.05, conf.low = 0, conf.high = 2)
fit <- function(kind, ..., terms = term, program = NULL) as_answer(list(kind = kind, terms = terms, rows = list(used = 400), ...), program)
stopifnot(near(confint(fit("pool", terms = cbind(term, df = 7)), level = 0.99), 1 + c(-0.5, 0.5) * qt(0.995, 7)),
          class_of(confint(fit("logistf"), level = 0.99)) == "consilium_no_answer",
          class_of(confint(fit("confint"), level = 0.99)) == "consilium_no_answer",
          near(BIC(fit("lmer", glance = list(logLik.REML = -100))), 200 + 3 * log(400)),
          near(AIC(fit("logistf", glance = list(logLik = -100))), 202),
          near(deviance(fit("glm", glance = list(deviance = 12))), 12), class_of(deviance(fit("pool"))) == "consilium_no_answer",
          identical(deparse(formula(fit("pool", question = "pool(with(mice(m = 5), glm(a ~ b + c, binomial)))"))), "a ~ b + c"),
          near(coef(summary(fit("glm")))["age", "Std. Error"], 0.5))

counts <- fit("glm.nb", model = list(scale = "count"), program = predicting(exp(1.04)))
cox <- function(question, ...) {
  fit("coxph", question = question, model = list(scale = "hazard ratio", coefficients = data.frame(estimate = -2)), ...,
      program = predicting(exp(0.5)))
}
hazards <- cox("coxph(Surv(days, died) ~ age)", means = 1.75)
stratified <- cox("coxph(Surv(days, died) ~ age + strata(hospital))", means = 1.75)
warns <- function(value) tryCatch(is.null(value), warning = function(w) TRUE)
new <- data.frame(age = 1)
stopifnot(near(predict(counts, new), 1.04), near(predict(counts, new, type = "response"), exp(1.04)),
          near(predict(hazards, new), 0.75), near(predict(hazards, new, type = "risk", reference = "zero"), exp(2.5)),
          class_of(predict(counts, data.frame(age = c(1, NA)))) == "consilium_failed",
          class_of(predict(counts, new, se.fit = TRUE)) == "consilium_input",
          warns(predict(stratified, new)), !warns(predict(stratified, new, reference = "sample")), warns(predict(cox("coxph()"), new)),
          class_of(predict(counts, new, reference = "sample")) == "consilium_input")

file <- consilium:::study_file(c(Q = "lm(a ~ b)"), "n", "a </b>", NULL, NULL, privacy = 2, complete = "age")
stopifnot(grepl('purpose = "a </b>"', file, fixed = TRUE), grepl('complete = ["age"]', file, fixed = TRUE),
          grepl("[privacy]\nepsilon = 2\n", file, fixed = TRUE))

if (requireNamespace("survival", quietly = TRUE)) {
  km <- survival::survfit(survival::Surv(time, status) ~ sex, survival::lung)
  days <- as_answer(list(curve = data.frame(strata = rep(names(km$strata), km$strata), time = km$time, n.risk = km$n.risk,
    n.event = km$n.event, n.censor = km$n.censor, estimate = km$surv, std.error = km$surv * km$std.err, conf.low = km$lower,
    conf.high = km$upper)))
  got <- summary(days, times = c(1, 180, 365, 500))
  want <- summary(km, times = c(1, 180, 365, 500))
  stopifnot(near(got$estimate, want$surv), near(got$n.risk, want$n.risk), near(got$conf.low, want$lower), near(got$std.error, want$std.err))
  plot(days, conf.int = TRUE)

  cox <- survival::coxph(survival::Surv(time, status) ~ age, survival::lung)
  same <- fit("coxph", glance = list(logLik = cox$loglik[2], AIC = AIC(cox), nevent = cox$nevent))
  stopifnot(near(BIC(same), BIC(cox)), nobs(same) == cox$nevent)
}

# Interpolation within an interval in which most patients have the event comes with a warning; its end needs none.
point <- list(strata = "all", time = 90, n.risk = 360, n.event = 220, n.censor = 50, estimate = 0.34, std.error = 0.026, conf.low = 0.29,
              conf.high = 0.4)
steep <- structure(list(curve = list(point), interpolated = TRUE), class = c("consilium_curve", "consilium_answer"))
warns <- function(time) inherits(tryCatch(summary(steep, times = time), warning = identity), "warning")
stopifnot(warns(50), !warns(90))

# A study's curve is level until an interval starts. Inside one it has bounds, unless the node has evaluated that time.
visits <- as_answer(list(interpolated = TRUE, step = 1, summary = data.frame(strata = "all", time = 410, n.risk = 75, estimate = 0.77,
  std.error = 0.05, conf.low = 0.6, conf.high = 0.9), curve = data.frame(strata = "all", time = c(365, 500), start = c(365, 401),
  n.risk = c(100, 80), n.event = 20, n.censor = c(0, 60), estimate = c(0.8, 0.6), std.error = c(0.04, 0.05), conf.low = 0.5, conf.high = 0.9)))
got <- summary(visits, times = c(364, 365, 400, 410, 450))
stopifnot(near(got$estimate, c(1, 0.8, 0.8, 0.77, 0.7)), near(got$std.error, c(0, 0.04, 0.04, 0.05, 0.05)), near(got$n.risk[1:4], c(100, 100, 80, 75)),
          near(got$bound.low, c(NA, NA, NA, NA, 0.6)), near(got$bound.high[5], 0.8), NROW(summary(visits, times = 999)) == 0)
plot(visits)

# A tail hides its events and censorings, and has bounds and numbers at risk.
tail_point <- function(time, n.risk, low) list(strata = "all", time = time, start = time - 99, n.risk = n.risk, n.event = "<5",
  n.censor = "\u2026", estimate = 0.58, std.error = 0.05, conf.low = 0.4, conf.high = 0.7, bound.low = low, bound.high = 0.6)
plateau <- structure(list(interpolated = TRUE, step = 1, curve = list(tail_point(100, 60, 0.55), tail_point(200, 40, 0.5))),
                     class = c("consilium_curve", "consilium_answer"))
got <- summary(plateau, times = c(51, 150))
stopifnot(near(got$n.risk[1], 50), near(got$bound.low[2], 0.5), near(got$bound.high[2], 0.6))

stopifnot(near(predict(hazards, new, time = 365), exp(0.5)), class_of(predict(hazards, new, type = "lp", time = 365)) == "consilium_input")

file <- consilium:::study_file(c(Q = "lm(a ~ b)"), "n", "fold", NULL, NULL, helpers = "chur", reveals = c("bern", "chur"))
stopifnot(grepl('helpers = ["chur"]\nreveals = ["bern","chur"]\n[analysis]', file, fixed = TRUE))
