# Asks questions of each kind, and compares what people work with to the last digit with results.json: HOME QUESTIONS
library(consilium)
arguments <- commandArgs(TRUE)
asked <- jsonlite::fromJSON(arguments[2], simplifyVector = FALSE)
fed <- federation(arguments[1])
stopifnot(grepl("exact = TRUE", try(ask(fed, asked, purpose = "Undecided"), silent = TRUE)))
s <- ask(fed, asked, purpose = "Each kind, from R", exact = TRUE, wait = 300)
stopifnot(attr(ask(fed, asked, purpose = "Each kind, from R"), "now")$hash == attr(s, "now")$hash) # no hospital is asked again
results <- jsonlite::fromJSON(file.path(arguments[1], "results", attr(s, "now")$name, "results.json"), simplifyVector = FALSE)$answers

# Counts that readers do not see are NA.
same <- function(title, found, rows) {
  for (i in seq_along(rows)) for (name in setdiff(names(rows[[i]]), "factors")) {
    wanted <- rows[[i]][[name]]
    value <- found[[name]][i]
    if (!is.na(value) && !(if (is.character(wanted)) value == wanted else identical(as.numeric(value), as.numeric(wanted)))) {
      stop(title, ", ", name, ": ", value, " instead of ", wanted)
    }
  }
  stopifnot(NROW(found) == length(rows))
}

for (exact in results) {
  answer <- s[[exact$title]]
  if (!is.null(exact$refused)) {
    why <- tryCatch(as.data.frame(answer), consilium_no_answer = conditionMessage)
    stopifnot(identical(why, exact$refused))
    next
  }
  if (length(exact$terms)) {
    same(exact$title, as.data.frame(answer), exact$terms)
    stopifnot(identical(unname(coef(answer)), vapply(exact$terms, function(t) if (is.null(t$estimate)) NA_real_ else as.numeric(t$estimate), 0)))
  }
  if (length(exact$table)) same(exact$title, as.data.frame(answer), exact$table)
  if (length(exact$counts)) stopifnot(all(as.data.frame(answer)$n == unlist(do.call(Map, c(list(c), exact$counts))), na.rm = TRUE))
  if (length(exact$curve)) { # readers see fewer steps, which stand in a file of their own
    file <- file.path(arguments[1], "results", attr(s, "now")$name, sprintf("answer-%d.csv", match(exact$title, names(s))))
    stopifnot(identical(as.data.frame(answer)$estimate, utils::read.csv(file)$estimate))
  }
  for (name in intersect(names(answer$glance), names(exact$glance))) stopifnot(identical(answer$glance[[name]], exact$glance[[name]]))
  invisible(utils::capture.output(print(answer)))
}
cat(length(results), "answers\n")
