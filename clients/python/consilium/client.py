"""Asks the hospitals of a federation by the program hospital-node. Needs Python alone; with pandas, tables are DataFrames.

    fed = consilium.Federation("bern")      # a hospital's folder, or Federation(program=["ssh", "hospital-node@node.bern.example"])
    study = fed.ask({"Readmission": "glm(readmitted ~ age + sex, binomial)"}, purpose="Who comes back?")
    study.wait()["Readmission"].coefficients

All numbers are the program's. docs/reference/clients.md explains the rest.
"""
from __future__ import annotations

import csv, html, io, json, os, re, shlex, subprocess, sys, tempfile, time, unicodedata, warnings
from collections.abc import Iterable, Iterator, Mapping, Sequence
from typing import Any, Optional, Union

Questions = Union[str, Mapping[str, str]]
_POLL_SECONDS = 10.0  # that one command waits, so that an interrupted wait() leaves no process behind for long


class ConsiliumError(Exception):
    """An error that the node has reported. `kind` distinguishes errors (docs/reference/results.md), and `answer` is its whole document."""

    def __init__(self, message: str, answer: Optional[dict[str, Any]] = None) -> None:
        super().__init__(message)
        self.answer = answer or {}
        self.kind: str = (self.answer.get("error") or {}).get("kind", "failed")


class Refused(ConsiliumError):
    """A hospital has rejected the study."""


class NoAnswer(ConsiliumError):
    """The question has no answer, for example because a group is too small."""


class StillOpen(ConsiliumError, TimeoutError):
    """The timeout has expired; the study continues."""


class _Program:
    """The command that runs hospital-node, locally or over ssh, and the home directory of the hospital."""

    def __init__(self, command: Union[str, Sequence[str]], home: Optional[str] = None) -> None:
        self.command = [command] if isinstance(command, str) else list(command)
        self.home = ["--home", os.fspath(home)] if home else []

    def __call__(self, *words: str, text: str = "") -> dict[str, Any]:
        """Runs one command. Its answer is one JSON document, also when it fails."""
        words = (*words, "--json")
        if os.path.basename(self.command[0]).lower() in ("ssh", "ssh.exe"):  # which hands them to a shell
            words = tuple(shlex.quote(w) for w in words)
        try:
            done = subprocess.run([*self.command, *words], input=text, capture_output=True, encoding="utf-8", errors="replace")
        except FileNotFoundError:
            raise ConsiliumError(f"the program {self.command[0]} was not found: install it, or give its path as program=") from None
        if not done.stdout.startswith("{"):
            raise ConsiliumError(f"{self.command[0]} has not answered: {done.stderr.strip()[-300:]}")
        answer = json.loads(done.stdout)
        _warn_of_other_study(answer)
        error = answer["error"]
        # Only a study has a state. So a refusal with answers and without a state is a rehearsal's, and its answers are still of use.
        if error is None or error["kind"] == "refused" and "answers" in answer and "state" not in answer:
            return answer  # a rehearsal in which some questions have no answer
        message = error["message"]
        if error["kind"] == "timeout" and "state" in answer:
            raise StillOpen(message, answer)
        raise (Refused if error["kind"] == "refused" else ConsiliumError)(message, answer)

    def here(self, *words: str, text: str = "") -> dict[str, Any]:
        return self(*words, *self.home, text=text)


