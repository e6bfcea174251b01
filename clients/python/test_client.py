"""Without a hospital: the program is a command that prints a document, whatever it is asked. python3 -m unittest"""
import importlib.util, json, os, subprocess, sys, tempfile, types, unittest
from typing import Any

import consilium, reference

AGE: dict[str, Any] = {"term": "age", "estimate": 0.1 + 0.2, "std.error": 0.25, "p.value": None, "odds.ratio": 1.35}
ANSWERS: list[dict[str, Any]] = [
    {"title": "Odds", "question": "glm(died ~ age, binomial)", "terms": [{**AGE, "factors": [{"variable": "age"}]}], "covariance": [[0.0625]],
     "glance": {"AIC": 205.0}, "text": "Odds: glm(died ~ age, binomial)\nAbout 1600 patients.\n\n      odds ratio\nage         1.35\n",
     "shown": [[["", "odds ratio"], ["age", "1.35"]]], "remarks": ["AUC 0.7 & more."]},
    {"title": "Few", "question": "table(smoker, died)", "refused": "too few patients", "text": "Few\n\nNot answered: too few patients.\n",
     "shown": [], "remarks": ["Not answered: too few patients."]},
    {"title": "Counts", "question": "table(smoker, died)", "names": ["smoker", "died"], "levels": [["no", "yes"], ["0", "1"]],
     "counts": [[20, "<5"], [7, "…"]], "text": "Counts", "shown": [], "remarks": []},
]
OPEN = {"name": "pilot", "hash": "0123456789ab", "state": "asked", "now": "Chur has not decided yet."}
FINISHED = {**OPEN, "state": "finished", "now": "Finished."}


def says(**document: Any) -> list[str]:
    """A program with one answer to everything."""
    with tempfile.NamedTemporaryFile("w", suffix=".json", delete=False) as file:
        json.dump({"error": None, "hash": "0123456789ab", **document}, file)
    return ["sh", "-c", f"cat {file.name}", "sh"]


def fails(kind: str, message: str, **more: Any) -> list[str]:
    return says(error={"code": 1, "kind": kind, "message": message}, **more)


def records(found: Any) -> Any:
    """The rows, with pandas and without."""
    return found if isinstance(found, list) else found.reset_index().to_dict("records")


def point(number: int, loss: Any) -> dict[str, Any]:
    return {"round": number, "metrics": loss and {"loss": loss}, "tested": 200, "examples": 400, "hospitals": 4, "shortened": 0}


TRAINING = {"metrics": ["loss"], "points": [point(0, 0.75), point(1, 0.25), point(2, None)], "chosen": 1, "text": "Stopped after round 2.\n",
            "here": [{"hospital": "bern", "points": [point(1, 0.5)]}], "absences": [{"hospital": "chur", "from": 2, "to": 2}]}


