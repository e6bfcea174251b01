# Writes calls.json: R's answers to calls as people type them, on the invented ward. Run it in this folder.
library(survival)
library(MASS)
library(nnet)
library(lme4)
files <- file.path("../../../internal/test/cases/ward", paste0(c("aachen", "bern", "chur", "dresden"), ".csv"))
ward <- do.call(rbind, lapply(files, function(f) cbind(read.csv(f, na.strings = c("", "NA")), hospital = f)))
ward$smoker <- factor(ward$smoker, c("never", "former", "current"))
ward$arm <- factor(ward$arm, c("usual", "new"))
ward$pain <- factor(ward$pain, c("none", "mild", "moderate", "severe"))
ward$readmitted <- factor(ward$readmitted)

exact <- c(
  'glm(formula = readmitted ~ age + sex, data = ward, family = "binomial", na.action = na.omit)',
  'summary(stats::glm(bmi ~ age, gaussian, ward))',
  'lm(log(hba1c) ~ I(age/10) + I((age - 60)^2) + I(bmi > 30), ward)',
  'lm(bmi ~ log(days) + sqrt(age), data = subset(ward, age >= 50))',
  'lm(bmi ~ (age + sex + arm)^2 - sex:arm, ward)',
  'lm(bmi ~ arm/age, ward)',
  'lm(bmi ~ age + smoker - 1, ward)',
  'glm(readmitted ~ 0 + arm*age, binomial, ward)',
  'glm(readmitted ~ cut(age, c(0, 60, 75, Inf)) + relevel(smoker, ref = "former"), binomial, ward)',
  'lm(bmi ~ cut(hba1c, breaks = c(3, 6.5, 8, 20), right = FALSE, include.lowest = TRUE), ward)',
  'lm(bmi ~ factor(visits) + sex, ward, subset = visits %in% 1:3)',
  'lm(bmi ~ factor(visits, levels = 3:1)*sex, ward)',
  'lm(bmi ~ smoker, ward, subset = smoker != "never" & (sex == "male" | age > 50))',
  'glm(died ~ arm, poisson, ward, offset = log(days))',
  'coxph(Surv(time = days/365.25, event = died) ~ I(age/10) + arm + strata(hospital), ward, method = "breslow")',
  'coxph(Surv(days) ~ age + arm + strata(hospital), ward)',
  'coxph(Surv(visits/2, days/365.25, died) ~ age + strata(hospital), ward)',
  'lmer(bmi ~ age + sex + (1 | hospital), ward, REML = FALSE)',
  'lmer(days ~ age + (1 | hospital), ward, REML = FALSE, verbose = 0)',
  'glmer(died ~ sex + (1 | hospital), ward, binomial, nAGQ = 25)',
  'polr(pain ~ age + factor(sex), data = ward, Hess = TRUE)',
  'polr(pain ~ age + sex, ward, weights = visits, Hess = TRUE)',
  'multinom(pain ~ age + sex, ward, weights = visits, trace = FALSE)',
  'lm(bmi ~ age + sex, ward, weights = weight, robust = FALSE)',
  'lm(bmi ~ age, ward, weights = sqrt(months), robust = FALSE)',
  'glm(died ~ age + sex, fam = binomial, ward, weights = visits, robust = FALSE)',
  'coxph(Surv(days, died) ~ age + strata(hospital), ward, weights = visits + 1, robust = FALSE)',
  'glm(cbind(visits, age - visits) ~ sex + bmi, binomial, ward)',
  'glm(visits/age ~ sex + bmi, binomial, ward, weights = age)',
  'glmer(cbind(visits, age - visits) ~ sex + (1 | hospital), ward, binomial, nAGQ = 25)',
  'coxph(Surv(days, died) ~ age*strata(sex) + strata(hospital), ward)',
  'lm(bmi ~ age + hba1c - 1, ward)',
  'multinom(readmitted ~ age + sex, ward)',
  'lm(bmi ~ 0 + sex:arm, ward)',
  'glm(visits ~ 0 + age + offset(log(months)), poisson, ward)',
  'glm(died ~ I(age - 70) - 1, binomial, ward)',
  'lm(bmi ~ ordered(pain)*sex + ordered(smoker):age + age, ward)',
  'lm(bmi ~ ordered(pain)*age - 1, ward)',
  'glm(died ~ factor(visits, ordered = TRUE), binomial, ward, subset = visits < 5)',
  'lm(bmi ~ unclass(pain) + as.numeric(smoker), ward)',
  'lm(bmi ~ smoker*sex, ward, subset = smoker != "never" | sex == "male")')
