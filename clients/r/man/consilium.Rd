\name{ask}
\alias{ask}
\alias{federation}
\alias{variables}
\alias{studies}
\alias{study}
\alias{rehearse}
\alias{training}
\title{Ask hospitals questions that they answer together}
\description{
  \code{ask} proposes a study to all hospitals of a federation. People there decide about it. The answer is that of
  R on all patients together, and R's functions take it.
}
\usage{
federation(home = NULL, program = "hospital-node", dictionary = NULL)
variables(federation)
studies(federation)
ask(federation, ..., purpose, name = NULL, population = NULL, reveal = NULL, helpers = NULL,
    wait = TRUE, again = FALSE, privacy = NULL, complete = NULL, reveals = NULL,
    exact = FALSE, differs_from = NULL)
study(federation, name, wait = FALSE)
training(federation, name, which = 1)
rehearse(tables, ..., program = "hospital-node", dictionary = NULL, population = NULL)
}
\arguments{
  \item{home}{the folder of a hospital on this computer.}
  \item{program}{the command that reaches a hospital, such as \code{c("ssh", "hospital-node@node.bern.example")}.}
  \item{dictionary}{a file that says what the variables are. Without one it is the hospital's own; \code{rehearse} guesses it,
    and then asks without limits on small groups.}
  \item{federation}{what \code{federation()} returns.}
  \item{...}{questions such as \code{glm(died ~ age + sex, binomial)}, taken as they are written. A name is the title.
    Everything else is evaluated, and gives questions as text or calls.}
  \item{purpose}{one line for the people who decide.}
  \item{name}{of the study: lower-case letters, digits and hyphens. Without one it is made from the purpose.}
  \item{population}{which patients, by a name in the dictionary.}
  \item{helpers}{names of members without patients, who only help to compute.}
  \item{reveals}{names of hospitals whose own totals may follow from this study and an earlier one, as when one is left out for
    validation. Every approval has to name them.}
  \item{reveal}{\code{"coefficients"}: of regressions the hospitals open nothing else.}
  \item{wait}{for the answer: \code{TRUE}, \code{FALSE}, or at most so many seconds.}
  \item{which}{of the study's networks, by number or title.}
  \item{again}{ask anew. Otherwise the same questions have the answer that is there.}
  \item{privacy}{the epsilon of differential privacy for the whole study. Without it the answers are exact.}
  \item{exact}{train an \code{nnet} without \code{privacy}, although any member may then reconstruct a patient. Every approval has
    to repeat it.}
  \item{differs_from}{names of earlier studies from which you accept that this one differs by a few patients, whom a comparison
    may reveal.}
  \item{complete}{\code{TRUE}, or names of variables: all questions use the patients who have all of these.}
  \item{tables}{a data frame or a CSV file for each hospital. A single one is dealt out to four.}
}
\value{
  One question without a title has its answer as value. Everything else has a study, which is a list of answers by title.

  All answers have \code{as.data.frame} and \code{nobs}. Regressions have \code{coef}, \code{vcov}, \code{confint},
  \code{summary}, \code{formula}, \code{deviance}, \code{df.residual}, \code{logLik}, and \code{tidy} and \code{glance} of package
  broom. Formulas for new patients have \code{predict}; with \code{time =} a Cox model gives a risk.
  Survival curves have \code{summary(fit, times =)}, \code{plot} and \code{tidy}.

  \code{training} returns the learning curve of a program or a network, also while it runs and after it was stopped: the data
  frames \code{curve}, \code{here} and \code{missing}, the \code{best_round} and its \code{figures}. It has \code{plot}.
  A warning names the hospitals in \code{underserved}, which missed much of the model's training.

  Errors are conditions of class \code{consilium_error}. A study that a hospital has rejected also has \code{consilium_refused},
  one that takes too long \code{consilium_timeout}, a wrong question \code{consilium_input}, and the use of an answer that does
  not exist \code{consilium_no_answer}.
}
\examples{
\dontrun{
fed <- federation("bern")
fit <- ask(fed, glm(readmitted ~ age + sex, binomial), purpose = "Who comes back?")
confint(fit)
}
}
\keyword{models}
