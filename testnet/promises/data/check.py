"""What a release has stored opens whole.

    python3 check.py RELEASE              compares with RELEASE/expected.json
    python3 check.py RELEASE --record     writes that file: only for a new release, and with that release's own program
    python3 check.py RELEASE --in FOLDER  uses a copy of an unpacked archive, such as one that was damaged on purpose

Each node first runs alone, so that it finds only its own files and no open study moves. The files are checked after that start.
"""
import glob
import hashlib
import json
import os
import re
import shutil
import sys
import tempfile
import tomllib

HERE = os.path.dirname(os.path.abspath(__file__))
sys.path.insert(0, os.path.dirname(HERE))
from lib import (OFFICE, OPEN, Node, Skipped, agree, approve, check, command, connected, consenting, document, end, execute, go,  # noqa: E402
                 go_module, needs, python, read, studies, until, write)

RELEASE, IS_RECORDING = sys.argv[1], "--record" in sys.argv
EXPECTED = f"{HERE}/{RELEASE}/expected.json"
IDENTITY = f"{HERE}/age-key.txt"
RECIPIENT = re.search(r"public key: (\S+)", read(IDENTITY))[1]

# Federations that start together, and the binary variable of their new question. A home has no number of its format. These are the changes
# after which a reader needs both forms of a file that outlasts its study; everything else has only added files and fields.
FEDERATIONS = {
    "0.1.0": {"north south east west": "sex"},  # format 1, 7e290bb: asked.jsonl; a Paillier key
    "0.2.0": {"aachen bern chur": "died"},  # format 2, f3743021: used.jsonl and patients.used replace asked.jsonl; backups
    "0.4.0": {"aachen bern chur dresden": "died"},  # format 3, ffc1f94e: a state is a checkpoint and a log; `sampled` charges
    "0.6.0": {"aachen bern chur dresden relay": "died"},  # format 4, cf02d8b1: sums.jsonl names its sets; the record is salted
    "0.12.0": {"aachen bern chur": "died"},  # format 4, with an open private study of a method that was replaced
    "0.17.0": {"aachen bern chur": "died", "dresden essen fulda": "died"},  # format 4, with private studies that were paid in full
    "0.18.0": {"aachen bern chur": "died"},  # format 5: stored answers, reservations, charges for steps, and cohorts
    "0.19.0": {"aachen bern chur helper": "died"},  # format 6, 3d723c20: charges and a pack's findings have kinds; nominated levels
}
LEVELS = {"sex": '["female", "male"]', "died": '["no", "yes"]'}

# Texts under these keys name something. All other texts are for people, and may change.
NAMES = {"hash", "hospital", "hospitals", "name", "term", "variable", "level", "levels", "columns", "outcome", "kind", "activation", "predictions"}
ENTRY = ("line time event study hash hospital person answer reason what round included values table rows result rho epsilon sampled "
         "program roster").split()

expected = {} if IS_RECORDING else json.loads(read(EXPECTED))


def digest(value):
    return hashlib.sha256(value if isinstance(value, bytes) else json.dumps(value, sort_keys=True).encode()).hexdigest()[:12]


def flat(values):
    return [x for v in values for x in (flat(v) if isinstance(v, list) else [v])]


def figures(value, key=""):
    """The numbers and names in a document. A list of records becomes its columns, and a column its length and a weighted mean or a digest."""
    if isinstance(value, list) and key in ("answers", "training"):
        value = {str(i): v for i, v in enumerate(value)}
    if isinstance(value, list):
        values = [v for v in flat(value) if v is not None]
        if records := [v for v in values if isinstance(v, dict)]:
            return figures({k: [r[k] for r in records if k in r] for r in records for k in r})
        if any(isinstance(v, str) for v in values):
            return [len(values), digest(values)] if key in NAMES else None
        return [len(values), figures(sum(v * (1 + i % 7) for i, v in enumerate(values)) / len(values))] if values else None
    if isinstance(value, dict):
        return {k: f for k, v in value.items() if k not in ("schema", "command", "ok", "error") and (f := figures(v, k)) is not None} or None
    if isinstance(value, float):
        return float(f"{value:.11g}")
    return value if not isinstance(value, str) or value and key in NAMES else None