approximate <- c(
  'coxph(Surv(days, died) ~ age + arm + strata(sex), ward)',
  'coxph(Surv(days/30.4, died) ~ age + strata(sex, arm), ward)',
  'coxph(Surv(days, died) ~ age + strata(pain), ward)',
  'coxph(Surv(days) ~ age + arm, ward)',
  'coxph(Surv(visits*150, days, died) ~ age + arm, ward, subset = days > visits*150)',
  'coxph(Surv(age*5, days, died) ~ arm + strata(sex), ward)',
  'coxph(Surv(visits, died) ~ age + arm, ward, subset = visits > 0, ties = "breslow")',
  'coxph(Surv(days, died) ~ age, ward, subset = bmi > 33)',
  'coxph(Surv(days, died) ~ (age + arm)*strata(sex), ward)',
  'coxph(Surv(days, died) ~ age*strata(visits), subset(ward, visits < 3))',
  'coxph(Surv(days, died) ~ age:strata(arm), ward)',
  'coxph(Surv(sqrt(days)/10, died) ~ age + arm, ward)',
  'coxph(Surv(sqrt(visits*150), sqrt(days), died) ~ age + arm, ward)')
tests <- c(
  't.test(bmi ~ sex, data = ward)',
  't.test(hba1c ~ arm, ward, var.equal = TRUE)',
  't.test(age ~ visits, ward, subset = visits %in% c(1, 3))',
  'wilcox.test(bmi ~ sex, data = ward)',
  'wilcox.test(age ~ arm, ward, correct = FALSE)',
  'survdiff(Surv(days) ~ arm, ward)',
  'survdiff(Surv(days, died) ~ arm + sex, ward)',
  'survdiff(Surv(days, died) ~ visits, ward, subset = visits < 3 & visits > 0)',
  'survdiff(Surv(days, died) ~ arm + strata(sex), ward)',
  'survdiff(Surv(days, died) ~ pain + strata(age), ward)',
  'survdiff(Surv(sqrt(days), died) ~ arm, ward)',
  'with(ward, chisq.test(table(smoker, readmitted)))')
curves <- c(
  sprintf('survfit(Surv(days, died) ~ arm, ward, conf.type = "%s")', c("log", "log-log", "plain", "logit", "arcsin")),
  'survfit(Surv(days*months, died) ~ 1, ward)',
  'survfit(Surv(days + sqrt(age), died) ~ sex, ward)')

fit <- function(call, tolerance) {
  e <- str2lang(call)
  if (!startsWith(call, "coxph")) e$robust <- NULL # R's default
  if (startsWith(call, "multinom")) e$reltol <- 1e-14
  k <- eval(e)
  aic <- if (inherits(k, c("lmerMod", "glm", "polr", "multinom"))) list(aic = AIC(k))
  if (identical(class(k), "lm") && !attr(terms(k), "intercept") && !grepl("smoker|pain", call)) aic <- list(rsquared = summary(k)$adj.r.squared)
  k <- if (inherits(k, "summary.glm")) coef(k) else if (inherits(k, "multinom")) {
    level <- if (length(k$lev) == 2) paste0(k$lev[2], ":") # R names the level only where there are several
    se <- sqrt(diag(vcov(k)))
    cbind(as.vector(t(coef(k))), "Std. Error" = setNames(se, paste0(level, names(se))))
  } else coef(summary(k))
  se <- k[, grep("^(Std. Error|se\\(coef\\))$", colnames(k))]
  c(list(call = call, tolerance = tolerance, terms = I(rownames(k)), estimates = I(unname(k[, 1])), errors = I(unname(se))), aic)
}
test <- function(call) {
  r <- eval(str2lang(call))
  list(call = call, test = if (inherits(r, "survdiff")) c(r$chisq, r$pvalue) else unname(c(r$statistic, r$p.value)))
}
curve <- function(call) {
  s <- summary(eval(str2lang(call)), times = c(100, 365, 900))
  list(call = call, curve = unname(cbind(s$surv, s$std.err, s$lower, s$upper)))
}
all <- c(lapply(curves, curve), lapply(exact, fit, 1e-3), lapply(approximate, fit, 0.25), lapply(tests, test))
writeLines(c("[", paste(sapply(all, jsonlite::toJSON, auto_unbox = TRUE, digits = I(9)), collapse = ",\n"), "]"), "calls.json")