class Federation:
    """A federation, as one member reaches it. `home` is that member's home directory; the default is HOSPITAL_NODE_HOME, or the one
    behind ssh."""

    def __init__(self, home: Optional[str] = None, program: Union[str, Sequence[str]] = "hospital-node",
                 dictionary: Optional[str] = None) -> None:
        self.home, self.dictionary, self._program = home, dictionary, _Program(program, home)
        self._program.here("study", "list")  # fails early if the node cannot be reached

    @property
    def variables(self) -> Any:
        """What can be asked about: a row for each variable."""
        return _data_frame(self._program.here("study", "variables")["variables"])

    @property
    def studies(self) -> Any:
        """All studies, also those of other hospitals."""
        shown = ("name", "state", "asked_by", "asked", "now", "hash")
        return _data_frame([{key: s[key] for key in shown} for s in self._program.here("study", "list")["studies"]])

    def ask(self, questions: Questions, *, purpose: str, name: Optional[str] = None, population: Optional[str] = None,
            reveal: Optional[str] = None, helpers: Union[str, Iterable[str]] = (), again: bool = False,
            reveals: Union[str, Iterable[str]] = (), privacy: Optional[float] = None, exact: bool = False,
            differs_from: Union[str, Iterable[str]] = ()) -> Study:
        """Proposes a study and does not wait. The same questions once more are the same study, unless `again`. `reveals` names the
        hospitals whose own totals may follow from this study and an earlier one, as when one is left out for validation. A call of
        nnet needs `privacy`, the epsilon of differential privacy, or `exact`, under which any member may reconstruct a patient.
        `differs_from` names the earlier studies from which you accept that this one differs by a few patients, whom that may reveal."""
        files = {"study.toml": _study_file(_with_titles(questions), name, purpose, population, reveal, helpers, reveals, privacy)}
        if self.dictionary:
            files["dictionary.toml"] = _read(self.dictionary)
        more = [flag for flag, is_set in (("--again", again), ("--exact", exact)) if is_set]
        more += [f"--differs-from={earlier}" for earlier in _names(differs_from)]
        return Study(self._program, self._program.here("study", "propose", "-", *more, text=json.dumps(files)))

    def study(self, name: str) -> Study:
        """A study by its name, or by twelve digits of its hash."""
        return Study(self._program, self._program.here("study", "list", name)["studies"][0])

    def __repr__(self) -> str:
        return f"Federation({self.home or shlex.join(self._program.command)!r})"


class Study(Mapping[str, "Answer"]):
    """The answers by their titles. There are none before the study has finished."""

    def __init__(self, program: _Program, now: dict[str, Any], answers: Optional[dict[str, Answer]] = None) -> None:
        self._program, self._status, self._cached_answers = program, now, answers
        self.name: str = now["name"]

    @property
    def state(self) -> str:
        """draft, asked, waiting, running, finished or over."""
        if self._status["state"] not in ("finished", "over"):
            self._status = self._program.here("study", "list", self._status["hash"])["studies"][0]
        return self._status["state"]

    def wait(self, timeout: Optional[float] = None) -> Study:
        """Waits until the study has finished, at most so many seconds. The study continues, whatever happens here. Raises Refused
        when a hospital has rejected it, and TimeoutError."""
        end = float("inf") if timeout is None else time.monotonic() + timeout
        while self._status["state"] != "finished":
            left = max(0.0, min(_POLL_SECONDS, end - time.monotonic()))
            try:
                self._status = self._program.here("study", "watch", self._status["hash"], "--timeout", f"{left:.1f}s")
            except StillOpen as open_still:
                self._status = open_still.answer
                _show_progress(f"{self.name}: {self._status['now']}")
                if time.monotonic() >= end:
                    raise
        _show_progress("")
        return self

    @property
    def trainings(self) -> list[Training]:
        """The learning curves: one for a program, and one for each nnet. A study that runs or was stopped has them, too. A warning
        names the hospitals that missed much of a model's training."""
        trainings = self._read_trainings()
        _warn_of_underserved(training.raw for training in trainings)
        return trainings

    def _read_trainings(self) -> list[Training]:
        if "hash" not in self._status:  # a rehearsal
            return [Training(raw) for raw in self._status.get("training") or ()]
        try:
            found = self._program.here("study", "results", self._status["hash"])
        except ConsiliumError as error:
            if error.kind not in ("unfinished", "over", "refused"):
                raise
            found = error.answer
        return [Training(raw) for raw in found.get("training") or ()]

    @property
    def training(self) -> Training:
        """The first of `trainings`."""
        for training in self.trainings:
            return training
        raise NoAnswer(f"{self.name} has no learning curve: it trains no model, or has not finished a round of training")

    def _answers(self) -> dict[str, Answer]:
        if self._cached_answers is None:
            found = self._program.here("study", "results", self._status["hash"])
            _warn_of_underserved(found.get("training") or ())
            # With a title, these arguments tell `hospital-node predict` where an answer's model is.
            where = ["--study", found["hash"], *self._program.home]
            self._cached_answers = {a["title"]: Answer(a, self._program, [*where, "--title", a["title"]]) for a in found["answers"]}
        return self._cached_answers

    def __getitem__(self, title: str) -> Answer:
        return self._answers()[title]

    def __iter__(self) -> Iterator[str]:
        return iter(self._answers() if self.state == "finished" else ())

    def __len__(self) -> int:
        return len(self._answers()) if self.state == "finished" else 0

    # Without this a study would be false until it has finished, like any empty Mapping.
    def __bool__(self) -> bool:
        return True

    def __repr__(self) -> str:
        head = f"{self.name}: {self._status.get('now') or self.state}"
        return "\n\n".join([head, *map(repr, self.values()), *map(repr, self._shown_trainings())])

    def _repr_html_(self) -> str:
        head = f"<p><b>{html.escape(self.name)}</b>: {html.escape(self._status.get('now') or self.state)}</p>"
        return head + "".join(a._repr_html_() for a in self.values()) + "".join(
            f"<pre>{html.escape(repr(training))}</pre>" for training in self._shown_trainings())

    def _shown_trainings(self) -> list[Training]:
        return self._read_trainings() if self._status.get("trains") or self._status.get("training") else []