def common(values):
    """What all these trees agree on, so that a study's results are written once and not for each home."""
    if all(isinstance(v, dict) for v in values):
        return {k: c for k in values[0] if all(k in v for v in values) and (c := common([v[k] for v in values])) is not None} or None
    return values[0] if all(v == values[0] for v in values) else None


def beyond(value, shared):
    if isinstance(value, dict) and isinstance(shared, dict):
        return {k: b for k, v in value.items() if (b := beyond(v, shared.get(k))) is not None} or None
    return value if shared is None else None


def each(part, title, names, look):
    """One check of several things. look(name, was) compares one with what is expected of it, or returns that if `was` is None."""
    def record():
        for name in names:
            try:
                if (now := look(name, None)) is not None:
                    expected.setdefault(part, {})[name] = now
            except AssertionError as why:
                print(f"absent  {RELEASE} {part} of {name}: {' '.join(str(why).split())[:330]}", flush=True)

    def compare():
        wrong, skipped = [], None
        for name, was in expected[part].items():
            try:
                look(name, was)
            except Skipped as why:
                skipped = why
            except Exception as why:
                wrong.append(f"{name}: {why}")
        assert not wrong, f"{wrong[0]} (and {len(wrong) - 1} more)" if wrong[1:] else wrong[0]
        if skipped:
            raise skipped

    if IS_RECORDING:
        record()
    elif part in expected:
        check(f"{RELEASE} {title} ({len(expected[part])})", compare)


def same(was, now, near=1e-8):
    if was is not None:
        agree(was, now, near)
    return now


def relocate(folder):
    """Homes name their tables by absolute paths."""
    for parent, _, names in os.walk(folder):
        for name in names:
            if re.fullmatch(r"(config|.*table.*)\.toml|cuts?\.json|sums\.jsonl|data-folder|archives", name):
                if "/srv/hospitals" in (text := read(f"{parent}/{name}")):
                    write(f"{parent}/{name}", text.replace("/srv/hospitals", os.getcwd()))


def unpack():
    folder = tempfile.mkdtemp(dir=WORK)
    if "--in" in sys.argv:
        shutil.copytree(UNPACKED, f"{folder}/hospitals")
    else:
        execute("tar", "-xJf", f"{HERE}/{RELEASE}/stored.tar.xz", "--no-same-owner", "-C", folder)
    os.chdir(f"{folder}/hospitals")
    relocate(".")
    write("probe/phrase.txt", "four invented words here\n")
    write("probe/table.csv", "x\n" + "no\nyes\n" * 200)
    write("probe/table.toml", 'file = "table.csv"\n')
    write("probe/dictionary.toml", '[variable]\nx = { levels = ["no", "yes"] }\n')
    write("probe/study.toml", 'name = "probe"\ndictionary = "dictionary.toml"\n[analysis]\nX = "glm(x ~ 1, binomial)"\n[privacy]\nepsilon = 0.05\n')


# The files of a home.

def record(home, was):
    assert document("record", "verify", "--home", home)["lines"] >= (was or [0])[0], "the record has lost entries"
    events = (document("record", "show", "--home", home)["events"] or [])[:was[0] if was else stored_lines[home]]
    now = [len(events), digest([{k: e[k] for k in ENTRY if e.get(k)} for e in events])]
    assert was in (None, now), "the entries have changed"
    return now


