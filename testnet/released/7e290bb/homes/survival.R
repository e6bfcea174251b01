# Prints survival.json: R's Kaplan-Meier curves of the pooled tables. Run it in the folder of the unpacked homes.
library(survival)

columns <- c("age", "arm", "days", "died")
dresden <- setNames(read.csv2("dresden.csv")[c("Alter", "arm", "Tage", "Tod")], columns)
dresden$died <- unname(c(ja = "yes", nein = "no")[dresden$died])
pooled <- do.call(rbind, c(lapply(c("aachen.csv", "bern.csv", "chur.csv"), function(file) read.csv(file)[columns]), list(dresden)))
pooled <- pooled[which(pooled$age >= 18), ]

curves <- lapply(split(pooled, paste0("arm=", pooled$arm)), function(patients) {
  fit <- survfit(Surv(days, died == "yes") ~ 1, patients)
  steps <- summary(fit)
  list(n = fit$n, median = unname(steps$table["median"]), time = steps$time, estimate = steps$surv, std.error = steps$std.err)
})
writeLines(jsonlite::toJSON(curves, auto_unbox = TRUE, digits = 10))
