# The only way to the program: one command, whose answer is one JSON document.
run <- function(program, words, text = NULL) {
  words <- c(words, "--json")
  if (tolower(basename(program[1])) %in% c("ssh", "ssh.exe")) words <- shQuote(words, type = "sh") # ssh hands them to a shell
  if (!nzchar(Sys.which(program[1]))) fail("failed", paste("there is no program", program[1], "here: install it, or name it with program ="))
  said <- tempfile()
  sent <- tempfile()
  on.exit(unlink(c(said, sent)))
  writeLines(enc2utf8(as.character(text)), sent, useBytes = TRUE)
  found <- suppressWarnings(system2(program[1], shQuote(c(program[-1], words)), stdout = TRUE, stderr = said, stdin = sent))
  answer <- found[startsWith(found, "{")]
  if (!length(answer)) {
    fail("failed", paste(c(program[1], "has not answered:", utils::tail(readLines(said, warn = FALSE), 3)), collapse = " "))
  }
  Encoding(answer) <- "UTF-8"
  answer <- jsonlite::fromJSON(answer[1], simplifyVector = FALSE)
  if (length(answer$namesakes)) warning(paste(vapply(answer$namesakes, `[[`, "", "note"), collapse = " "), call. = FALSE)
  error <- answer$error
  rehearsed <- !is.null(answer$answers) && is.null(answer$state) # then some questions may have no answer
  if (is.null(error) || error$kind == "refused" && rehearsed) return(answer)
  fail(error$kind, error$message, answer)
}

# Conditions to catch: consilium_refused, consilium_timeout and so on; all are consilium_error.
fail <- function(kind, message, answer = NULL) {
  stop(structure(class = c(paste0("consilium_", gsub("-", "_", kind)), "consilium_error", "error", "condition"),
                 list(message = message, call = NULL, answer = answer)))
}