def members(home, was):
    now = {"identity": document("id", "--home", home)["fingerprint"]}
    if "roster" in (was or {}) or not was and os.path.exists(f"{home}/roster.toml"):
        roster = document("cluster", "verify", f"{home}/roster.toml")
        now |= {"roster": roster["hash"][:12], "members": digest([[m["name"], m["fingerprint"]] for m in roster["members"]])}
    if "key" in (was or {}) or not was and os.path.exists(f"{home}/paillier.share"):
        command("keys", "backup", "--home", home, "--recipient", RECIPIENT, "--out", share := f"{tempfile.mkdtemp(dir='probe')}/share.age")
        command("keys", "restore", share, "--home", home, "--identity", IDENTITY, "--replace")
        now["key"] = [roster["paillier"][k] for k in ("bits", "holders", "threshold")]
    return same(was, now)


def tables(home, was):
    """The snapshots are listed, and the files that they had are somewhere in the home."""
    def contents(pattern):
        files = [f for f in glob.glob(f"{home}/{pattern}", recursive=True) if os.path.isfile(f)]
        return sorted({digest(open(f, "rb").read()) for f in files if not f.endswith((".json", ".toml", ".posts"))})

    listed = {s["table"][:12]: s["current"] for s in document("data", "remove", "--home", home)["snapshots"] or []}
    if was:
        agree(was["snapshots"], listed)
        assert set(was["files"]) <= set(contents("**")), "a table's file has changed, or is gone"
    return {"snapshots": listed, "files": contents("tables/*/*")} if listed else None


def find_weights(home):
    """Users read these files with tools of their own. Those of a training that has not ended may still change."""
    files = sorted(glob.glob(f"{home}/results/*/*.safetensors") + glob.glob(f"{home}/results/*/model.json"))
    return [f for f in files if os.path.exists(about := f"{os.path.dirname(f)}/study.json") and not json.loads(read(about)).get("partial")]


def weights(home, was):
    now = [len(stored_weights[home]), digest([digest(open(f, "rb").read()) for f in stored_weights[home]])]
    assert was in (None, now), "a file has changed, or is gone"
    return now if now[0] else None


def budget(home, was, may_have_grown=False):
    """No field has the ε of all cohorts. But a tiny private question must fit a budget just above it, and not one just below."""
    def try_budget(epsilon):
        write(policy, f"budget.epsilon = {epsilon:.2f}\n")
        return document("data", "check", "--home", home, "--study", "probe/study.toml", "--table", "probe/table.toml", code=None)["error"]

    policy = f"{home}/policy.toml"
    before = read(policy) if os.path.exists(policy) else ""
    try:
        if was is None:
            assert (refusal := (try_budget(0.01) or {}).get("message")), "no budget is too small"
            assert (spent := re.search(r"used epsilon = ([\d.]+) of", refusal)), refusal
            was = float(spent[1])
        above = try_budget(100 if may_have_grown else was + 0.03 if was else 0.1)
        assert not above or above == try_budget(100), f"more than {was} counts as spent: {above['message']}"  # a home may have other obstacles
        assert not was or try_budget(was - 0.02) != above, above["message"] if above else f"less than {was} counts as spent"
    finally:
        write(policy, before)
    return was


def balance(home: str, was: dict | None) -> dict:
    """What the patients of the current table have paid, and what is reserved."""
    now = document("status", "--home", home)["budget"]
    return same(was, {key: now[key] for key in ("epsilon_spent", "epsilon_with_reserved", "cohorts")})


def keeps_payments(home: str, was: dict) -> None:
    """Ends the open studies, unless the node has done so. That frees what they have reserved, and nothing that they have paid."""
    stop_open_studies(home)
    until(f"{home} frees its reservation", lambda: balance(home, was | {"epsilon_with_reserved": was["epsilon_spent"]}), 20)


def cohorts(home: str, was: dict | None) -> dict:
    """The patients of both cohorts are recognised, in exports of the encoding that the home remembers."""
    declare = lambda name, code: document("data", "add", name, "--home", home, "--new-patients", code=code)
    declare(f"{home}-second.csv", 4)
    now = declare(f"{home}-third.csv", 0)["cohort"]
    declare(f"{home}.csv", 4)
    return same(was, now)


