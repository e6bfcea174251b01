# The answers of a study by title, and where the study stands. models says for each where the program finds its model.
answers <- function(found, now, program, models) {
  list <- Map(function(a, where) {
    kind <- if (length(a$terms)) "consilium_fit"
    structure(c(a, list(hospitals = unlist(found$hospitals), program = program, where = where)), class = c(kind, "consilium_answer"))
  }, found$answers, models)
  names(list) <- vapply(found$answers, `[[`, "", "title")
  structure(list, now = now, class = "consilium_study")
}

print.consilium_study <- function(x, ...) {
  now <- attr(x, "now")
  cat(now$name, ": ", if (is.null(now$now)) now$state else now$now, "\n", sep = "")
  for (title in names(x)) {
    cat("\n# ", title, "\n", sep = "")
    print(x[[title]], ...)
  }
  invisible(x)
}

print.consilium_answer <- function(x, ...) {
  cat(x$text)
  invisible(x)
}

print.consilium_fit <- function(x, digits = max(3, getOption("digits") - 3), ...) {
  d <- as.data.frame(x)
  cat(x$question, "\n", format(x$rows$told, big.mark = ","), " patients of ", paste(x$hospitals, collapse = ", "), "\n", sep = "")
  letter <- if (is_t(x)) "t" else "z"
  table <- as.matrix(d[c("estimate", "std.error", "statistic", "p.value")])
  dimnames(table) <- list(d$term, c("Estimate", "Std. Error", paste(letter, "value"), paste0("Pr(>|", letter, "|)")))
  printCoefmat(table, digits = digits, signif.legend = FALSE, ...)
  ratio <- grep("[.]ratio$", names(d), value = TRUE)
  if (length(ratio)) {
    table <- as.matrix(d[d$term != "(Intercept)", c(ratio, "ratio.low", "ratio.high")])
    dimnames(table) <- list(setdiff(d$term, "(Intercept)"), c(sub("[.]", " ", ratio), "2.5 %", "97.5 %"))
    print(table, digits = 3)
  }
  cat(strwrap(unlist(x$remarks)), sep = "\n")
  invisible(x)
}

# The main table under R's names. Counts that readers do not see are NA here, and <5 where they are printed.
as.data.frame.consilium_answer <- function(x, ...) {
  if (!is.null(x$refused)) fail("no_answer", x$refused)
  if (length(x$terms)) return(rows(lapply(x$terms, function(t) t[c("term", setdiff(names(t), c("term", "factors")))])))
  if (!length(x$counts)) {
    d <- rows(if (length(x$table)) x$table else x$curve)
    counts <- intersect(names(d), c("n", "missing", "n.risk", "n.event", "n.censor"))
  } else {
    d <- expand.grid(lapply(x$levels, unlist), stringsAsFactors = FALSE)
    names(d) <- unlist(x$names)
    d$n <- unlist(lapply(seq_along(x$levels[[2]]), function(column) lapply(x$counts, `[[`, column)))
    counts <- "n"
  }
  for (name in counts) d[[name]] <- suppressWarnings(as.numeric(d[[name]]))
  d
}

column <- function(x, name) {
  d <- as.data.frame(x)
  stats::setNames(as.numeric(d[[name]]), d$term)
}

is_t <- function(x) !is.null(x$glance$df.residual) && x$kind == "lm"

coef.consilium_fit <- function(object, ...) column(object, "estimate")

nobs.consilium_answer <- function(object, ...) object$rows$used

logLik.consilium_fit <- function(object, ...) {
  g <- object$glance
  if (is.null(g$logLik)) fail("no_answer", "this fit has no likelihood")
  structure(g$logLik, df = round(g$AIC / 2 + g$logLik), nobs = nobs(object), class = "logLik")
}

# Where the hospitals have opened variances alone, NA stands beside the diagonal: a contrast is then NA, and not wrong.
vcov.consilium_fit <- function(object, ...) {
  se <- column(object, "std.error")
  v <- matrix(NA_real_, length(se), length(se), dimnames = list(names(se), names(se)))
  if (length(object$covariance)) v[] <- unlist(lapply(unlist(object$covariance, FALSE), or_na)) else diag(v) <- se^2
  v
}

# Wald's, as in the results of the study.
confint.consilium_fit <- function(object, parm, level = 0.95, ...) {
  half <- (1 - level) / 2
  if (level == 0.95) {
    ci <- cbind(column(object, "conf.low"), column(object, "conf.high"))
  } else {
    q <- if (is_t(object)) qt(1 - half, object$glance$df.residual) else qnorm(1 - half)
    ci <- coef(object) + outer(column(object, "std.error"), c(-q, q))
  }
  colnames(ci) <- paste(format(100 * c(half, 1 - half), trim = TRUE, digits = 3), "%")
  if (missing(parm)) ci else ci[parm, , drop = FALSE]
}

# Types and their defaults are R's: the link of a glm, the linear predictor of a coxph.
predict.consilium_answer <- function(object, newdata, type = c("link", "response", "lp", "risk"), ...) {
  if (!is.null(object$refused)) fail("no_answer", object$refused)
  if (is.null(object$model)) fail("no_model", paste("the answer to", object$question, "is no formula for new patients"))
  type <- if (missing(type)) { if (object$kind %in% c("glm", "coxph")) "link" else "response" } else match.arg(type)
  text <- utils::capture.output(write.csv(newdata, row.names = FALSE, na = ""))
  found <- run(object$program, c("predict", "-", object$where), text)
  p <- vapply(found$predictions, or_na, 0)
  if (anyNA(p)) warning(sum(is.na(p)), " of ", length(p), " patients have no prediction: the study had nobody like them", call. = FALSE)
  if (type %in% c("response", "risk") || object$model$scale == "value") return(p)
  if (object$model$scale == "probability") qlogis(p) else log(p)
}

tidy.consilium_fit <- function(x, conf.int = FALSE, conf.level = 0.95, exponentiate = FALSE, ...) {
  d <- as.data.frame(x)[c("term", "estimate", "std.error", "statistic", "p.value")]
  if (conf.int) d[c("conf.low", "conf.high")] <- confint(x, level = conf.level)
  if (exponentiate) for (name in intersect(names(d), c("estimate", "conf.low", "conf.high"))) d[[name]] <- exp(d[[name]])
  d
}

glance.consilium_answer <- function(x, ...) as.data.frame(lapply(x$glance, or_na))

or_na <- function(x) if (is.null(x)) NA_real_ else as.numeric(x)

# A data frame of rows that may lack some columns.
rows <- function(list, columns = unique(unlist(lapply(list, names)))) {
  values <- lapply(columns, function(name) unlist(lapply(list, function(row) if (is.null(row[[name]])) NA else row[[name]])))
  names(values) <- columns
  if (!length(list)) values[] <- list(character())
  as.data.frame(values, optional = TRUE, stringsAsFactors = FALSE)
}
