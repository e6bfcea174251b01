"""Commands, flags, fields of --json and clients that were new in 0.5.0, used as people's scripts use them."""
import http.client
import json
import os
import re
import shutil
import subprocess
import sys
import urllib.parse
from typing import Any

from homes import FINISHED, pooled
from kit import ENV, HN, PATIENCE, agree, attempt, command, document, fields, lines, page, until, write
from make import HERE, LUNG, METRICS, MOVED_PORT, NOISE, finished

PASSING = re.compile(r"\.(away|unreachable|clocks|refused|versions|warnings|waiting|decisions|studies\.\w+$|links\.\*\.via)")  # they depend on the moment


def learn(name: str, value: Any, path: str = "") -> Any:
    kind = {dict: "object", list: "list", str: "string", bool: "bool", int: "number", float: "number", type(None): "null"}[type(value)]
    if path:
        fields.setdefault(name, {}).setdefault(path, set()).add(kind)
    if isinstance(value, dict):
        for key, v in value.items():
            learn(name, v, f"{path}.{'*' if key in LUNG + NOISE else key}")
    if isinstance(value, list):
        for v in value:
            learn(name, v, f"{path}[]")
    return value


def ask(*args: Any, **more: Any) -> Any:
    d = document(*args, **more)
    name = d["schema"].split("/")[1]
    assert d["schema"] == f"hospital-node/{name}/1" and d["ok"] == (d["error"] is None), d
    return learn(name, d)


def record() -> None:
    """Writes the fields that the older kits do not have. Null says nothing."""
    older = lines("../7e290bb/cli/fields.txt") + lines("../f3743021/fields.txt") + lines("../b4b9b043/fields.txt") + lines("../ffc1f94e/fields.txt")
    old = {(line.split()[0], f.rsplit("=", 1)[0]) for line in older for f in line.split()[1:] if not f.endswith("=null")}
    new = {name: [f"{path}={'|'.join(sorted(kinds - {'null'}))}" for path, kinds in sorted(of.items())
                  if kinds != {"null"} and (name, path) not in old and not (name == "status" and PASSING.match(path))]
           for name, of in sorted(fields.items())}
    write(os.path.join(HERE, "fields.txt"), "".join(f"{name} {' '.join(found)}\n" for name, found in new.items() if found))


def demo() -> None:
    """A demo's folder predicts by its program, which gets the statistics of all training patients."""
    shutil.copy(os.path.join(HERE, "programs", "frames.py"), ".")
    ask("demo", *(f"{h}.csv" for h in LUNG), "--dictionary", "dictionary.toml", "--program", "python3 frames.py", "--quiet", "--rounds", 2, "--out", "fresh")
    age = pooled("fresh/model.safetensors")["age"]
    assert 52 < age["mean"] < 58 and 19 < age["sd"] < 24 and 300 < age["count"] <= 600, age
    write("new.csv", "age\n80\n")
    agree([2 + (80 - age["mean"]) / age["sd"]], ask("predict", "new.csv", "--model", "fresh", "--program", "python3 frames.py", "--out", "scored.csv")["predictions"], 1e-4)


def thresholds() -> None:
    """Without cards, the next roster has the same members."""
    ask("cluster", "new", "--previous", "bern/roster.toml", "--tolerate-dropouts", 0, "--out", "next.toml")
    with open("next.toml") as f:
        text = f.read()
    assert all(f'"{h}"' in text for h in LUNG), text


def testnet() -> None:
    """`up` names its page, which answers under its secret only."""
    with open("up.json", "w") as out:
        up = subprocess.Popen([HN, "testnet", "up", "--hospitals", "3", "--scheme", "paillier", "--json"], env=ENV, stdout=out, stderr=subprocess.DEVNULL)
    try:
        def said() -> Any:
            with open("up.json") as f:
                return json.load(f)
        report = until("it is up", said)
        learn("testnet-up", {k: report[k] for k in ["page", "test_key"]})
        at = urllib.parse.urlsplit(report["page"])
        for path, shown in [(at.path, True), ("/", False)]:
            c = http.client.HTTPConnection("127.0.0.1", at.port, timeout=60 * PATIENCE)
            c.request("GET", path, headers={"Host": at.netloc})
            assert (c.getresponse().status == 200) == shown, path
            c.close()
        assert report["test_key"]
    finally:
        up.terminate()
        up.wait(120 * PATIENCE)