def backs_up(home, _):
    copy = f"{tempfile.mkdtemp(dir='probe')}/home"
    command("backup", f"{copy}.age", "--home", home, "--recipient", RECIPIENT)
    command("restore", f"{copy}.age", "--home", copy, "--identity", IDENTITY)
    assert document("id", "--home", copy)["fingerprint"] == expected["members"][home]["identity"], "the identity differs"
    for part, look in [("records", record), ("tables", tables)]:
        if home in expected.get(part, {}):
            look(copy, expected[part][home])
    listing = lambda folder: set(glob.glob("results/*/*", root_dir=folder))
    assert listing(home) <= listing(copy), f"it lacks {sorted(listing(home) - listing(copy))[0]}"
    return True


def restores(backup, _):
    """The restored home is then checked like any other."""
    secret = ["--identity", IDENTITY] if b"scrypt" not in open(backup, "rb").read(40) else ["--passphrase-file", "probe/phrase.txt"]
    command("restore", backup, "--home", home := f"restored-{backup.removesuffix('.age')}", *secret)
    relocate(home)
    return True


# The studies of a home, with its node running.

def has_ended_with_message(study):
    return study["state"] == "over" and bool((study.get("ended") or {}).get("reason") or study.get("now"))


def stop_open_studies(home: str) -> None:
    for s in studies(home):
        if s["state"] in OPEN - {"draft"}:
            command("study", "stop", s["hash"], "--home", home, *OFFICE, code=None)


def listed(home, was):
    nodes[home].answers()
    now = {s["hash"][:12]: s for s in studies(home)}
    for s in filter(lambda s: s.get("deleted") and home in stored_weights, now.values()):  # the node may still be erasing its files
        stored_weights[home] = [f for f in stored_weights[home] if not f.startswith(f"{home}/results/{s['name']}/")]
    for study, (name, state, _) in (was or {}).items():
        assert study in now, f"{name} is not listed"
        s = now[study]
        is_kept = s["state"] == state or state in OPEN and (s["state"] in OPEN | {"finished"} or has_ended_with_message(s))
        assert s["name"] == name and is_kept, f"{name} was {state}, and is {s['state']} as {s['name']}"
    return {study: [s["name"], s["state"], s["round"]] for study, s in now.items()}


def results(name, was):
    home, study = name.split()[:2]
    now = figures(document("study", "results", study, "--home", home))
    if was is not None:
        agree(expected["figures"][study], now)
    return same(was, now)


def predict(table, *model):
    """A table on standard input is read without a home's mapping. A mapping as the table names pictures."""
    plain = ["--plain"] if "--home" in model else []
    if table.endswith(".toml"):
        said = document("predict", table, *model)
    else:
        try:
            said = document("predict", "-", *model, *plain, text=read(table))
        except AssertionError as stop:  # some models of 0.13.0 have learned hb in two units, so predict asks about it
            if 'confirm.hb = ["unit"]' not in str(stop):
                raise
            said = document("predict", "-", *model, *plain, "--answer", 'confirm.hb = ["unit"]', text=read(table))
    assert (found := figures(said["predictions"], "predictions")), "nobody has a prediction"
    return found


def predicts(was, *model, near=1e-8):
    """Recording takes the first of the archive's tables that fits the model."""
    if was:
        needs(*was[2:])
        return agree(was[1], predict(was[0], *model), near, "the predictions' count and mean ")
    reasons = []
    for table in sorted(glob.glob("*.csv"), key=lambda t: (t not in ("all.csv", "aachen.csv"), t)) + sorted(glob.glob("tables/*.toml"))[:1]:
        try:
            return [table, predict(table, *model)]
        except AssertionError as why:
            reasons.append(why)
            if "exits with 1" in str(why):
                break
    raise AssertionError(reasons[0])


