# Without a hospital: the program prints the document of a training that was stopped.
library(consilium)
point <- function(round, metrics) sprintf('{"round":%d,"metrics":%s,"tested":200,"examples":400,"hospitals":4,"shortened":0}', round, metrics)
file <- tempfile()
writeLines(paste0('{"error":{"kind":"refused","message":"Bern withdrew."},"answers":[],"training":[{"title":"Net","metrics":["loss"],"points":[',
                  point(0, '{"loss":0.75}'), ",", point(1, '{"loss":0.25}'), ",", point(2, "{}"), '],"chosen":1,"text":"Stopped.\\n",',
                  '"here":[],"absences":[{"hospital":"chur","from":2,"to":2}]}]}'), file)
fed <- structure(list(home = "bern", program = c("sh", "-c", paste("cat", file), "sh")), class = "consilium_federation")

found <- training(fed, "pilot", "Net")
stopifnot(identical(found$curve$loss, c(0.75, 0.25, NA)), found$best_round == 1, identical(found$figures, c(loss = 0.25)),
          nrow(found$here) == 0, found$missing$hospital == "chur", identical(utils::capture.output(found), "Stopped."),
          inherits(try(training(fed, "pilot", 2), silent = TRUE), "try-error"))
pdf(NULL)
plot(found)

writeLines(sub('"chosen"', '"underserved":["chur"],"chosen"', readLines(file)), file)
said <- tryCatch(training(fed, "pilot"), warning = conditionMessage)
stopifnot(length(found$underserved) == 0, startsWith(said, "chur missed much of the training of the model 'Net'"),
          identical(suppressWarnings(training(fed, "pilot"))$underserved, "chur"))
