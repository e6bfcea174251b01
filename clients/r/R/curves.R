# Methods for the answer to survfit(). They work on the curve that readers see, in which small counts are NA.

curve_points <- function(x) {
  if (!is.null(x$refused)) fail("no_answer", x$refused)
  if (!length(x$curve)) fail("no_answer", paste("the answer to", x$question, "has no curve"))
  d <- as.data.frame(x)
  for (name in c("time", "estimate", "std.error", "conf.low", "conf.high")) d[[name]] <- as.numeric(d[[name]])
  d
}

# One data frame for each group and cause, in the order of the answer.
each_curve <- function(d) {
  name <- if (is.null(d$cause)) d$strata else paste0(d$cause, ", ", d$strata)
  split(d, factor(name, unique(name)))
}

# The row that a curve has before its first point.
origin <- function(curve) {
  first <- curve[1, ]
  start <- if (is.null(curve$cause)) 1 else 0
  first[c("time", "estimate", "std.error", "conf.low", "conf.high")] <- list(0, start, 0, start, start)
  first[intersect(c("bound.low", "bound.high"), names(first))] <- NA
  first
}

# A study's curve at some times, whose points before and after are given. The node's own values are used at the times that the
# question names. Other values inside an interval are interpolated linearly, and the points around them give their bounds.
within_intervals <- function(at, before, after, object) {
  bound <- function(points, name) if (is.null(points[[name]])) points$estimate else ifelse(is.na(points[[name]]), points$estimate, points[[name]])
  times <- round((after$time - after$start) / object$step) + 1
  steps <- (at - after$start) / object$step
  passed <- ifelse(at == after$time, 1, pmax(0, pmin(1, (floor(steps + 1e-4) + 1) / times)))
  choose <- function(from, to, inside) ifelse(passed == 0, from, ifelse(passed == 1, to, inside))

  found <- after
  for (name in c("estimate", "conf.low", "conf.high")) {
    found[[name]] <- choose(before[[name]], after[[name]], before[[name]] + passed * (after[[name]] - before[[name]]))
  }
  found$std.error <- choose(before$std.error, after$std.error, pmax(before$std.error, after$std.error, na.rm = TRUE))
  low <- list(bound(before, "bound.low"), bound(after, "bound.low"))
  high <- list(bound(before, "bound.high"), bound(after, "bound.high"))
  found$bound.low <- choose(low[[1]], low[[2]], do.call(pmin, low))
  found$bound.high <- choose(high[[1]], high[[2]], do.call(pmax, high))
  found$conf.low <- pmin(found$conf.low, found$bound.low)
  found$conf.high <- pmax(found$conf.high, found$bound.high)
  known <- found$bound.low == found$bound.high
  found$bound.low[known] <- found$bound.high[known] <- NA
  found$n.risk <- pmax(0, after$n.risk - round(pmax(0, ceiling(steps - 1e-4)) / times * after$leaving))
  found$n.risk[found$n.risk %in% 1:4] <- NA
  found$time <- at

  columns <- c("n.risk", "estimate", "std.error", "conf.low", "conf.high", "bound.low", "bound.high")
  for (asked in object$summary) {
    same <- at == asked$time & found$strata == asked$strata & identical(found$cause[1], asked$cause)
    for (name in columns) found[[name]][same] <- if (is.numeric(asked[[name]])) asked[[name]] else NA
  }
  found[intersect(c("strata", "cause", "time", columns), names(found))]
}

# Whether a quarter of a group has the event between two points, and a straight line is more than a standard error from the curve
# of a constant hazard.
is_steep <- function(before, after) {
  free <- function(point) if (is.null(point$cause)) point$estimate else 1 - point$estimate
  gap <- (free(before) + free(after)) / 2 - sqrt(free(before) * free(after))
  free(before) - free(after) >= 0.25 & gap > ifelse(is.na(after$std.error), before$std.error, after$std.error)
}