def fitted(name, was):
    home, study, title = name.split(maxsplit=2)
    return predicts(was, "--home", home, "--study", study, "--title", title)


def scored(name: str, was: dict | None) -> dict | None:
    """The errors of a predicted number, and the probabilities of several classes."""
    home, study, title = name.split(maxsplit=2)
    said = document("predict", "aachen.csv", "--plain", "--home", home, "--study", study, "--title", title)
    errors = {key: value for key, value in said.get("score", {}).items() if key in ("mse", "rmse", "r.squared")}
    return same(was, figures(errors | {key: said.get(key) for key in ("levels", "probabilities")}))


def forecast(name: str, was: dict | None) -> dict | None:
    """The risks of a survival model up to a time, and its concordance."""
    home, study, title = name.split(maxsplit=2)
    said = document("predict", "aachen.csv", "--plain", "--home", home, "--study", study, "--title", title, "--time", 365)
    return same(was, figures({key: said[key] for key in ("predictions", "score")}))


def quoted(name: str, was: list[str] | None) -> list[str] | None:
    """A study shows the findings of its pack, and a helper's scores, in the words that were stored."""
    home, study, title = name.split()
    stored = {os.path.basename(f): read(f) for f in glob.glob(f"{home}/results/{title}/*.t[ox]*")}
    findings = tomllib.loads(stored.get("program.toml", "")).get("finding", [])
    texts = was or [f["text"] for f in findings] + stored.get("validation.txt", "").splitlines()
    shown = " ".join(word for verb in ("show", "results") for word in command("study", verb, study, "--home", home, "--verbose").stdout.split())
    assert not (lost := [text for text in texts if " ".join(text.split()) not in shown]), f"it no longer says: {lost[0]}"
    return texts or None


LINSPACE = "000080bfdedd5dbfbcbb3bbf999919bfeeeeeebeaaaaaabec8cc4cbe808888bd8288883dcacc4c3eaaaaaa3eeeeeee3e9999193fbbbb3b3fdedd5d3f0000803f"


def trained(name, was):
    """The model of a program predicts by that program as it was packed. It computes in float32."""
    home, study, title = name.split()
    if (RELEASE, title) == ("0.8.0", "scaled"):
        # Its script computes its "pretrained" weights, and predict rightly refuses others than those that the model was trained with.
        needs("torch")
        if python("-c", "import torch; print(torch.linspace(-1, 1, 16).numpy().tobytes().hex())").strip() != LINSPACE:
            raise Skipped("this PyTorch rounds linspace otherwise than 1.13, and so gives the script other frozen weights")
    now = predicts(was, "--home", home, "--study", study, near=1e-4)
    return now and now + [module for module in ("torch", "PIL") if module in read(programs[name])]


def find_models():
    """For recording: the fitted models of every home, and those of programs in the first home that has them."""
    for home in expected.get("studies", {}):
        for s in studies(home):
            study, folder = s["hash"][:12], s["results"] or f"{home}/results/{s['name']}"
            if s["state"] in OPEN or s.get("deleted"):
                continue
            if s["state"] == "finished":
                finished.append(f"{home} {study} {s['name']}")
            models.extend(f"{home} {study} {json.loads(read(f))['title']}" for f in sorted(glob.glob(f"{folder}/model-*.json")))
            if os.path.exists(f"{folder}/program.toml") and os.path.exists(f"{folder}/model.safetensors") and study not in str(programs):
                programs[f"{home} {study} {s['name']}"] = f"{folder}/program.toml"


def share_figures():
    for name in expected.get("results", {}):
        study = name.split()[1]
        expected.setdefault("figures", {}).setdefault(study, common([f for n, f in expected["results"].items() if n.split()[1] == study]))
    for name, own in expected.get("results", {}).items():
        expected["results"][name] = beyond(own, expected["figures"][name.split()[1]]) or {}


