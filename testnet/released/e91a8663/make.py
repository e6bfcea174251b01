"""How homes.tar.xz was made, with release 0.5.0: two federations of four hospitals, with invented patients.

    HN=hospital-node python3 make.py /srv/hospitals     in the project's root; python3 has torch

It is kept to be read, and for its functions. Homes that a later release makes belong into that release's own folder.
"""
import glob
import os
import random
import shutil
import signal
import sys
import tarfile

HERE = os.path.dirname(os.path.abspath(__file__))
sys.path.append(os.path.join(HERE, ".."))
from kit import ENV, Node, command, document, halts, interrupt, studies, study, until, write  # noqa: E402

MADE_IN = "/srv/hospitals"
LUNG = ["bern", "aachen", "chur", "dresden"]  # only the first of a federation can be dialled
NOISE = ["north", "east", "south", "west"]
PORT, NOISE_PORT, MOVED_PORT, METRICS = 27671, 27672, 27673, 27674
OFFICE = "Study office"

DICTIONARY = '''[variable]
age    = { range = [18, 110], step = 1 }
old    = { levels = ["no", "yes"] }
coughs = { levels = ["no", "yes"] }
days   = { range = [0, 20000], step = 1 }
died   = { levels = ["no", "yes"] }
cause  = { levels = ["none", "lung", "other"] }
'''
QUESTIONS = {
    "Year": 'survfit(Surv(pmin(days, 365), died == "yes" & days <= 365) ~ 1, times = 200)',
    "Hazard": "coxph(Surv(days, died) ~ age + coughs)",
    "Cause": 'coxph(Surv(days, cause == "lung") ~ age)',
    "Risk": "glm(died ~ age, binomial)",
}


def program(name: str, keys: str = "", head: str = "") -> str:
    return f'{head}[program]\nfile = "packed-{name}.toml"\nvariables = ["age", "old", "died"]\n{keys}'


def noisy(rounds: int, keys: str = "") -> str:
    """It sets no clip, so the proposal records one."""
    return program("small", f"sampling = 0.25\nrate = 0.01\nevaluate_every = 2\n{keys}[privacy]\nepsilon = 3\n", f"rounds = {rounds}\n")


STUDIES = {
    "questions": "[analysis]\n" + "".join(f"{title} = '{q}'\n" for title, q in QUESTIONS.items()),
    "masked": program("masked", "rate = 0.1\nevaluate_every = 10\n", "rounds = 10\n"),
    "voted": program("small", "evaluate_every = 2\n[program.settings.halt]\naachen = 8\n", "rounds = 10\n"),
    "logged": program("large", "rank = 24\nbits = 8\nrate = 0.002\nevaluate_every = 2\n[program.settings.halt]\nchur = 4\ndresden = 10\n", "rounds = 16\n"),
    "noisy": noisy(12, "[program.settings.halt]\nwest = 4\nsouth = 7\n"),
}


def tables() -> None:
    for seed, h in enumerate(LUNG + NOISE):
        r, text = random.Random(seed), "id,age,old,coughs,days,died,cause\n"
        for i in range(150):
            age, coughs = r.randint(18, 92), r.random() < 0.5
            days, old = 1 + int(r.expovariate(1 / (1200 - 9 * age))), "yes" if age + r.gauss(0, 12) > 55 else "no"
            died, cause = ("yes", r.choice(["lung", "other"])) if days < 730 else ("no", "none")
            text += f"P{i},{age},{old if i % 8 else ''},{'yes' if coughs else 'no'},{min(days, 730)},{died},{cause}\n"
        write(f"{h}.csv", text)


def begin(name: str, hospitals: list[str] = LUNG) -> None:
    """The first hospital proposes a study, and the others approve it."""
    command("study", "propose", f"{name}.toml", "--home", hospitals[0], "--as", OFFICE)
    for h in hospitals[1:]:
        until(f"{h} hears of {name}", lambda: command("study", "show", name, "--home", h))
        until(f"{h} approves {name}", lambda: command("study", "approve", name, "--home", h, "--as", OFFICE), 30)


def finished(name: str, hospitals: list[str] = LUNG) -> None:
    for h in hospitals:
        command("study", "watch", name, "--home", h, seconds=300)


