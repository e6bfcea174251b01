# Prints, as JSON, the survival data sets of the installed packages among survival, MASS, KMsurv and TH.data, each with R's curves at
# the times that papers report, its Cox model, and that model's risks for an average patient.
library(survival)

years <- function(year, ...) round(year * c(...))
sets <- list( # package, data set, time, event, group, covariates, times
  list("survival", "lung", "time", "status == 2", "sex", "age + sex + ph.ecog", c(90, 180, 365, 730)),
  list("survival", "veteran", "time", "status", "trt", "karno + age + trt", c(30, 90, 180, 365)),
  list("survival", "colon", "time", "status", "rx", "age + nodes + obstruct", years(365.25, 1, 2, 3, 5, 7), "etype == 2"),
  list("survival", "pbc", "time", "status == 2", "edema > 0", "age + bili + albumin", years(365.25, 1, 3, 5, 8, 10)),
  list("survival", "rotterdam", "dtime", "death", "hormon", "age + nodes + pgr", years(365.25, 1, 3, 5, 10, 15)),
  list("survival", "gbsg", "rfstime", "status", "meno", "age + size + nodes", years(365.25, 1, 2, 3, 5)),
  list("survival", "flchain", "futime", "death", "sex", "age + kappa + lambda", years(365.25, 1, 3, 5, 10, 13)),
  list("survival", "mgus2", "futime", "death", "sex", "age + hgb + mspike", years(12, 1, 5, 10, 20, 25)),
  list("survival", "mgus", "futime", "death", "sex", "age + hgb", years(365.25, 5, 10, 20, 30)),
  list("survival", "myeloid", "futime", "death", "trt", "trt + sex", years(365.25, 0.5, 1, 2, 3, 5)),
  list("survival", "nwtco", "edrel", "rel", "histol", "histol + stage + age", years(365.25, 1, 2, 5, 10, 15)),
  list("survival", "nafld1", "futime", "status", "male", "age + male + bmi", years(365.25, 1, 5, 10, 15)),
  list("survival", "udca1", "futime", "status", "trt", "trt + bili + riskscore", years(365.25, 1, 2, 3, 4)),
  list("survival", "retinopathy", "futime", "status", "trt", "trt + age + risk", years(12, 1, 2, 3, 5)),
  list("survival", "stanford2", "time", "status", "age > 45", "age + t5", years(365.25, 0.25, 1, 3, 5)),
  list("survival", "rats", "time", "status", "rx", "rx", c(60, 80, 100)),
  list("survival", "transplant", "futime", "event == 'ltx'", "sex", "age + year", c(30, 90, 180, 365, 730)),
  list("survival", "myeloma", "futime", "death", "year > 80", "year", years(365.25, 1, 2, 5, 10)),
  list("MASS", "Melanoma", "time", "status == 1", "ulcer", "sex + thickness + ulcer", years(365.25, 1, 3, 5, 10)),
  list("MASS", "Aids2", "death - diag", "status == 'D'", "age > 40", "age", years(365.25, 0.5, 1, 2, 3, 5)),
  list("TH.data", "GBSG2", "time", "cens", "horTh", "horTh + pnodes + progrec", years(365.25, 1, 2, 3, 5)),
  list("TH.data", "wpbc", "time", "status == 'R'", "tsize > 2.5", "tsize + pnodes", years(12, 1, 2, 5, 8)),
  list("KMsurv", "bmt", "t2", "d3", "group == 2", "z1 + z8", years(365.25, 0.5, 1, 2, 3, 5)),
  list("KMsurv", "kidtran", "time", "delta", "gender", "age + gender + race", years(365.25, 1, 3, 5, 8)),
  list("KMsurv", "larynx", "time", "delta", "stage > 2", "stage + age", c(1, 2, 3, 5)),
  list("KMsurv", "std", "time", "rinfct", "race", "age + yschool + npartner", years(365.25, 0.5, 1, 2, 3)),
  list("KMsurv", "bfeed", "duration", "delta", "smoke", "smoke + poverty + yschool", c(4, 12, 26, 52)),
  list("KMsurv", "pneumon", "chldage", "hospital", "urban", "mthage + nsibs + urban", c(3, 6, 12)),
  list("KMsurv", "burn", "T3", "D3", "Z1", "Z1 + Z4", c(7, 14, 28)),
  list("KMsurv", "alloauto", "time", "delta", "type", "type", c(6, 12, 24, 36)))

load_set <- function(package, name) {
  if (package != "TH.data" && package != "KMsurv") return(getExportedValue(package, name))
  get(data(list = name, package = package, envir = environment()))
}

curve <- function(formula, d, times) {
  s <- summary(survfit(formula, d), times = times)
  data.frame(strata = if (is.null(s$strata)) "all" else as.character(s$strata), time = s$time, risk = s$n.risk, estimate = s$surv,
             se = s$std.err, low = s$lower, high = s$upper)
}

set.seed(1)
found <- lapply(Filter(function(s) nzchar(system.file(package = s[[1]])), sets), function(s) {
  raw <- load_set(s[[1]], s[[2]])
  column <- function(text) eval(str2lang(text), raw)
  covariates <- lapply(strsplit(s[[6]], " + ", fixed = TRUE)[[1]], function(name) {
    as.numeric(if (is.character(raw[[name]])) factor(raw[[name]]) else raw[[name]])
  })
  names(covariates) <- paste0("x", seq_along(covariates))
  d <- data.frame(time = column(s[[3]]), died = as.numeric(column(s[[4]])), arm = as.integer(factor(column(s[[5]]))) - 1, covariates)
  d <- na.omit(if (length(s) > 7) d[column(s[[8]]), ] else d)
  d <- d[sample(nrow(d)), ]

  fit <- coxph(reformulate(names(covariates), "Surv(time, died)"), d)
  average <- as.data.frame(as.list(round(colMeans(d[names(covariates)]))))
  risks <- summary(survfit(fit, average), times = s[[7]])
  list(name = s[[2]], columns = as.list(d), times = s[[7]], all = curve(Surv(time, died) ~ 1, d, s[[7]]),
       arms = curve(Surv(time, died) ~ arm, d, s[[7]]), terms = data.frame(estimate = unname(coef(fit)), se = unname(sqrt(diag(vcov(fit))))),
       average = as.list(average), risks = data.frame(time = risks$time, risk = risks$n.risk, estimate = 1 - risks$surv, se = risks$std.err))
})
cat(jsonlite::toJSON(found, digits = NA, auto_unbox = TRUE, na = "null"))