# Files outside the homes.

def model_file(name, was):
    return predicts(was, "--model", name, *(["--program", "python3 frames.py"] if name == "shown" else []))


def saved_run(manifest, was):
    """Like an open study, a run of an earlier release may need a method that is gone. It is then refused with a message."""
    said = document("sim", manifest, code=None, seconds=300)
    is_refused = was and RELEASE != max(FEDERATIONS, key=lambda r: [int(n) for n in r.split(".")]) and said["error"] and said["error"]["code"] in (1, 4)
    assert said["ok"] or is_refused and said["error"]["message"], said["error"]
    return True


def run_saved(name, *release):
    shutil.copytree(f"{HERE}/saved", module := tempfile.mkdtemp(dir="probe"), dirs_exist_ok=True)
    go_module(module)
    return go(module, "run", "-buildvcs=false", ".", os.path.abspath(name), *release)


def saved_values(name):
    return json.loads(run_saved(name))


def unpickled(modules, code):
    needs(*modules)
    return json.loads(python("-c", f"import json, pickle, {', '.join(modules)}; print(json.dumps({code}))"))


OTHERS = {
    "proof/north.evidence": lambda f: document("evidence", "verify", "--roster", "proof/roster.toml", f)["ok"],
    "west.share.age": lambda f: document("keys", "restore", f, "--home", "west", "--replace", "--passphrase-file", "probe/phrase.txt")["ok"],
    "peers/encrypted.json": saved_values,
    "shares.json": saved_values,
    "scaler.pickle": lambda f: unpickled(["numpy"], f"pickle.load(open('{f}', 'rb')).transform([[60.0, 70.0]]).tolist()"),
    "statistics.pickle": lambda f: unpickled(["torch"], f"[(s := pickle.load(open('{f}', 'rb'))).count, s.mean, s.sd]"),
    "group.pt": lambda f: unpickled(["torch"], f"torch.load('{f}', weights_only=False)(torch.tensor([[1.0, 3.0]])).tolist()"),
}


# A whole federation.

def goes_on_or_ends(home, study, round_):
    s = next(s for s in studies(home) if s["hash"].startswith(study))
    return s["state"] == "finished" or s["round"] > round_ or has_ended_with_message(s)


def works(federation, was):
    homes, variable = federation.split(), FEDERATIONS[RELEASE][federation]
    running = [Node(home) for home in homes]
    try:
        for node in running:
            node.answers()
        connected(homes)
        last = {study: max(expected["studies"][h].get(study, [0, 0, 0])[2] for h in homes) for study in expected["studies"][homes[0]]}
        for study, (name, state, _) in expected["studies"][homes[0]].items():
            if state == "running":
                until(f"{name} goes on, or ends with a message", lambda: goes_on_or_ends(homes[0], study, last[study]), 90)
        for home in homes:
            stop_open_studies(home)

        write("probe/new.toml", f"[variable]\nage = {{ range = [0, 120], step = 1 }}\n{variable} = {{ levels = {LEVELS[variable]} }}\n")
        flags = ["--scheme", "paillier"] * ("key" in expected["members"][homes[0]]) + ["--helper", homes[-1]] * (homes[-1] in ("relay", "helper"))
        consenting(homes[0], "study", "propose", *OFFICE, "--name", "new", "--dictionary", "probe/new.toml", "--ask", f"lm(age ~ {variable})", *flags)
        approve("new", homes[1:])
        command("study", "watch", "new", "--home", homes[0])
        answer = document("study", "results", "new", "--home", homes[0])["answers"][0]
    finally:
        for node in running:
            node.stop()
    for home in homes:
        record(home, expected["records"][home])
        budget(home, expected["budgets"].get(home, 0), home in expected.get("balances", {}))  # a training that goes on pays for its steps
    return same(was, {"patients": answer["glance"]["nobs"], "estimates": [round(t["estimate"], 7) for t in answer["terms"]]}, 1e-5)