# As summary.survfit, in a data frame. A curve of intervals is interpolated, and so is its number at risk.
summary.consilium_curve <- function(object, times = unlist(unique(lapply(object$summary, `[[`, "time"))), ...) {
  no_other_arguments(...)
  d <- curve_points(object)
  if (is.null(times)) return(tidy.consilium_curve(object))
  if (!is.numeric(times) || anyNA(times) || any(times < 0)) fail("input", "times must be numbers of at least 0, such as c(365, 730)")

  figures <- c("estimate", "std.error", "conf.low", "conf.high")
  leaving <- d$n.censor + stats::ave(d$n.event, d$strata, d$time, FUN = sum)
  found <- lapply(each_curve(cbind(d, leaving)), function(curve) {
    # In the tail of a curve events and censorings are hidden, and only the numbers at risk are known.
    hidden <- is.na(curve$leaving)
    curve$leaving[hidden] <- (curve$n.risk - c(curve$n.risk[-1], NA))[hidden]
    at <- sort(times[times <= max(curve$time)])
    following <- findInterval(at, curve$time, left.open = TRUE) + 1
    after <- curve[following, ]
    before <- rbind(origin(curve), curve)[following, ]
    if (!is.null(object$step)) return(within_intervals(at, before, after, object))

    passed <- ifelse(at == after$time, 1, if (isTRUE(object$interpolated)) (at - before$time) / (after$time - before$time) else 0)
    if (any(passed > 0 & passed < 1 & is_steep(before, after), na.rm = TRUE)) {
      warning("the curve changes too fast within an interval: values between its ends can be several standard errors off", call. = FALSE)
    }

    for (name in figures) {
      after[[name]] <- ifelse(passed == 0, before[[name]], before[[name]] + passed * (after[[name]] - before[[name]]))
    }
    if (isTRUE(object$interpolated)) after$n.risk <- pmax(0, after$n.risk - floor(ifelse(at > 0, passed, 0) * after$leaving + 0.5))
    after$n.risk[after$n.risk %in% 1:4] <- NA
    after$time <- at
    after[intersect(c("strata", "cause", "time", "n.risk", figures), names(after))]
  })
  do.call(rbind, c(unname(found), make.row.names = FALSE))
}

tidy.consilium_curve <- function(x, ...) {
  no_other_arguments(...)
  d <- curve_points(x)
  d[intersect(c("time", "n.risk", "n.event", "n.censor", "estimate", "std.error", "conf.high", "conf.low", "strata", "cause",
                "bound.low", "bound.high"), names(d))]
}

# As plot.survfit: confidence intervals are drawn for a single curve. Further arguments go to plot().
plot.consilium_curve <- function(x, conf.int = length(curves) == 1, col = seq_along(curves), lty = 1, xlab = "time",
                                 ylab = if (is.null(d$cause)) "survival" else "cumulative incidence",
                                 xlim = c(0, max(d$time)), ylim = c(0, 1), ...) {
  d <- curve_points(x)
  curves <- each_curve(d)
  col <- rep_len(col, length(curves))
  lty <- rep_len(lty, length(curves))
  type <- if (isTRUE(x$interpolated)) "l" else "s"

  plot(NA, xlim = xlim, ylim = ylim, xlab = xlab, ylab = ylab, ...)
  for (i in seq_along(curves)) {
    curve <- rbind(origin(curves[[i]]), curves[[i]])
    if (!is.null(x$step)) { # a curve is level until its next interval starts
      level <- curve[-nrow(curve), ]
      level$time <- pmax(level$time, curve$start[-1] - x$step)
      curve <- rbind(curve, level)[order(c(seq_len(nrow(curve)), seq_len(nrow(level)) + 0.5)), ]
    }
    graphics::lines(curve$time, curve$estimate, type = type, col = col[i], lty = lty[i])
    if (conf.int) graphics::matlines(curve$time, curve[c("conf.low", "conf.high")], type = type, col = col[i], lty = 2)
  }
  if (length(curves) > 1) graphics::legend(if (is.null(d$cause)) "bottomleft" else "topleft", names(curves), col = col, lty = lty, bty = "n")
  invisible(x)
}
