# The learning curve of a study's program or network. A study that runs or was stopped has one, too.
training <- function(federation, name, which = 1) {
  partial <- function(e) e$answer
  found <- tryCatch(at(federation, "study", "results", name), consilium_unfinished = partial, consilium_over = partial,
                    consilium_refused = partial)$training
  if (is.character(which)) which <- match(which, vapply(found, function(one) paste0("", one$title), ""))
  if (is.na(which) || which > length(found)) {
    fail("no_answer", paste(name, "has no such learning curve: it trains no model, or has not finished a round of training"))
  }
  raw <- found[[which]]
  warn_of_underserved(raw)

  metrics <- as.character(unlist(raw$metrics))
  estimated <- as.character(unlist(raw$estimated))
  points <- function(list) {
    counts <- c("tested", "examples", "hospitals", "shortened")
    rows(lapply(list, function(p) c(p["round"], p$metrics, p[counts])), c("round", metrics, counts, estimated))
  }
  curve <- points(raw$points)
  structure(class = "consilium_training", list(
    curve = curve,
    here = points(if (length(raw$here)) raw$here[[1]]$points),
    missing = rows(raw$absences, c("hospital", "from", "to")),
    underserved = as.character(unlist(raw$underserved)),
    best_round = raw$chosen,
    figures = unlist(c(curve[curve$round == raw$chosen, c(metrics, estimated), drop = FALSE], raw$final)),
    metrics = metrics,
    text = raw$text
  ))
}

warn_of_underserved <- function(raw) {
  model <- if (is.null(raw$title)) "this model" else paste("the model", sQuote(raw$title, FALSE))
  for (hospital in raw$underserved) {
    warning(hospital, " missed much of the training of ", model, ", so it may serve that hospital's patients worse", call. = FALSE)
  }
}

print.consilium_training <- function(x, ...) {
  cat(x$text)
  invisible(x)
}

as.data.frame.consilium_training <- function(x, ...) x$curve

# Draws one metric for all hospitals and for this one. Rounds without some hospital are shaded.
plot.consilium_training <- function(x, metric = x$metrics[1], ...) {
  if (!isTRUE(metric %in% x$metrics)) fail("no_answer", "this training has not measured that metric")
  measured <- function(d) d[!is.na(d[[metric]]), c("round", metric)]
  joint <- measured(x$curve)
  here <- measured(x$here)
  limits <- range(as.numeric(c(joint[[metric]], here[[metric]])))

  plot(joint, type = "n", ylim = limits, ...)
  if (nrow(x$missing)) rect(x$missing$from - 1, limits[1], x$missing$to, limits[2], col = "#fbe6bd", border = NA)
  if (nrow(here)) lines(here, col = "#3f66c4")
  lines(joint, lwd = 2, col = "#0a5c4e")
  abline(v = x$best_round, lty = 3)
  legend("top", c("all hospitals", "here"), col = c("#0a5c4e", "#3f66c4"), lwd = 2:1, bty = "n", horiz = TRUE)
  invisible(x)
}