class Client(unittest.TestCase):
    def test_training_of_a_stopped_study(self) -> None:
        stopped = {**OPEN, "state": "over", "trains": True}
        study = consilium.Study(consilium.client._Program(fails("refused", "Bern withdrew.", training=[TRAINING])), stopped)
        training = study.training
        self.assertEqual((training.best_round, training.figures), (1, {"loss": 0.25}))
        self.assertEqual([row["loss"] for row in records(training.curve)][:2], [0.75, 0.25])
        self.assertEqual([(row["hospital"], row["loss"]) for row in records(training.here)], [("bern", 0.5)])
        self.assertEqual(records(training.missing)[0]["hospital"], "chur")
        self.assertIn("Stopped after round 2.", repr(study))
        self.assertRaises(consilium.NoAnswer, lambda: consilium.Federation(program=says(studies=[FINISHED])).study("pilot").training)

    def test_an_underserved_hospital_is_named(self) -> None:
        results = says(hash=FINISHED["hash"], answers=[], training=[{**TRAINING, "underserved": ["chur"]}])
        study = consilium.Study(consilium.client._Program(results), FINISHED)
        with self.assertWarnsRegex(UserWarning, "chur missed much of the training"):
            self.assertEqual(study.training.underserved, ["chur"])
        with self.assertWarnsRegex(UserWarning, "chur missed much of the training"):
            list(study)

    def test_another_study_than_expected_is_a_warning(self) -> None:
        stored = says(**FINISHED, studies=[], asked="2026-03-03", proposed=False, changes=["The members have changed since."])
        with self.assertWarnsRegex(UserWarning, "study of 2026-03-03. The members have changed since. again=True"):
            consilium.Federation(program=stored).ask("lm(days ~ age)", purpose="A test.")
        with self.assertWarnsRegex(UserWarning, "A later study"):
            consilium.Federation(program=says(studies=[FINISHED], namesakes=[{"note": "A later study has this name."}])).study("pilot")

    def test_answers(self) -> None:
        study = consilium.Federation(program=says(studies=[FINISHED], answers=ANSWERS)).study("pilot").wait()
        self.assertEqual(list(study), ["Odds", "Few", "Counts"])
        self.assertEqual(records(study["Odds"].coefficients)[0]["estimate"], 0.1 + 0.2)
        self.assertNotIn("factors", records(study["Odds"].coefficients)[0])
        self.assertEqual(records(study["Odds"].covariance), [{"term": "age", "age": 0.0625}])
        self.assertEqual(study["Odds"].fit["AIC"], 205)
        self.assertEqual(records(study["Counts"].table), [{"smoker": "no", "0": 20, "1": "<5"}, {"smoker": "yes", "0": 7, "1": "…"}])
        self.assertIn("<td>1.35</td>", study["Odds"]._repr_html_())
        self.assertIn("AUC 0.7 &amp; more.", study._repr_html_())
        self.assertIn("Not answered: too few patients.", repr(study))
        for use in (lambda: study["Few"].table, lambda: study["Few"].fit, lambda: study["Odds"].predict([{"age": 1}])):
            self.assertRaises(consilium.NoAnswer, use)
        with self.assertRaises(AttributeError):
            study["Counts"].coefficients

    def test_one_prediction_for_each_row(self) -> None:
        def predict(*found: Any) -> Any:
            answer = consilium.Answer({**ANSWERS[0], "model": {}}, consilium.client._Program(says(predictions=found)), [])
            return answer.predict({"age": age} for age in (40, None, 60))

        self.assertEqual(predict(0.25, None, 0.5), [0.25, None, 0.5])
        self.assertRaisesRegex(consilium.ConsiliumError, "2 predictions for 3 rows", predict, 0.25, 0.5)

    def test_an_interpolated_risk_warns(self) -> None:
        report: dict[str, Any] = {"predictions": [0.25, None], "bound.low": [0.2, None], "bound.high": [0.375, None]}
        answer = consilium.Answer({**ANSWERS[0], "model": {}}, consilium.client._Program(says(**report)), [])
        with self.assertWarnsRegex(UserWarning, "off by up to 0.125"):
            self.assertEqual(answer.predict([{"age": 40}, {"age": None}], time=365), [0.25, None])

    def test_errors(self) -> None:
        for kind, error in {"refused": consilium.Refused, "input": consilium.ConsiliumError, "not-running": consilium.ConsiliumError}.items():
            with self.assertRaisesRegex(error, "the program's own sentence") as raised:
                consilium.Federation(program=fails(kind, "the program's own sentence", state="over"))
            self.assertEqual(raised.exception.kind, kind)
        with self.assertRaisesRegex(consilium.ConsiliumError, "Permission denied"):
            consilium.Federation(program=["sh", "-c", "echo Permission denied >&2; exit 255"])

    def test_waiting_ends(self) -> None:
        study = consilium.Federation(program=says(studies=[OPEN])).study("pilot")
        self.assertEqual((list(study), bool(study), study.state), ([], True, "asked"))
        study._program.command = fails("timeout", OPEN["now"], **OPEN)
        with self.assertRaisesRegex(TimeoutError, "Chur has not decided yet"):
            study.wait(timeout=0)

    def test_study_file(self) -> None:
        self.assertIn('helpers = ["chur"]\nreveals = ["bern", "chur"]\n',
                      consilium.client._study_file({"a": "lm(bmi ~ age)"}, None, "Fold", None, None, "chur", ("bern", "chur")))
        self.assertIn('helpers = ["university"]\n[analysis]',
                      consilium.client._study_file({"a": "lm(bmi ~ age)"}, None, "Who?", None, "coefficients", "university"))
        text = consilium.client._study_file({'Ä "b"': "lm(bmi ~ age)"}, None, "Who comes\nback?", "adults", None)
        self.assertIn('name = "who-comes-back"\npurpose = "Who comes\\nback?"', text)
        self.assertIn('population = "adults"\n[analysis]\n"Ä \\"b\\"" = "lm(bmi ~ age)"', text)

    def test_categories_are_handed_over(self) -> None:
        frame = types.SimpleNamespace(dtypes={"age": float, "pain": types.SimpleNamespace(categories=["none", "mild"])})
        self.assertEqual(consilium.client._level_flags({"a": frame, "b": "b.csv"}), ["--levels", 'pain=["none", "mild"]'])

    def test_standard_output_is_left_alone(self) -> None:
        """Whatever a notebook looks for in the module, it can print. A program that a node has started cannot: its words go to the log."""
        code = "import consilium; hasattr(consilium, '_ipython_display_'); dir(consilium); print('printed')"
        environment = {**os.environ, "PYTHONPATH": os.path.dirname(__file__) or "."}
        environment.pop("CONSILIUM_PROGRAM", None)
        done = subprocess.run([sys.executable, "-c", code], capture_output=True, text=True, env=environment)
        self.assertEqual((done.stdout, done.stderr), ("printed\n", ""))
        if importlib.util.find_spec("numpy") is None:  # training needs it
            return
        ways: list[tuple[dict[str, str], list[str]]] = [({"CONSILIUM_PROGRAM": "1"}, []), ({}, ["-X", "consilium"])]
        for more, how in ways:
            done = subprocess.run([sys.executable, *how, "-c", code], capture_output=True, text=True, env={**environment, **more})
            self.assertEqual((done.stdout, done.stderr), ("", "printed\n"))

    @unittest.skipUnless(importlib.util.find_spec("numpy"), "training needs numpy")
    def test_help_lists_the_names_for_training(self) -> None:
        code = """if True:
            import consilium, sys
            from consilium import *
            assert {"fit", "run", "patients", "load"} <= set(dir(consilium)) and "numpy" not in sys.modules
            sys.modules["torch"] = None  # as at a machine without it
            help(consilium)
            import consilium.torchrun
            from consilium._data.patients import patients
            assert patients is consilium.patients"""
        environment = {**os.environ, "PYTHONPATH": os.path.dirname(__file__) or ".", "CONSILIUM_PROGRAM": ""}
        done = subprocess.run([sys.executable, "-c", code], input="", capture_output=True, text=True, env=environment)
        self.assertEqual(done.stderr, "")
        self.assertRegex(done.stdout, r"(?s)FUNCTIONS.* load\(model.* patients\(\).* run\(model")

    @unittest.skipUnless(importlib.util.find_spec("numpy"), "training needs numpy")
    def test_a_rank_ends_if_its_node_has_died_before_the_import(self) -> None:
        code = "import signal, sys; sys.stdin.read(); import consilium; signal.pause()"
        environment = {**os.environ, "PYTHONPATH": os.path.dirname(__file__) or ".", "CONSILIUM_PROGRAM": "1", "LOCAL_RANK": "0"}
        node, output = os.pipe()
        with subprocess.Popen([sys.executable, "-c", code], stdin=subprocess.PIPE, stdout=output, stderr=subprocess.PIPE, env=environment) as rank:
            os.close(output)
            os.close(node)
            try:
                self.assertEqual((rank.communicate(timeout=300)[1], rank.returncode), (b"", 1))
            finally:
                rank.kill()

    def test_the_reference_is_current(self) -> None:
        self.assertEqual(reference.PAGE.read_text("utf-8"), reference.page(), "run python3 reference.py")


if __name__ == "__main__":
    unittest.main()