UNPACKED = os.path.abspath(sys.argv[-1])
with tempfile.TemporaryDirectory(dir=os.environ.get("WORK")) as WORK:
    unpack()
    each("backups", "stored backups restore", [f for f in sorted(glob.glob("*.age")) if ".share." not in f], restores)
    homes = sorted(os.path.dirname(f) for f in glob.glob("**/identity.key", recursive=True))
    hospitals = [h for h in homes if not h.startswith("peers/")]  # those are homes of node/secagg
    stored_lines = {h: read(f"{h}/record.jsonl").count("\n") for h in homes if os.path.exists(f"{h}/record.jsonl")}
    stored_weights = {h: find_weights(h) for h in hospitals if not h.startswith("restored-")}
    each("records", "records verify before the first start", stored_lines, record)
    each("balances", "charges, reservations and cohorts are kept", [h for h in hospitals if not h.startswith("restored-")], balance)

    nodes = {home: Node(home, "--listen", "/ip4/127.0.0.1/tcp/0") for home in (hospitals if IS_RECORDING else expected["studies"])}
    finished, models, programs = [], [], {}
    each("studies", "nodes start, and list their studies with their states", hospitals, listed)
    if IS_RECORDING:
        find_models()
    each("results", "finished studies keep their figures", finished, results)
    each("models", "fitted models predict the same", models, fitted)
    each("programs", "models of programs predict the same", programs, trained)
    each("scores", "they keep their errors and probabilities", [m for m in models if m.startswith("aachen ")], scored)
    each("risks", "survival models keep their risks", [m for m in models if m.startswith("aachen ")], forecast)
    each("texts", "packs keep their findings, and helpers their scores", [f for f in finished if f.startswith(("bern ", "helper "))], quoted)
    if IS_RECORDING:
        for home, was in expected["balances"].items():
            keeps_payments(home, was)
    else:
        each("balances", "an open study that ends keeps what it has paid", [], keeps_payments)
    for node in nodes.values():
        node.stop()

    if not IS_RECORDING:
        each("records", "records keep their entries after that start", [], record)
    each("members", "identities, rosters and keys are kept", homes, members)
    each("tables", "tables are kept", hospitals, tables)
    each("weights", "files of weights are unchanged", stored_weights, weights)
    each("budgets", "the spent budgets are equal", hospitals, budget)
    each("new backups", "a new backup of each home restores", [h for h in hospitals if not h.startswith("restored-")], backs_up)
    each("cohorts", "earlier patients are recognised, and the encoding is remembered", [h for h in hospitals if os.path.exists(f"{h}-third.csv")], cohorts)

    folders = sorted(os.path.dirname(f) for f in glob.glob("*/report.json"))
    each("model files", "model files and demos' folders predict the same", folders + glob.glob("exported.json"), model_file)
    each("runs", "saved runs open", [min(glob.glob(f"{folder}/*.toml")) for folder in sorted(glob.glob("*/runs"))], saved_run)
    each("others", "other saved files open", filter(os.path.exists, OTHERS), lambda name, was: same(was, OTHERS[name](name), 1e-6))
    if len(homes) > len(hospitals):
        check(f"{RELEASE} series of node/secagg keep their sums and their Config, and go on", run_saved, "peers", RELEASE)

    if RELEASE in FEDERATIONS:
        unpack()
        each("federations", "open studies go on or end, charges stay, and a new question is answered", FEDERATIONS[RELEASE], works)
    os.chdir("/")

if IS_RECORDING:
    share_figures()
    line = lambda key, value: f" {json.dumps(key)}: {json.dumps(value, separators=(',', ':'))}"
    parts = [f"{json.dumps(part)}: {{\n" + ",\n".join(line(*item) for item in items.items()) + "\n}" for part, items in expected.items()]
    write(EXPECTED, "{\n" + ",\n".join(parts) + "\n}\n")
end()