class Answer:
    """The result of one question. `raw` has all of it, under the names of results.json."""

    def __init__(self, raw: dict[str, Any], program: _Program, model: list[str]) -> None:
        self.raw, self._program, self._model = raw, program, model

    def _field(self, *names: str) -> Any:
        if "refused" in self.raw:
            raise NoAnswer(self.raw["refused"])
        for name in names:
            if name in self.raw:
                return self.raw[name]
        raise AttributeError(f"the answer to {self.raw['question']} has no {names[0]}")

    @property
    def coefficients(self) -> Any:
        """A row for each term, under R's names: estimate, std.error, p.value, odds.ratio and so on."""
        rows = [{"term": t["term"], **{k: x for k, x in t.items() if k not in ("term", "factors")}} for t in self._field("terms")]
        return _data_frame(rows, index="term")

    @property
    def covariance(self) -> Any:
        """Of the estimates: rows and columns are the terms."""
        rows, terms = self._field("covariance"), [t["term"] for t in self.raw["terms"]]
        return _data_frame([{"term": term, **dict(zip(terms, row))} for term, row in zip(terms, rows)], index="term")

    @property
    def table(self) -> Any:
        """The rows of a table1 or a survival curve, or a crosstab. Counts that readers do not see are texts: <5."""
        if "counts" not in self.raw:
            return _data_frame(self._field("table", "curve"))
        (row, _), (rows, columns) = self.raw["names"], self.raw["levels"]
        return _data_frame([{row: level, **dict(zip(columns, counts))} for level, counts in zip(rows, self.raw["counts"])], index=row)

    @property
    def fit(self) -> dict[str, Any]:
        """nobs, AIC, logLik and so on, as in glance() of R's broom. A table has none."""
        return self._field("glance") if "glance" in self.raw or "refused" in self.raw else {}

    def predict(self, patients: Any, time: Optional[float] = None, answers: Sequence[str] = ()) -> Any:
        """For new patients, in a DataFrame or a list of dicts: a probability, an expected number, or the hazard as a multiple of the
        average patient's, or the most probable of several levels. None or NaN where the study had no such patients. With time, a
        Cox model without strata gives the risk of the event up to then. Where that is interpolated, a warning says how far it can be
        off, and a Series has the bounds in its `attrs`. answers has the lines that answer questions on the patients."""
        if "refused" in self.raw or "model" not in self.raw:
            raise NoAnswer(self.raw.get("refused", f"the answer to {self.raw['question']} has no model that predicts for new patients"))
        is_frame = hasattr(patients, "to_csv")
        patients = patients if is_frame else list(patients)
        text = patients.to_csv(index=False) if is_frame else _csv(patients)
        model = self._model
        with tempfile.TemporaryDirectory() as folder:
            if not model:  # of a rehearsal: it is nowhere else
                model = ["--model", os.path.join(folder, "model.json")]
                with open(model[1], "w", encoding="utf-8") as file:
                    json.dump(self.raw["model"], file)
            at = [] if time is None else ["--time", repr(float(time))]
            lines = [f"--answer={line}" for line in ([answers] if isinstance(answers, str) else answers)]
            report = self._program("predict", "-", "--plain", *model, *at, *lines, text=text)
        found, levels = report["predictions"], report.get("levels")
        if levels:
            found = [None if index is None else levels[int(index)] for index in found]
        if len(found) != len(patients):
            raise ConsiliumError(f"the node returned {len(found)} predictions for {len(patients)} rows: remove the rows without any value")
        bounds = {name: report[name] for name in ("bound.low", "bound.high") if name in report}
        for text in report.get("warnings", []) + _interpolation(found, bounds):
            warnings.warn(text, stacklevel=2)
        if not is_frame:
            return found
        import pandas
        series = pandas.Series(found, index=patients.index, name="prediction", dtype=object if levels else float)
        series.attrs.update(bounds)
        return series

    def __repr__(self) -> str:
        return self.raw["text"].rstrip()

    def _repr_html_(self) -> str:
        head, *_ = self.raw["text"].split("\n\n")
        first, *lines = [f"<p>{html.escape(line)}</p>" for line in (head, *self.raw["remarks"])]
        return first + "".join(map(_html, self.raw["shown"])) + "".join(lines)


