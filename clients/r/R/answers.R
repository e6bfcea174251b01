# The answers of a study by title, and where the study stands. models says for each where the program finds its model.
answers <- function(found, now, program, models) {
  list <- Map(function(a, where) {
    kind <- if (length(a$terms)) "consilium_fit" else if (length(a$curve)) "consilium_curve"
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
  printCoefmat(coefficient_table(x), digits = digits, signif.legend = FALSE, ...)
  ratio <- grep("[.]ratio$", names(d), value = TRUE)
  if (length(ratio)) {
    table <- as.matrix(d[d$term != "(Intercept)", c(ratio, "ratio.low", "ratio.high")])
    dimnames(table) <- list(setdiff(d$term, "(Intercept)"), c(sub("[.]", " ", ratio), "2.5 %", "97.5 %"))
    print(table, digits = 3)
  }
  cat(strwrap(unlist(x$remarks)), sep = "\n")
  invisible(x)
}

coefficient_table <- function(x) {
  d <- as.data.frame(x)
  letter <- if (any(is.finite(degrees_of_freedom(x)))) "t" else "z"
  table <- as.matrix(d[c("estimate", "std.error", "statistic", "p.value")])
  dimnames(table) <- list(d$term, c("Estimate", "Std. Error", paste(letter, "value"), paste0("Pr(>|", letter, "|)")))
  table
}

# coef(summary(fit)) is the table of coefficients, as in R.
summary.consilium_fit <- function(object, ...) {
  no_other_arguments(...)
  structure(list(coefficients = coefficient_table(object), fit = object), class = "consilium_summary")
}

print.consilium_summary <- function(x, ...) {
  print(x$fit, ...)
  invisible(x)
}

# An argument that R's own method has and this one lacks would change the result, so it is an error.
no_other_arguments <- function(...) {
  if (!...length()) return(invisible())
  given <- names(match.call(expand.dots = FALSE)$...)
  fail("input", paste("not supported here:", if (any(nzchar(given))) paste(given[nzchar(given)], collapse = ", ") else "further arguments"))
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

# Those of each term's t statistic; Inf where the statistic is normal.
degrees_of_freedom <- function(x) {
  if (identical(x$kind, "pool")) return(vapply(x$terms, function(term) if (is.null(term$df)) Inf else term$df, 0))
  if (is_linear(x) && !is.null(x$glance$df.residual)) x$glance$df.residual else Inf
}

is_linear <- function(x) identical(x$kind, "lm") || identical(x$kind, "confint") && !is.null(x$glance$sigma)

coef.consilium_fit <- function(object, ...) column(object, "estimate")

# As in R, the observations of a Cox model are its events, and those of polr and multinom the sum of the weights.
nobs.consilium_answer <- function(object, ...) {
  if (any(object$kind %in% c("polr", "multinom")) && !is.null(object$glance$nobs)) return(object$glance$nobs)
  if (identical(object$kind, "coxph") && !is.null(object$glance$nevent)) object$glance$nevent else object$rows$used
}

# That of an lmer is restricted, with two variances among its parameters. That of a logistf is penalised.
logLik.consilium_fit <- function(object, ...) {
  no_other_arguments(...)
  g <- object$glance
  value <- if (is.null(g[["logLik"]])) g[["logLik.REML"]] else g[["logLik"]]
  if (is.null(value)) fail("no_answer", "this fit has no likelihood")

  variances <- switch(c(object$kind, "")[1], lmer = 2, glmer = 1, 0)
  df <- if (is.null(g$AIC)) sum(!is.na(coef(object))) + variances else round(g$AIC / 2 + value)
  structure(value, df = df, nobs = nobs(object), class = "logLik")
}

deviance.consilium_fit <- function(object, ...) {
  if (is.null(object$glance[["deviance"]])) fail("no_answer", "this fit has no deviance")
  object$glance[["deviance"]]
}

# As in R, variances and cutpoints count as parameters and the theta of glm.nb does not. Other models have NULL there, too.
df.residual.consilium_fit <- function(object, ...) {
  if (!is.null(object$glance$df.residual)) return(object$glance$df.residual)
  if (identical(object$kind, "glm.nb")) return(nobs(object) - sum(!is.na(coef(object))))
  if (any(object$kind %in% c("polr", "lmer", "glmer"))) nobs(object) - attr(logLik(object), "df")
}

# The first formula in the question, also inside confint() or pool().
formula.consilium_answer <- function(x, ...) {
  find <- function(e) {
    if (!is.call(e)) return(NULL)
    if (identical(e[[1]], quote(`~`))) return(e)
    for (part in as.list(e)[-1]) if (!is.null(found <- find(part))) return(found)
  }
  found <- find(str2lang(x$question))
  if (is.null(found)) fail("no_answer", paste(x$question, "has no formula"))
  eval(found, globalenv())
}

# Where the hospitals have revealed variances alone, NA stands beside the diagonal: a contrast is then NA, and not wrong.
vcov.consilium_fit <- function(object, ...) {
  se <- column(object, "std.error")
  v <- matrix(NA_real_, length(se), length(se), dimnames = list(names(se), names(se)))
  if (length(object$covariance)) v[] <- unlist(lapply(unlist(object$covariance, FALSE), or_na)) else diag(v) <- se^2
  v
}

# At 95 % these are the study's intervals. At another level they are Wald's, so profile likelihood intervals have no other level.
confint.consilium_fit <- function(object, parm, level = 0.95, ...) {
  no_other_arguments(...)
  half <- (1 - level) / 2
  if (level == 0.95) {
    ci <- cbind(column(object, "conf.low"), column(object, "conf.high"))
  } else if (any(object$kind %in% c("confint", "logistf", "glmnet")) && !is_linear(object)) {
    fail("no_answer", paste("the intervals of", object$question, "are not Wald intervals, and the study computed them only at level 0.95"))
  } else {
    width <- qt(1 - half, degrees_of_freedom(object)) * column(object, "std.error")
    ci <- cbind(coef(object) - width, coef(object) + width)
  }
  colnames(ci) <- paste(format(100 * c(half, 1 - half), trim = TRUE, digits = 3), "%")
  if (missing(parm)) ci else ci[parm, , drop = FALSE]
}

# Types and their defaults are R's: the linear predictor of a regression, the response of a network. The reference of a hazard
# is as in predict.coxph. With a time, a Cox model without strata gives the probability of the event up to then,
# with the attributes bound.low and bound.high where that is interpolated.
predict.consilium_answer <- function(object, newdata, type = c("link", "response", "lp", "risk"), reference = "strata", ...,
                                     time = NULL, answers = character()) {
  no_other_arguments(...)
  if (!is.null(time) && !(is.numeric(time) && length(time) == 1 && missing(type) && missing(reference))) {
    fail("input", "time must be one number, and always gives a probability: leave out type and reference")
  }
  if (!is.null(object$refused)) fail("no_answer", object$refused)
  if (is.null(object$model)) fail("no_model", paste("the answer to", object$question, "cannot predict for new patients"))
  type <- if (missing(type)) { if (object$kind %in% c("nnet", "multinom", "polr")) "response" else "link" } else match.arg(type)
  is_hazard <- object$model$scale == "hazard ratio"
  if (!missing(reference) && !(is_hazard && isTRUE(reference %in% c("strata", "sample", "zero")))) {
    fail("input", "reference is for hazards: \"strata\", \"sample\" or \"zero\"")
  }

  text <- utils::capture.output(write.csv(newdata, row.names = FALSE, na = ""))
  flags <- c(object$where, if (!is.null(time)) c("--time", format(time, digits = 15)), sprintf("--answer=%s", answers))
  found <- run(object$program, c("predict", "-", "--plain", flags), text)
  p <- vapply(found$predictions, or_na, 0)
  if (length(p) != NROW(newdata)) { # an older node skips rows without values
    fail("failed", sprintf("the node returned %d predictions for %d rows: remove the rows without any value", length(p), NROW(newdata)))
  }
  if (anyNA(p)) warning(sum(is.na(p)), " of ", length(p), " patients have no prediction: the study had nobody like them", call. = FALSE)
  for (text in found$warnings) warning(text, call. = FALSE)
  for (name in intersect(c("bound.low", "bound.high"), names(found))) attr(p, name) <- vapply(found[[name]], or_na, 0)
  if (!is.null(time)) return(p)

  if (object$model$scale == "class") { # a matrix of probabilities, as nnet gives
    by_level <- unlist(lapply(found$probabilities, function(level) vapply(level, or_na, 0)))
    return(matrix(by_level, nrow = length(p), dimnames = list(NULL, unlist(found$levels))))
  }
  if (is_hazard) p <- p / exp(reference_score(object, reference))
  if (type %in% c("response", "risk") || object$model$scale == "value") return(p)
  if (object$model$scale == "probability") qlogis(p) else log(p)
}

# The score of R's reference patient in a hazard model, whose own score is 0 at the means of all columns.
reference_score <- function(object, reference) {
  at_zero <- object$model$coefficients[[1]]$estimate
  if (reference == "zero") return(at_zero)

  if (is.null(object$means)) {
    warning("hazards are relative to the means of all columns, and R's are not: reference = \"zero\" equals R's", call. = FALSE)
    return(0)
  }
  if (reference == "strata" && grepl("strata(", object$question, fixed = TRUE)) {
    warning("the means within strata are not known, so this is R's reference = \"sample\"", call. = FALSE)
  }
  at_zero + sum(coef(object) * unlist(object$means), na.rm = TRUE)
}

tidy.consilium_fit <- function(x, conf.int = FALSE, conf.level = 0.95, exponentiate = FALSE, ...) {
  no_other_arguments(...)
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