def results() -> None:
    finished("logged")
    for name in [*FINISHED, "logged"]:
        ask("study", "results", name, "--home", "bern")
    for title in ["Hazard", "Cause"]:
        ask("model", "export", "--home", "bern", "--study", "questions", "--title", title)
        ask("predict", "-", "--study", "questions", "--title", title, "--time", 203, "--home", "bern", text="age,coughs\n50,no\n")


def paused() -> None:
    """Two of four are too few. The study's state stays `running`."""
    def metrics() -> dict[str, str]:
        return dict(re.findall(r"(?m)^(consilium_\w+) (\S+)$", page(METRICS, "east", "GET", "/metrics")[2]))

    wanted = {"online": 2, "hospitals": 4, "needed": 3, "missing": ["south", "west"]}
    until("status says so", lambda: agree(wanted, document("status", "--home", "east")["paused"]) is None)
    until("the list says so", lambda: agree(wanted, document("study", "list", "--home", "east")["studies"][0]["paused"]) is None)
    until("the metric says so", lambda: metrics()["consilium_paused"] == "1")
    status, listed = ask("status", "--home", "east"), ask("study", "list", "--home", "east")["studies"][0]
    assert status["links"]["north"]["transport"] in ("quic", "tcp") and status["links"]["north"]["rtt_ms"] >= 0 and listed["state"] == "running"
    agree([7, 7, 7], [status["training_round"], listed["training_round"], float(metrics()["consilium_training_round"])])


def announced() -> None:
    """It follows the stored announcement."""
    line = ask("address", f"127.0.0.1:{MOVED_PORT}", "--listen", f"/ip4/127.0.0.1/tcp/{MOVED_PORT}", "--home", "north")["announcement"]
    assert ask("address", "--accept", line, "--home", "west")["member"] == "north"


def script(run: list[str], name: str, **env: str) -> None:
    """The script proposes a study that leaves chur out."""
    p = subprocess.run([*run, HN, name], capture_output=True, text=True, env=ENV | env, timeout=300 * PATIENCE)
    assert p.returncode == 0, (p.stdout + p.stderr)[-600:]
    until("dresden hears of it", lambda: command("study", "show", name, "--home", "dresden"))
    assert command("study", "approve", name, "--home", "dresden", code=None).returncode, "it is approved without --reveals"
    command("study", "approve", name, "--home", "dresden", "--reveals", "chur")


def in_r(package: str, name: str) -> None:
    shutil.rmtree("library", ignore_errors=True)
    os.mkdir("library")
    built = subprocess.run(["R", "CMD", "INSTALL", "--no-docs", "--no-byte-compile", "--no-test-load", "-l", "library", package], capture_output=True, text=True)
    assert built.returncode == 0, built.stderr
    script(["Rscript", os.path.join(HERE, "clients", "ask.R")], name, R_LIBS=os.pathsep.join(filter(None, [os.path.abspath("library"), ENV.get("R_LIBS")])))


def clients(project: str) -> None:
    """Scripts of that day run with the clients of that day, and with the project's."""
    has_r = shutil.which("Rscript") and subprocess.run(["Rscript", "-e", "library(jsonlite)"], capture_output=True).returncode == 0
    for i, (whose, folder) in enumerate([("of 0.5.0", os.getcwd()), ("of the project", os.path.join(project, "clients"))]):
        attempt(f"clients: Python, with the library {whose}", lambda: script([sys.executable, os.path.join(HERE, "clients", "ask.py")], f"python-{i}", PYTHONPATH=os.path.join(folder, "python")))
        if has_r:
            attempt(f"clients: R, with the package {whose}", in_r, os.path.join(folder, "r"), f"r-{i}")
    if not has_r:
        print("skipped clients: R, which is not here with jsonlite", flush=True)
