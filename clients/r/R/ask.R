federation <- function(home = NULL, program = "hospital-node", dictionary = NULL) {
  f <- structure(list(home = home, program = program, dictionary = dictionary), class = "consilium_federation")
  at(f, "study", "list") # says at once what is wrong
  f
}

# A command about the hospital. Without a home it is that of HOSPITAL_NODE_HOME, or the one behind ssh.
at <- function(federation, ..., text = NULL) run(federation$program, c(..., home(federation)), text)
home <- function(federation) if (!is.null(federation$home)) c("--home", federation$home)

variables <- function(federation) {
  rows(lapply(at(federation, "study", "variables")$variables, function(v) {
    v$values <- if (length(v$levels)) paste(unlist(v$levels), collapse = ", ") else paste(unlist(v$range), collapse = " to ")
    v
  }), c("name", "label", "unit", "values"))
}

studies <- function(federation) {
  shown <- c("name", "state", "asked_by", "asked", "now", "hash")
  rows(at(federation, "study", "list")$studies, shown)
}

print.consilium_federation <- function(x, ...) {
  cat("Federation at", if (is.null(x$home)) paste(x$program, collapse = " ") else x$home, "\n")
  print(studies(x)[c("name", "state", "asked_by", "asked", "now")], row.names = FALSE, right = FALSE)
  invisible(x)
}

ask <- function(federation, ..., purpose, name = NULL, population = NULL, reveal = NULL, helpers = NULL,
                wait = TRUE, again = FALSE, privacy = NULL, complete = NULL, reveals = NULL, exact = FALSE,
                differs_from = NULL) {
  asked <- questions(substitute(list(...)), parent.frame(), at(federation, "study", "variables")$questions)
  files <- list(study.toml = study_file(asked, name, purpose, population, reveal, helpers, privacy, complete, reveals))
  files$dictionary.toml <- if (!is.null(federation$dictionary)) file_text(federation$dictionary)
  s <- at(federation, "study", "propose", "-", if (again) "--again", if (exact) "--exact",
          sprintf("--differs-from=%s", as.character(differs_from)), text = jsonlite::toJSON(files, auto_unbox = TRUE))
  if (s$proposed) message("Proposed ", s$name, if (s$state == "draft") " as a draft", ". study(federation, \"", s$name, "\") finds it again, even if this R session ends.")
  if (length(s$changes)) {
    warning("Nothing was proposed: this is the study of ", s$asked, ". ", paste(s$changes, collapse = " "),
            " again = TRUE proposes a new one.", call. = FALSE)
  }
  s <- study(federation, s$hash, wait)
  if (attr(asked, "single") && length(s)) s[[1]] else s
}

study <- function(federation, name, wait = FALSE) {
  now <- at(federation, "study", "list", name)$studies[[1]]
  end <- Sys.time() + if (is.numeric(wait)) wait else Inf
  while (!isFALSE(wait) && now$state != "finished") {
    # Ten seconds at a time: whoever interrupts it leaves nothing behind.
    left <- max(0, min(10, as.numeric(end - Sys.time(), units = "secs")))
    now <- tryCatch(at(federation, "study", "watch", now$hash, "--timeout", sprintf("%.1fs", left)), consilium_timeout = function(e) {
      if (is.null(e$answer$state) || Sys.time() >= end) stop(e)
      tell(paste0(e$answer$name, ": ", e$answer$now))
      e$answer
    })
  }
  tell("")
  found <- if (now$state == "finished") at(federation, "study", "results", now$hash)
  for (raw in found$training) warn_of_underserved(raw)
  models <- lapply(found$answers, function(a) c("--study", now$hash, "--title", a$title, home(federation)))
  answers(found, now, federation$program, models)
}

rehearse <- function(tables, ..., program = "hospital-node", dictionary = NULL, population = NULL) {
  asked <- questions(substitute(list(...)), parent.frame(), run(program, "version")$questions)
  if (is.data.frame(tables)) tables <- list(rehearsal = tables)
  folder <- tempfile("rehearsal") # models stay there until R ends
  dir.create(folder)
  out <- file.path(folder, "out")
  files <- vapply(seq_along(tables), function(i) {
    if (is.character(tables[[i]])) return(path.expand(tables[[i]]))
    name <- if (is.null(names(tables))) paste0("hospital-", i) else names(tables)[i]
    file <- file.path(folder, paste0(name, ".csv"))
    write.csv(tables[[i]], file, row.names = FALSE, na = "", fileEncoding = "UTF-8")
    file
  }, "")
  if (is.null(dictionary)) {
    flags <- c("--lift-rules", rbind("--ask", unname(asked)), level_flags(tables), coding_flags(tables))
    found <- run(program, c("demo", files, "--out", out, flags))
  } else {
    sent <- list(study.toml = study_file(asked, "rehearsal", "", population, NULL), dictionary.toml = file_text(dictionary))
    found <- run(program, c("demo", files, "--out", out, "--study", "-"), jsonlite::toJSON(sent, auto_unbox = TRUE))
  }
  for (i in seq_along(asked)) found$answers[[i]]$title <- names(asked)[i]
  models <- lapply(seq_along(asked), function(i) c("--model", file.path(out, sprintf("model-%d.json", i))))
  s <- answers(found, list(name = "rehearsal", state = "finished"), program, models)
  if (attr(asked, "single")) s[[1]] else s
}

# A CSV file loses that a column is a factor, and the order of its levels. These flags hand both over.
level_flags <- function(tables) {
  found <- list()
  for (table in Filter(is.data.frame, tables)) {
    for (name in names(Filter(is.factor, table))) found[[name]] <- union(found[[name]], levels(table[[name]]))
  }
  found <- Filter(function(levels) length(levels) > 1, found)

  unlist(lapply(names(found), function(name) c("--levels", paste0(name, "=", jsonlite::toJSON(found[[name]])))))
}