def found(name: str, hospitals: list[str], port: int) -> dict[str, Node]:
    def run(h: str) -> Node:
        with open(f"{h}/config.toml", "a") as f:
            f.write('\nprogram = "python3"\npage = "off"\n' + "hole_punching = false\n" * (h != hospitals[0]) + f'metrics = "127.0.0.1:{METRICS}"\n' * (h == "east"))
        return Node(h)

    first = hospitals[0]
    invited = document("found", name, "--home", first, "--data", f"{first}.csv", "--listen", f"/ip4/127.0.0.1/tcp/{port}", "--address", f"127.0.0.1:{port}",
                       "--invite", ",".join(hospitals[1:]), "--proxy", "off")
    nodes = {first: run(first)}
    for i in invited["invitations"]:
        until("it joins", lambda: command("join", i["invitation"], "--home", i["name"], "--data", f"{i['name']}.csv", "--proxy", "off"), 30)
        nodes[i["name"]] = run(i["name"])
    code = until("the code", lambda: document("code", "--home", first)["code"]).replace(" ", "-")
    for h in hospitals:
        until(f"{h} can confirm", lambda: command("confirm", code, "--home", h, text="y\n"))
    for h in hospitals:
        until(f"{h} works", lambda: command("study", "list", "--home", h))
    return nodes


def use_lung() -> None:
    nodes = found("lung", LUNG, PORT)
    for name in ["questions", "masked"]:
        begin(name)
        finished(name)
        print(name, "is finished", flush=True)

    begin("voted")  # aachen misses its end
    halts("aachen")
    nodes["aachen"].stop(signal.SIGKILL)
    finished("voted", ["bern", "chur", "dresden"])
    nodes["aachen"] = Node("aachen")
    until("aachen has the results", lambda: studies("aachen")["voted"]["state"] == "finished")

    begin("logged")
    halts("chur")
    nodes.pop("chur").stop(signal.SIGKILL)
    halts("dresden")
    interrupt(nodes)
    assert all(len(glob.glob(f"{h}/studies/*/round-*.sum")) > 5 for h in LUNG)


def use_noise() -> None:
    nodes = found("noise", NOISE, NOISE_PORT)
    begin("noisy", NOISE)
    halts("west")
    nodes.pop("west").stop(signal.SIGKILL)
    halts("south")
    interrupt(nodes)

    # North moves while nobody runs. Only east has taken its announcement.
    line = document("address", f"127.0.0.1:{MOVED_PORT}", "--listen", f"/ip4/127.0.0.1/tcp/{MOVED_PORT}", "--home", "north")["announcement"]
    write("announcement.txt", line + "\n")
    command("address", "--accept", line, "--home", "east")


def kept(member: tarfile.TarInfo) -> tarfile.TarInfo | None:
    member.uid = member.gid = 0
    member.uname = member.gname = ""
    return None if member.name.count("/") == 1 and member.name.endswith((".log", ".py")) or "__pycache__" in member.name else member


def main(folder: str) -> None:
    assert folder == MADE_IN
    shutil.copytree(os.path.join(HERE, "programs"), folder)
    for part in ["python/consilium", "r/R"]:  # the clients of this release
        shutil.copytree(f"clients/{part}", f"{folder}/{part}")
    for part in ["r/DESCRIPTION", "r/NAMESPACE"]:
        shutil.copy(f"clients/{part}", f"{folder}/{part}")
    os.chdir(folder)
    ENV["MAKING"] = folder
    write("dictionary.toml", DICTIONARY)
    tables()
    for name, *words in [("small", "frames.py"), ("large", "frames.py", "large"), ("masked", "masked.py")]:
        command("program", "check", "--table", "bern.csv", "--dictionary", "dictionary.toml", "--out", f"packed-{name}.toml", "--", "python3", *words)
    command("demo", *(f"{h}.csv" for h in LUNG), "--dictionary", "dictionary.toml", "--program", "python3 frames.py", "--rounds", 3, "--out", "shown")
    shutil.rmtree("shown/homes")  # the demo's nodes, which a prediction does not need
    for name, text in STUDIES.items():
        study(name, text)
    use_lung()
    use_noise()
    with tarfile.open(os.path.join(HERE, "homes.tar.xz"), "w:xz", preset=9) as tar:
        tar.add(".", "hospitals", filter=kept)


if __name__ == "__main__":
    main(*sys.argv[1:])