class Training:
    """The learning curve of a model. `raw` has all of it, under the names of training.json."""

    def __init__(self, raw: dict[str, Any]) -> None:
        self.raw = raw
        self.best_round: int = raw["chosen"]  # whose model is the result; without `best` the last
        self.underserved: list[str] = raw.get("underserved", [])  # hospitals that missed much of that model's training

    def _rows(self, points: list[dict[str, Any]], **more: str) -> list[dict[str, Any]]:
        counts = ("tested", "examples", "hospitals", "shortened")
        return [{"round": p["round"], **{name: (p["metrics"] or {}).get(name) for name in self.raw["metrics"]},
                 **{name: p[name] for name in counts},
                 **{name: (p["metrics"] or {}).get(name) for name in self.raw.get("estimated", ())}, **more} for p in points]

    @property
    def curve(self) -> Any:
        """A row for each round, as in curve.csv: the joint model on the test examples of all hospitals."""
        return _data_frame(self._rows(self.raw["points"]))

    @property
    def here(self) -> Any:
        """The same on this hospital's own test examples, and in a rehearsal on each hospital's. Over ssh it is empty."""
        return _data_frame([row for own in self.raw["here"] for row in self._rows(own["points"] or [], hospital=own["hospital"])])

    @property
    def figures(self) -> dict[str, float]:
        """The joint metrics of the best round. They are empty if the training stopped before that model was evaluated."""
        measured: dict[str, float] = next((p["metrics"] or {} for p in self.raw["points"] if p["round"] == self.best_round), {})
        return {**measured, **self.raw.get("final", {})}

    @property
    def missing(self) -> Any:
        """A row for each run of rounds without a hospital: hospital, from, to."""
        return _data_frame(self.raw["absences"])

    def __repr__(self) -> str:
        return self.raw["text"].rstrip()


def _warn_of_underserved(trainings: Iterable[dict[str, Any]]) -> None:
    for raw in trainings:
        model = f"the model {raw['title']!r}" if raw.get("title") else "this model"
        for hospital in raw.get("underserved", ()):
            warnings.warn(f"{hospital} missed much of the training of {model}, so it may serve that hospital's patients worse", stacklevel=3)


def rehearse(tables: Mapping[str, Any], questions: Questions, *, dictionary: Optional[str] = None, population: Optional[str] = None,
             program: str = "hospital-node") -> Study:
    """Asks tables of one's own, a DataFrame or a file for each hospital. With a dictionary the limits are those of hospitals; without
    one it is guessed, and they are lifted."""
    asked, run = _with_titles(questions), _Program(program)
    with tempfile.TemporaryDirectory() as folder:
        files = []
        for name, table in tables.items():
            files.append(os.path.join(folder, name + ".csv") if hasattr(table, "to_csv") else os.fspath(table))
            if hasattr(table, "to_csv"):
                table.to_csv(files[-1], index=False)
        if dictionary:
            sent = {"study.toml": _study_file(asked, "rehearsal", "", population, None), "dictionary.toml": _read(dictionary)}
            found = run("demo", *files, "--study", "-", text=json.dumps(sent))
        else:
            found = run("demo", *files, "--lift-rules", *(word for q in asked.values() for word in ("--ask", q)), *_level_flags(tables))
    answers = {title: Answer(raw, run, []) for title, raw in zip(asked, found["answers"])}
    return Study(run, {"name": "rehearsal", "state": "finished", "training": found.get("training")}, answers)