# It also loses that a factor is ordered, which gives it polynomial contrasts, and that a column of two numbers is no category.
coding_flags <- function(tables) {
  frames <- Filter(is.data.frame, tables)
  flags <- lapply(unique(unlist(lapply(frames, names))), function(name) {
    columns <- lapply(frames, `[[`, name)
    if (all(vapply(columns, function(x) is.ordered(x) && nlevels(x) > 1, NA))) return(c("--ordered", name))
    if (all(vapply(columns, is.numeric, NA)) && length(unique(stats::na.omit(unlist(columns)))) == 2) c("--numeric", name)
  })

  unlist(flags)
}

# with(imp, ...) of imputations that were made in R would be answered from the complete cases.
refuse_imputations <- function(q, where) {
  if (!is.call(q)) return(invisible())
  parts <- Filter(function(a) is.call(a) || is.name(a) && nzchar(as.character(a)), as.list(q)[-1])
  for (a in parts) {
    if (identical(q[[1]], quote(with)) && is.name(a) && inherits(get0(as.character(a), where), "mids")) {
      fail("input", paste(a, "was imputed in R: hospitals impute with pool(with(mice(m = 20, seed = 1), lm(bmi ~ age)))"))
    }
    refuse_imputations(a, where)
  }
}

# Whether an expression is for the program: a call to one of its questions or with a formula, also inside summary() or with().
# The program answers it, or says what comes nearest.
is_question <- function(q, known) {
  if (!is.call(q)) return(FALSE)
  name <- sub(".*::", "", deparse(q[[1]])[1])
  arguments <- as.list(q)[-1]

  if (name %in% c(known, "chisq.test", "fisher.test")) return(TRUE)
  if (name %in% c("summary", "print", "tidy", "with", "cox.zph", "anova")) return(any(vapply(arguments, is_question, NA, known)))
  has_formula <- any(vapply(arguments, function(a) is.call(a) && identical(a[[1]], quote(`~`)), NA))
  has_formula && !name %in% c("call", "substitute", "sprintf", "paste", "paste0")
}

# What was asked, as text by title. A question is taken as it was written. Everything else is evaluated, and gives questions or
# their texts.
questions <- function(call, where, known) {
  asked <- as.list(call)[-1]
  titles <- if (is.null(names(asked))) rep("", length(asked)) else names(asked)
  found <- unlist(Map(function(q, title) {
    if (!is_question(q, known)) q <- eval(q, where)
    refuse_imputations(q, where)
    q <- if (is.call(q)) list(q) else as.list(q)
    text <- vapply(q, function(x) if (is.call(x)) gsub("\\s+", " ", paste(deparse(x, 500L), collapse = " ")) else as.character(x), "")
    if (nzchar(title)) names(text) <- if (length(text) == 1) title else paste(title, seq_along(text))
    if (is.null(names(text))) names(text) <- rep("", length(text))
    text
  }, asked, titles, USE.NAMES = FALSE))
  if (!length(found)) fail("input", "no question was given: pass one, such as glm(died ~ age + sex, binomial)")
  none <- !nzchar(names(found))
  single <- length(found) == 1 && none
  names(found)[none] <- paste("Question", which(none))
  structure(found, single = single)
}

# The study as TOML, in which a text is written as in JSON.
study_file <- function(asked, name, purpose, population, reveal, helpers = NULL, privacy = NULL, complete = NULL, reveals = NULL) {
  json <- function(x, ...) gsub("<\\/", "</", jsonlite::toJSON(x, ...), fixed = TRUE) # TOML has no such escape
  text <- function(x) vapply(x, function(one) as.character(json(one, auto_unbox = TRUE)), "", USE.NAMES = FALSE)
  if (is.null(name)) {
    plain <- gsub("[\"'`^~]", "", iconv(tolower(purpose), to = "ASCII//TRANSLIT", sub = "-"))
    name <- gsub("^-+|-+$", "", substr(gsub("[^a-z0-9]+", "-", plain), 1, 40))
  }
  if (!nzchar(name)) name <- "study"
  head <- c(name = name, purpose = purpose, dictionary = "dictionary.toml", population = population, reveal = reveal)
  helpers <- if (length(helpers)) paste("helpers =", jsonlite::toJSON(helpers))
  reveals <- if (length(reveals)) paste("reveals =", json(reveals))
  complete <- if (length(complete) && !isFALSE(complete)) paste("complete =", json(complete, auto_unbox = is.logical(complete)))
  if (!is.null(privacy) && !(is.numeric(privacy) && length(privacy) == 1)) fail("input", "privacy must be one number, the study's epsilon")
  privacy <- if (!is.null(privacy)) c("[privacy]", paste("epsilon =", format(privacy, digits = 15, decimal.mark = ".")))
  analysis <- c("[analysis]", paste(text(names(asked)), "=", text(asked)))
  paste(c(paste(names(head), "=", text(head)), helpers, reveals, complete, privacy, analysis, ""), collapse = "\n")
}

file_text <- function(file) paste(c(readLines(file, encoding = "UTF-8", warn = FALSE), ""), collapse = "\n")

# One line that changes where somebody watches, and none in a document.
tell <- function(line) {
  if (interactive()) cat("\r", formatC(substr(line, 1, getOption("width") - 1), width = 1 - getOption("width")),
                         if (!nzchar(line)) "\r", sep = "", file = stderr())
}