def _level_flags(tables: Mapping[str, Any]) -> Iterable[str]:
    """Hands over which columns are categorical, and the order of their categories: a CSV file loses both."""
    found: Any = {}
    for table in tables.values():
        for name, dtype in getattr(table, "dtypes", {}).items():
            found.setdefault(name, {}).update(dict.fromkeys(map(str, getattr(dtype, "categories", ()))))

    return [word for name, levels in found.items() if len(levels) > 1 for word in ("--levels", f"{name}={_toml_value(list(levels))}")]


def _with_titles(questions: Questions) -> Mapping[str, str]:
    return {"Question 1": questions} if isinstance(questions, str) else questions


def _study_file(questions: Mapping[str, str], name: Optional[str], purpose: str, population: Optional[str], reveal: Optional[str],
                helpers: Union[str, Iterable[str]] = (), reveals: Union[str, Iterable[str]] = (), privacy: Optional[float] = None) -> str:
    """The study as TOML, in which a text or a list is written as in JSON."""
    head = {"name": name or _study_name(purpose), "purpose": purpose, "dictionary": "dictionary.toml", "population": population,
            "reveal": reveal, "helpers": _names(helpers), "reveals": _names(reveals)}
    lines = [f"{key} = {_toml_value(value)}" for key, value in head.items() if value]
    if privacy is not None:
        lines += ["[privacy]", f"epsilon = {float(privacy)!r}"]
    return "\n".join([*lines, "[analysis]", *(f"{_toml_value(title)} = {_toml_value(q)}" for title, q in questions.items()), ""])


def _names(hospitals: Union[str, Iterable[str]]) -> list[str]:
    return [hospitals] if isinstance(hospitals, str) else list(hospitals)


def _toml_value(text: Any) -> str:
    return json.dumps(text, ensure_ascii=False)


def _interpolation(risks: list[Any], bounds: Mapping[str, list[Any]]) -> list[str]:
    """The warning about interpolated risks, if they have bounds."""
    distances = [abs(bound - risk) for side in bounds.values() for bound, risk in zip(side, risks) if risk is not None]
    return [f"The risks are interpolated, and can be off by up to {max(distances):.3f}."] if distances else []


def _study_name(purpose: str) -> str:
    plain = unicodedata.normalize("NFKD", purpose.lower()).encode("ascii", "ignore").decode()
    return re.sub("[^a-z0-9]+", "-", plain)[:40].strip("-") or "study"


def _read(path: str) -> str:
    with open(path, encoding="utf-8") as file:
        return file.read()


def _csv(rows: Iterable[Mapping[str, Any]]) -> str:
    rows, out = list(rows), io.StringIO()
    writer = csv.DictWriter(out, list(dict.fromkeys(name for row in rows for name in row)))
    writer.writeheader()
    writer.writerows(rows)
    return out.getvalue()


def _data_frame(rows: list[dict[str, Any]], index: Optional[str] = None) -> Any:
    """A DataFrame, or the rows where there is no pandas."""
    try:
        import pandas
    except ImportError:
        return rows
    found = pandas.DataFrame(rows)
    return found.set_index(index) if index else found


def _html(rows: list[list[str]]) -> str:
    def line(tag: str, cells: list[str]) -> str:
        return "<tr>" + "".join(f"<{tag}>{html.escape(cell)}</{tag}>" for cell in cells) + "</tr>"

    return "<table>" + line("th", rows[0]) + "".join(line("td", row) for row in rows[1:]) + "</table>"


def _warn_of_other_study(answer: dict[str, Any]) -> None:
    """Warns if a name could mean another study, or if a stored study is returned although something has changed since."""
    if answer.get("namesakes"):
        warnings.warn(" ".join(namesake["note"] for namesake in answer["namesakes"]), stacklevel=5)
    if answer.get("proposed") is False and answer.get("changes"):
        stored = f"Nothing was proposed: this is the study of {answer['asked']}."
        warnings.warn(" ".join([stored, *answer["changes"], "again=True proposes a new one."]), stacklevel=5)


def _show_progress(line: str) -> None:
    """One line that changes, where somebody watches."""
    if sys.stderr.isatty() or "ipykernel" in sys.modules:
        print("\r" + line[:99].ljust(99), end="" if line else "\r", file=sys.stderr, flush=True)
