"""The traits of a drawn script, by slot. A script has one of each slot, which is the slot's first unless another was drawn.

A trait is text for the holes of TEMPLATE, and may have these keys too:

    cause    matches the refusal that names what the trait does to the training
    refusal  matches the message with which consilium.fit may refuse it
    remedy   maps the words of such a refusal's advice to the traits of a script that follows it. Each replaces that of its slot,
             and none stands for this slot's first
    hidden   says that it only serves as a remedy, and is never drawn
    limit    quotes the passage of docs/reference/fit.md by which it may differ without a refusal
    rounds   says that it computes in 16 bits
"""
import random, re
from typing import Any

TEMPLATE = """\
import consilium, atexit, copy, os, pickle, torch
from torch import nn, optim
from torch.nn import functional as F
from torch.optim import lr_scheduler as S
from torch.utils.data import ConcatDataset, DataLoader, Subset, TensorDataset, WeightedRandomSampler

atexit.register(os._exit, 0)  # unloading PyTorch takes longer than the script

def load(name):
    cases = pickle.load(open(f"data/{{name}}.pickle", "rb"))
    return torch.tensor(cases["{input}"]){to_input}, torch.tensor(cases["{target}"]){to_target}

def column(name):
    return torch.tensor(pickle.load(open("data/train.pickle", "rb"))[name])

class Net(nn.Module):
    def __init__(self):
        super().__init__()
        {body}
        {layer}
        self.head = nn.Linear(8, {outputs})

    {decorator}
    def forward(self, x):
        {embed}
        {apply}
        return self.head(h){to_output}{ending}

def batches(x, y):
    {batches}
{sampler}

torch.manual_seed({seed})
model = Net(){to_model}
{prepare}
{criterion}
{before}
optimizer = {optimiser}
scheduler = {scheduler}
{step}
{measure}
history = consilium.fit(model, {loader}(*load("train")), {loss}, optimizer=optimizer, scheduler=scheduler, epochs={epochs},
                        test=batches(*load("test")){keywords})

with torch.no_grad():
    found = dict(copy.deepcopy(model.state_dict()), output=model(load("probe")[0]){saved})
torch.save(dict(tensors=found, history=dict(history), best_epoch=history.best_epoch), "result.pt")
"""

MEAN = r"not the weighted mean|loss is a mean"
IDLE, MIXES, CHANGES = "got no gradient", "depends on the other patients", "changes weights"
BUFFERS, COUNTS, OUTSIDE, SCHEDULE = "changes buffers", "depends on its earlier calls", "outside the model", "reads the scheduler"
MOVED = "Weight decay and momentum also move parameters that the loss has not used in a step"
FROZEN, SINGLE = "changes the frozen", "BatchNorm on a single example"
TABLE, IMAGE, TOKENS = dict(input="numbers"), dict(input="image"), dict(input="tokens")
BINARY, NUMBER = dict(target="event", outputs=1, ending="[:, 0]"), dict(target="value", outputs=1, ending="[:, 0]", has_classes=False)
FLOAT, PIXELS = dict(BINARY, to_target=".float()", has_classes=False), dict(outputs=8, ending=".view(-1, 2, 2, 2)", has_classes=False)
WEIGHTS = "weight=torch.tensor([1.0, 6.0])"
BY_EACH, POOLED_COUNTS, RARE_CLASS = 'reduction="none"', "consilium.counts", "disclosure rules refuse class"
WHOLE_BATCHES = {"without micro_batch or a sampler": ["at once", "no sampler"]}
CONSTANT, FIXED_TERM = {"Give them fixed values": ["constant buffers"]}, {"Use a fixed value": ["fixed term"]}


def embedding(options: str, **more: Any) -> dict[str, Any]:
    return dict(TOKENS, body=f"self.body = nn.Embedding(12, 8, {options})", embed="h = self.body(x).mean(1)", **more)


def recurrent(layer: str, embed: str, **more: Any) -> dict[str, Any]:
    return dict(TOKENS, body=f"self.words, self.body = nn.Embedding(12, 8, padding_idx=0), {layer}", embed=embed, **more)


def wrapped(text: str, **more: Any) -> dict[str, Any]:
    return dict(layer=f"self.layer = {text}", apply="h = torch.tanh(self.layer(h))", **more)


def loss(text: str, kind: dict[str, Any] = {}, **more: Any) -> dict[str, Any]:
    return dict(kind, criterion=text if "\n" in text else f"criterion = {text}", **more)


def optimiser(name: str, rate: float, options: str = "", **more: Any) -> dict[str, Any]:
    return dict(method=name, rate=rate, options=options and ", " + options, **more)


def averaged(function: str, kind: dict[str, Any] = {}, **more: Any) -> dict[str, Any]:
    return loss(f"lambda out, y: F.{function}, reduction='none').mean()", kind, hidden=True, **more)


def balanced(counts: str, holder: str = "criterion", **more: Any) -> dict[str, Any]:
    return loss(f"counts = {counts}\n{holder} = nn.BCEWithLogitsLoss(pos_weight=torch.tensor(float(counts[0] / counts[1])))", FLOAT, **more)


def sampler(weights: str, **more: Any) -> dict[str, Any]:
    """Examples without weight make the length a multiple of the total weight, so that a full batch has each example exactly as often as
    it is expected. The first hospital has twice that length, and must not count more for it."""
    return dict(loader="sampled", **more, sampler=f"""
def sampled(x, y):
    event = column("event")
    weights = {weights}
    spare = max(int(weights.sum()) * (2 if column("ward")[0] == 0 else 1) - len(x), 0)
    rows, weights = [*range(len(x)), *[0] * spare], F.pad(weights, (0, spare))
    plain = batches(x, y)
    plain = DataLoader(TensorDataset(*plain)) if isinstance(plain, tuple) else plain
    places = torch.tensor(getattr(plain.dataset, "indices", range(len(x)))).argsort().tolist()
    return DataLoader(Subset(plain.dataset, [places[row] for row in rows]), len(rows), sampler=WeightedRandomSampler(weights, len(rows)),
                      collate_fn=plain.collate_fn, num_workers=plain.num_workers)
""")


# Each worker opens the file of row numbers at its first read. One that shared a position would pair an input with another target.
RECORDS = """\
import tempfile, time
rows = tempfile.NamedTemporaryFile(buffering=0)
rows.write(b"".join(row.to_bytes(2, "little") for row in range(len(x))))
class Records(torch.utils.data.Dataset):
    file = None
    def __len__(self):
        return len(x)
    def __getitem__(self, index):
        self.file = self.file or open(rows.name, "rb", buffering=0)
        self.file.seek(2 * index)
        time.sleep(1e-4)
        return x[int.from_bytes(self.file.read(2), "little")], y[index]
return DataLoader(Records(), len(x), num_workers=2, multiprocessing_context="fork")"""

DRAWN_CLASS = """
def drawn(x, y):
    event, plain = column("event"), batches(x, y)
    plain = DataLoader(TensorDataset(*plain)) if isinstance(plain, tuple) else plain
    places = torch.tensor(getattr(plain.dataset, "indices", range(len(x)))).argsort()
    members = [places[event == label].tolist() for label in event.unique()]
    class Balanced(torch.utils.data.Dataset):
        def __len__(self):
            return len(x)
        def __getitem__(self, index):
            among = members[torch.randint(len(members), ())]
            return plain.dataset[among[index % len(among)]]
    return DataLoader(Balanced(), len(x), collate_fn=plain.collate_fn, num_workers=plain.num_workers)
"""

OWN_COUNTS = 'column("event").bincount(minlength=2).clamp(min=1)'
EMA = "with torch.no_grad():\n    for a, b in zip({0}.parameters(), {1}.parameters()) if model.training else ():\n        a.lerp_(b, 0.3)"

SLOTS: dict[str, dict[str, dict[str, Any]]] = {
    "sizes": {
        "even": dict(sizes=[40, 40, 40]), "unequal": dict(sizes=[36, 120, 60]), "large first": dict(sizes=[130, 30, 40]),
        "hospital of 12": dict(sizes=[60, 50, 40, 12])},
    "labels": {
        "alike": dict(shares=[0.4] * 4), "skewed": dict(shares=[0.15, 0.8, 0.5, 0.3]), "rare": dict(shares=[0.03, 0.1, 0.3, 0.05]),
        "no events first": dict(shares=[0, 0.7, 0.3, 0.5])},
    "gaps": {"everywhere": dict(gaps=[0.3] * 4), "elsewhere": dict(gaps=[0, 0.7, 0.2, 0.4]), "one without labels": dict(gaps=[0.2, 1, 0.4, 0])},
    "scanners": {"same": dict(shifts=[0] * 4), "shifted": dict(shifts=[0, 1, -0.7, 0.3])},
    "body": {
        "linear": dict(TABLE, body="self.body = nn.Linear(6, 8)", embed="h = torch.tanh(self.body(x))"),
        "lazy": dict(body="self.body = nn.LazyLinear(8)", refusal="lazy layer", remedy={"name the layer's size": []}),
        "conv": dict(IMAGE, body="self.body = nn.Sequential(nn.Conv2d(1, 2, 3, padding=1), nn.ReLU(), nn.MaxPool2d(2), nn.Flatten())"),
        "group norm": dict(IMAGE, body="self.body = nn.Sequential(nn.Conv2d(1, 2, 3), nn.GroupNorm(1, 2), nn.Flatten())"),
        "instance norm": dict(IMAGE, body="self.body = nn.Sequential(nn.Conv2d(1, 2, 3), nn.InstanceNorm2d(2, affine=True, "
                                          "track_running_stats=True), nn.Flatten())", cause=BUFFERS, remedy=WHOLE_BATCHES),
        "channels last": dict(IMAGE, body="self.body = nn.Sequential(nn.Conv2d(1, 2, 1), nn.Conv2d(2, 2, 3), nn.Flatten())"
                                          ".to(memory_format=torch.channels_last)"),
        "complex": dict(body="self.body = nn.Parameter(torch.randn(6, 5, dtype=torch.cfloat) / 3)",
                        embed="h = torch.fft.irfft(x.to(self.body.dtype) @ self.body)", refusal="complex", remedy={"view_as_complex": ["real pairs"]}),
        "real pairs": dict(body="self.body = nn.Parameter(torch.randn(6, 5, 2) / 3)", hidden=True,
                           embed="body = torch.view_as_complex(self.body)\nh = torch.fft.irfft(x.to(body.dtype) @ body)"),
        "padding_idx": embedding("padding_idx=0"), "sparse": embedding("sparse=True"),
        "max_norm": embedding("max_norm=2.0", cause=CHANGES, refusal=FROZEN,
                              remedy={"constraint to a copy": ["constrained copy"], "leave that out": ["padding_idx"]}),
        "constrained copy": dict(embedding(""), embed="h = self.body.weight.renorm(2, 0, 2.0)[x].mean(1)", hidden=True),
        "by frequency": embedding("scale_grad_by_freq=True", cause="counts the words", remedy={"Leave it out": ["padding_idx"]}),
        "bag": dict(TOKENS, body="self.body = nn.EmbeddingBag(12, 8, mode='max', padding_idx=0)"),
        "lstm": recurrent("nn.LSTM(8, 4, batch_first=True, bidirectional=True)", "h = self.body(self.words(x))[0].mean(1)"),
        "gru": recurrent("nn.GRU(8, 8, 2, batch_first=True)", "h = self.body(self.words(x))[1][-1]"),
        "packed": recurrent("nn.GRU(8, 8)", "h = self.body(nn.utils.rnn.pack_padded_sequence(self.words(x), (x > 0).sum(1), True, False))[1][0]"),
        "time first": recurrent("nn.GRU(8, 8)", "h = self.body(self.words(x))[0][:, 0]", cause=f"{MIXES}|{MEAN}",
                                remedy={"batch_first=True": ["gru"]}),
        "attention": recurrent("nn.MultiheadAttention(8, 2, batch_first=True)", "h = self.body(*[self.words(x)] * 3, x == 0)[0][:, 0]"),
        "transformer": recurrent("nn.TransformerEncoder(nn.TransformerEncoderLayer(8, 2, 8, 0.0, batch_first=True), 1)",
                                 "h = self.body(self.words(x), src_key_padding_mask=x == 0)[:, 0]")},
    "layer": {
        "no layer": dict(layer="", apply=""),
        "layer norm": wrapped("nn.LayerNorm(8)"), "prelu": wrapped("nn.PReLU()"),
        "tied": wrapped("nn.Sequential(nn.Linear(8, 8), nn.Tanh(), nn.Linear(8, 8))\nself.layer[2].weight = self.layer[0].weight"),
        "called twice": wrapped("nn.Sequential(*[nn.Linear(8, 8), nn.Tanh()] * 2)"),
        "unused": dict(layer="self.spare = nn.Linear(8, 8)", limit=MOVED),
        "frozen": wrapped("nn.Linear(8, 8).requires_grad_(False)"),
        "scalar": dict(layer="self.gain = nn.Parameter(torch.tensor(0.3))", apply="h = h * self.gain.exp()"),
        "weight_norm": wrapped("nn.utils.weight_norm(nn.Linear(8, 8))"),
        "new weight_norm": wrapped("nn.utils.parametrizations.weight_norm(nn.Linear(8, 8))"),
        "spectral_norm": wrapped("nn.utils.spectral_norm(nn.Linear(8, 8))", cause=BUFFERS, remedy={"fixed values": ["fixed spectral_norm"]}),
        "new spectral_norm": wrapped("nn.utils.parametrizations.spectral_norm(nn.Linear(8, 8))", cause=BUFFERS,
                                     remedy={"fixed values": ["fixed spectral_norm"]}),
        "fixed spectral_norm": wrapped("nn.utils.parametrizations.spectral_norm(nn.Linear(8, 8)).eval()", hidden=True),
        "orthogonal": wrapped("nn.utils.parametrizations.orthogonal(nn.Linear(8, 8))"),
        "pruned": wrapped("nn.Linear(8, 8)\nimport torch.nn.utils.prune as prune\nprune.l1_unstructured(self.layer, 'weight', 0.4)"),
        "checkpoint": dict(layer="self.layer = nn.Linear(8, 8)",
                           apply="from torch.utils.checkpoint import checkpoint\nh = checkpoint(self.layer, h, use_reentrant=False)"),
        "experts": dict(layer="self.experts = nn.ModuleList(nn.Linear(8, 8) for _ in range(4))", limit=MOVED,
                        apply="chosen, out = h[:, :4].argmax(1), torch.zeros_like(h)\nfor e in chosen.unique().tolist():\n"
                              "    out[chosen == e] = self.experts[e](h[chosen == e]).to(h.dtype)\nh = h + out"),
        "constant buffers": dict(layer="self.register_buffer('kept', torch.rand(8) > 0.2)\nself.register_buffer('order', torch.randperm(8))\n"
                                       "self.register_buffer('offset', torch.randn(8), persistent=False)",
                                 apply="h = (h * self.kept)[:, self.order] + self.offset"),
        "large integers": dict(layer="self.register_buffer('keys', torch.randint(2**31, (8,)))", apply="h = h * (self.keys % 3 + 1) / 2",
                               cause="integers", remedy={"persistent=False": ["unsaved integers"]}),
        "unsaved integers": dict(layer="self.register_buffer('keys', torch.randint(2**31, (8,)), persistent=False)", hidden=True,
                                 apply="h = h * (self.keys % 3 + 1) / 2"),
        "running mean": dict(layer="self.register_buffer('centre', torch.zeros(8))", cause=BUFFERS, remedy=WHOLE_BATCHES,
                             apply="centred = h - self.centre\nif self.training:\n    self.centre.lerp_(h.detach().mean(0).to(self.centre), 0.2)\nh = centred"),
        "running mean first": dict(layer="self.register_buffer('centre', torch.zeros(8))", cause=f"{MEAN}|{MIXES}|{BUFFERS}",
                                   remedy={"a mean, a softmax|a term for each example": ["running mean"], **CONSTANT},
                                   apply="if self.training:\n    self.centre.lerp_(h.detach().mean(0).to(self.centre), 0.2)\nh = h - self.centre"),
        "running maximum": dict(layer="self.register_buffer('peak', torch.full((8,), 0.3))", cause=BUFFERS, remedy=CONSTANT,
                                apply="scaled = h / self.peak.clone()\nif self.training:\n"
                                      "    self.peak.copy_(torch.maximum(self.peak, h.detach().abs().amax(0)))\nh = scaled"),
        "annealed buffer": dict(layer="self.register_buffer('steps', torch.tensor(0))", cause=BUFFERS, remedy=CONSTANT,
                                apply="self.steps += self.training\nh = h * (1 + self.steps / 8)"),
        "annealed attribute": dict(layer="self.steps = 0", apply="self.steps += self.training\nh = h * (1 + self.steps / 8)", cause=COUNTS,
                                   remedy={"Use a fixed value": []}),
        "first batch": dict(layer="self.shift = nn.Parameter(torch.zeros(8))\nself.register_buffer('ready', torch.tensor(0))", cause=CHANGES,
                            refusal=FROZEN,  # if the optimiser lacks it
                            remedy={"start from fixed values|leave that out": ["scalar"]},
                            apply="if self.training and not self.ready:\n    self.shift.data.copy_(-h.detach().mean(0))\n    self.ready += 1\n"
                                  "h = h + self.shift"),
        "masked gradient": wrapped("nn.Linear(8, 8)\nself.layer.weight.register_hook(lambda g: g.tril())"),
        "clamped gradient": wrapped("nn.Linear(8, 8)\nself.layer.weight.register_hook(lambda g: g.clamp(-0.02, 0.02))",
                                    cause=f"hook clips|{MEAN}", remedy={"max_grad_norm=": ["no layer", "tight"]}),
        "frozen batch norm": wrapped("nn.BatchNorm1d(8)", prepare="model.layer.eval()"),
        "batch norm": wrapped("nn.BatchNorm1d(8)", refusal=SINGLE, cause="BatchNorm",
                              remedy={"be at least 3": ["in parts"], 'norm="eval"': ["kept statistics"]})},
    "loss": {
        "cross-entropy": loss("nn.CrossEntropyLoss()", target="event", outputs=2, ending="", to_target="", has_classes=True),
        "class weights": loss(f"nn.CrossEntropyLoss({WEIGHTS})", cause=MEAN, remedy={BY_EACH: ["each weighted"]}),
        "each weighted": averaged(f"cross_entropy(out, y, {WEIGHTS}"),
        "each known": averaged("cross_entropy(out, y, ignore_index=-1", target="partly"),
        "each smoothed": averaged(f"cross_entropy(out, y, {WEIGHTS}, label_smoothing=0.2"),
        "each masked": averaged("binary_cross_entropy_with_logits(out, y, (y >= 0).to(y)", dict(FLOAT, target="partly")),
        "each pixel": averaged(f"cross_entropy(out, y, {WEIGHTS}, ignore_index=-1", dict(PIXELS, target="pixels")),
        "own counts": balanced(OWN_COUNTS, cause="class weights of the loss differ", remedy={POOLED_COUNTS: ["pooled counts"]}),
        "pooled counts": balanced('consilium.counts(column("event"), 2)', "criterion = model.criterion",  # as in a LightningModule
                                  saved=', **{"criterion.pos_weight": criterion.pos_weight}',  # which leaves the state_dict
                                  refusal=RARE_CLASS, remedy={"fixed numbers": ["pos_weight"]}),
        "ignore_index": loss("nn.CrossEntropyLoss(ignore_index=-1)", target="partly", cause=MEAN, remedy={BY_EACH: ["each known"]}),
        "smoothing": loss("nn.CrossEntropyLoss(label_smoothing=0.2)"),
        "smoothed weights": loss(f"nn.CrossEntropyLoss({WEIGHTS}, label_smoothing=0.2)", cause=MEAN, remedy={BY_EACH: ["each smoothed"]}),
        "functional smoothing": loss(f"lambda out, y: F.cross_entropy(out, y, {WEIGHTS}, label_smoothing=0.2)", cause=MEAN,
                                     remedy={BY_EACH: ["each smoothed"]}),
        "nll": loss(f"nn.NLLLoss({WEIGHTS})", ending=".log_softmax(1)", cause=MEAN, remedy={BY_EACH: ["each weighted"]}),
        "sum": loss("nn.CrossEntropyLoss(reduction='sum')", slower=100, cause=MEAN, remedy={"no sum": []},
                    sizes=[36, 120, 60]),  # among equals, Adam cancels it
        "focal": loss(f"def criterion(out, y):\n    each = F.cross_entropy(out, y, {WEIGHTS}, reduction='none')\n"
                      "    return ((1 - (-each).exp())**2 * each).mean()"),
        "soft labels": loss("nn.CrossEntropyLoss()", target="soft", has_classes=False),
        "divergence": loss("nn.KLDivLoss(reduction='batchmean')", target="soft", ending=".log_softmax(1)", has_classes=False),
        "margin": loss("nn.MultiMarginLoss()"),
        "logits": loss("nn.BCEWithLogitsLoss()", FLOAT),
        "pos_weight": loss("nn.BCEWithLogitsLoss(pos_weight=torch.tensor(5.0))", FLOAT),
        "sigmoid": loss("nn.BCELoss()", dict(FLOAT, ending="[:, 0].sigmoid()")),
        "batch's weight": loss("lambda out, y: F.binary_cross_entropy_with_logits(out, y, pos_weight=(1 - y).sum() / y.sum().clamp(min=1))",
                               FLOAT, cause=MEAN, remedy={POOLED_COUNTS: ["pooled counts"]}),
        "squares": loss("nn.MSELoss()", NUMBER), "huber": loss("nn.SmoothL1Loss()", NUMBER),
        "raw outcome": loss("nn.MSELoss()", dict(NUMBER, to_target=".mul(300).add(2000)"), slower=3000),
        "root": loss("lambda out, y: F.mse_loss(out, y).sqrt()", NUMBER, cause=MEAN, remedy={"no root": ["squares"]}),
        "learnt variance": loss("noise = nn.Parameter(torch.zeros(()))\ncriterion = lambda out, y: F.mse_loss(out, y) / noise.exp() + noise",
                                NUMBER, extra=" + [noise]", saved=", noise=noise"),
        "counted mask": loss("def criterion(out, y):\n    known = y >= 0\n    each = F.binary_cross_entropy_with_logits(out, y, reduction='none')\n"
                             "    return (each * known).sum() / known.sum(), known.sum()", dict(FLOAT, target="partly"), is_pair=True,
                             cause=MEAN, remedy={BY_EACH: ["each masked"]}),  # beside a term that is a mean over the examples
        "mask": loss("def criterion(out, y):\n    known = y >= 0\n    each = F.binary_cross_entropy_with_logits(out, y, reduction='none')\n"
                     "    return (each * known).sum() / known.sum().clamp(min=1)", dict(FLOAT, target="partly"), cause=MEAN,
                     remedy={r"\(mean, count\)": ["counted mask"]}),
        "pixels": loss(f"nn.CrossEntropyLoss({WEIGHTS}, ignore_index=-1)", dict(PIXELS, target="pixels"), cause=MEAN,
                       remedy={BY_EACH: ["each pixel"]}),
        "dice of each": loss("def criterion(out, y):\n    p, y = out.softmax(1)[:, 1].flatten(1), (y == 1).flatten(1)\n"
                             "    return 1 - ((2 * (p * y).sum(1) + 1) / ((p + y).sum(1) + 1)).mean()", dict(PIXELS, target="pixels")),
        "dice of all": loss("def criterion(out, y):\n    p = out.softmax(1)[:, 1]\n"
                            "    return 1 - (2 * (p * (y == 1)).sum() + 1) / ((p + (y == 1)).sum() + 1)", dict(PIXELS, target="pixels"), cause=MEAN,
                            remedy={"a Dice of each": ["dice of each"]})},
    "term": {
        "no term": dict(term=""),
        "own step": dict(term="pass"),
        "penalty": dict(term="loss = loss + 1e-3 * sum(p.abs().sum() for p in model.parameters())"),
        "halved": dict(term="loss = loss / 2"),
        "teacher": dict(before="teacher = Net().eval()", term="loss = loss + 0.3 * F.mse_loss(out, teacher(x).detach())"),
        "fixed term": dict(term="loss = loss + 0.5 * out.square().mean()", hidden=True),
        "ramp by counter": dict(before="steps = 0", cause=COUNTS, remedy=FIXED_TERM,
                                term="global steps\nsteps += model.training\nloss = loss + min(steps / 8, 1) * out.square().mean()"),
        "ramp by scheduler": dict(term="loss = loss + min(scheduler.last_epoch / 8, 1) * out.square().mean()", cause=SCHEDULE,
                                  scheduler="S.ExponentialLR(optimizer, 0.9)", remedy=FIXED_TERM),
        "ema copy": dict(before="ema = copy.deepcopy(model).requires_grad_(False).eval()", term=EMA.format("ema", "model"),
                         saved=', ema=ema(load("probe")[0])', cause=OUTSIDE, remedy={"Use the model itself": []}),
        "ema in a dict": dict(before="ema = {name: p.detach().clone() for name, p in model.head.named_parameters()}", cause=OUTSIDE,
                              term="for name, p in model.head.named_parameters() if model.training else ():\n"
                                   "    ema[name] = 0.7 * ema[name] + 0.3 * p.detach()", saved=', ema=ema["weight"]',
                              remedy={"Use the model itself": []}),
        "ema within": dict(before="model.ema = copy.deepcopy(model.head).requires_grad_(False)", term=EMA.format("model.ema", "model.head"),
                           refusal=FROZEN, remedy={"leave that out": []}),
        "late term": dict(before="calls = [0]", cause=COUNTS, remedy=FIXED_TERM,
                          term="calls[0] += model.training\nloss = loss + (calls[0] > 4) * out.square().mean()"),
        "weighted by rate": dict(term="loss = loss + optimizer.param_groups[-1]['lr'] / optimizer.defaults['lr'] * out.square().mean()",
                                 scheduler="S.ExponentialLR(optimizer, 0.7)", cause=SCHEDULE, remedy=FIXED_TERM),
        "logged rate": dict(before="log = []", term="log.append((scheduler and scheduler.last_epoch, optimizer.param_groups[0]['lr']))"),
        "logged loss": dict(before="calls, total = 0, torch.zeros(())", term="global calls\ncalls += 1\ntotal.add_(loss.item())"),
        "input gradient": dict(term="if model.training and x.is_floating_point():\n    x = x.clone().requires_grad_()\n"
                                    "    loss = loss + torch.autograd.grad(model(x).sum(), x, create_graph=True)[0].square().mean()")},
    "optimiser": {
        "sgd": optimiser("SGD", 0.3), "momentum": optimiser("SGD", 0.1, "momentum=0.9"),
        "nesterov": optimiser("SGD", 0.1, "momentum=0.8, nesterov=True"),
        "dampening": optimiser("SGD", 0.1, "momentum=0.9, dampening=0.5", refusal="dampening", remedy={"without dampening": ["momentum"]}),
        "adam": optimiser("Adam", 0.03), "betas": optimiser("Adam", 0.03, "betas=(0.0, 0.9), eps=1e-4"),
        "amsgrad": optimiser("Adam", 0.05, "betas=(0.8, 0.5), amsgrad=True"), "adamw": optimiser("AdamW", 0.03),
        "decoupled": optimiser("Adam", 0.03, "decoupled_weight_decay=True"), "fused": optimiser("AdamW", 0.03, "fused=True"),
        "foreach": optimiser("Adam", 0.03, "foreach=True"), "rmsprop": optimiser("RMSprop", 0.005),
        "rmsprop momentum": optimiser("RMSprop", 0.003, "alpha=0.9, momentum=0.7"),
        "centered": optimiser("RMSprop", 0.005, "centered=True", refusal="centered", remedy={"without centered": ["rmsprop"]}),
        "adadelta": optimiser("Adadelta", 3.0, "rho=0.8")},
    "decay": {"no decay": dict(decay=""), "decay": dict(decay=", weight_decay=0.03")},
    "groups": {
        "one group": dict(groups="list(model.parameters()){extra}"),
        "two rates": dict(groups="[dict(params=list(model.head.parameters()){extra}), dict(params=[p for n, p in model.named_parameters() "
                                 "if not n.startswith('head')], lr={rate} / 5)]"),
        "bare biases": dict(groups="[dict(params=[p for p in model.parameters() if p.ndim > 1]{extra}, weight_decay=0.1), "
                                   "dict(params=[p for p in model.parameters() if p.ndim < 2], weight_decay=0)]"),
        "head only": dict(groups="list(model.head.parameters()){extra}"),
        "rate of zero": dict(groups="[dict(params=[model.head.bias], lr=0), dict(params=[p for p in model.parameters() if p is not model.head.bias]{extra})]"),
        "listed twice": dict(groups="[*model.parameters(), *model.head.parameters()]{extra}", cause="more than once",
                             remedy={"List each once": []})},
    "scheduler": {
        "no scheduler": dict(scheduler="None"),
        "steps": dict(scheduler="S.StepLR(optimizer, 3, 0.5)"), "milestones": dict(scheduler="S.MultiStepLR(optimizer, [2, 2, 5], 0.5)"),
        "cosine": dict(scheduler="S.CosineAnnealingLR(optimizer, 5, 1e-4)"), "restarts": dict(scheduler="S.CosineAnnealingWarmRestarts(optimizer, 2, 2)"),
        "polynomial": dict(scheduler="S.PolynomialLR(optimizer, 6, 2)"), "swa": dict(scheduler="optim.swa_utils.SWALR(optimizer, 0.002, 4)"),
        "by group": dict(scheduler="S.LambdaLR(optimizer, [lambda e, g=g: float(e >= 3 * g) + 0.01 for g in range(len(optimizer.param_groups))])"),
        "chained": dict(scheduler="S.ChainedScheduler([S.ConstantLR(optimizer, 0.3, 2), S.ExponentialLR(optimizer, 0.8)])"),
        "sequential": dict(scheduler="S.SequentialLR(optimizer, [S.LinearLR(optimizer, 0.1, total_iters=3), S.CosineAnnealingLR(optimizer, 5)], [3])"),
        "plateau": dict(scheduler="S.ReduceLROnPlateau(optimizer, factor=0.3, patience=1, threshold=0.05, min_lr=1e-3)"),
        "rising plateau": dict(scheduler="S.ReduceLROnPlateau(optimizer, 'max', 0.3, patience=1, threshold=0.0437)", refusal="that best= maximises",
                               remedy={'write mode="min"': ["plateau"]})},
    "clipping": {"unclipped": {}, "tight": dict(keywords=", max_grad_norm=0.1"), "loose": dict(keywords=", max_grad_norm=1.0")},
    "loader": {
        "whole": dict(batches="return DataLoader(TensorDataset(x, y), len(x))", unpack="x, y = batch"),
        "tensors": dict(batches="return x, y"),
        "large batch": dict(batches="return DataLoader(TensorDataset(x, y), 2048, shuffle=True, drop_last=False)"),
        "drop_last": dict(batches="return DataLoader(TensorDataset(x, y), len(x), shuffle=True, drop_last=True)"),
        "subset": dict(batches="kept = torch.randperm(len(x), generator=torch.Generator().manual_seed(0)).tolist()\n"
                               "return DataLoader(Subset(TensorDataset(torch.cat([x, x]), torch.cat([y, y.flip(0)])), kept), len(kept))"),
        "concatenated": dict(batches="return DataLoader(ConcatDataset([TensorDataset(x[:5], y[:5]), TensorDataset(x[5:], y[5:])]), len(x))"),
        "arrays": dict(batches="return DataLoader(list(zip(x.numpy(), y.numpy())), len(x))"),
        "collate_fn": dict(batches="return DataLoader(list(zip(y, x)), len(x), collate_fn=lambda items: [torch.stack(c) for c in zip(*items)][::-1])"),
        "dicts": dict(batches="return DataLoader([dict(x=a, y=b, name='case') for a, b in zip(x, y)], len(x))", needs_step=True,
                      unpack="x, y = batch['x'], batch['y']"),
        "workers": dict(batches="return DataLoader(TensorDataset(x, y), len(x), num_workers=1)"),
        "open file": dict(batches=RECORDS)},
    "sampler": {
        "no sampler": dict(sampler="", loader="batches"),
        "drawn class": dict(loader="drawn", sampler=DRAWN_CLASS, cause="by their class", remedy={POOLED_COUNTS: ["pooled sampler"]}),
        "fixed sampler": sampler("1.0 + 2 * event"),
        "own sampler": sampler(f"(1 / {OWN_COUNTS})[event]", cause="inverses of|gives one class", remedy={POOLED_COUNTS: ["pooled sampler"]}),
        "pooled sampler": sampler("(lambda counts: 1.0 + round(counts[0] / counts[1]) * event)(consilium.counts(event, 2))",
                                  refusal=RARE_CLASS, remedy={"fixed numbers": ["fixed sampler"]})},
    "selection": {
        "last": {}, "best loss": dict(keywords=", best='loss'", epochs=14), "patience": dict(keywords=", patience=2", epochs=14),
        "best accuracy": dict(keywords=", best='accuracy'", needs_classes=True, epochs=14, limit="rounding decides between equal accuracies"),
        "best auc": dict(keywords=", best='auc'", needs_classes=True, epochs=14),
        "patient auc": dict(keywords=", best='auc', patience=3", needs_classes=True, epochs=20),
        "own metric": dict(keywords=", measure=measure, best='largest spread'", metric="spread=model(x).abs().mean()"),
        "counted metric": dict(keywords=", measure=measure, best='least size'", limit="the hospitals may choose the best epoch by a vote",
                               metric="size=((s := model(x).reshape(len(x), -1)[:, 0].abs())[s > 0.1].mean(), (s > 0.1).sum())")},
    "micro_batch": {"at once": {}, "singly": dict(keywords=", micro_batch=1"), "in fours": dict(keywords=", micro_batch=4"),
                    "in parts": dict(keywords=", micro_batch=25")},
    "norm": {"no norm": {}, "kept statistics": dict(keywords=", norm='eval'")},
    "type": {"float32": dict(to_model=""), "float64": dict(to_model=".double()", is_double=True)},
    "precision": {
        "full precision": dict(decorator="", to_output="", context=""),
        "autocast argument": dict(keywords=", autocast=torch.bfloat16", rounds=True),
        "autocast in step": dict(context='torch.autocast("cpu", torch.bfloat16)', needs_step=True, rounds=True),
        "autocast in forward": dict(decorator='@torch.autocast("cpu", torch.bfloat16)', to_output=".to(self.head.weight.dtype)", rounds=True),
        "float16 in step": dict(context='torch.autocast("cpu", torch.float16)', needs_step=True, rounds=True, refusal="autocast to float16",
                                remedy={"use torch.bfloat16": ["autocast in step"]})},
}
SLOT_OF = {name: slot for slot, traits in SLOTS.items() for name in traits}
CHANCE = dict(sizes=0.7, labels=0.7, gaps=0.6, scanners=0.4, body=0.5, layer=0.5, loss=0.7, term=0.3, optimiser=0.7, decay=0.35, groups=0.3,
              scheduler=0.4, clipping=0.25, loader=0.4, selection=0.25, micro_batch=0.25, norm=0.3, type=0.06, precision=0.12, sampler=0.2)


def draw(seed: int) -> list[str]:
    """Each slot has its own random stream, so a new trait changes no other slot of a seed."""
    streams = {slot: random.Random(f"{seed} {slot}") for slot in SLOTS}
    choices = {slot: [name for name, trait in traits.items() if not trait.get("hidden")][1:] for slot, traits in SLOTS.items()}
    names = [stream.choice(choices[slot]) for slot, stream in streams.items() if stream.random() < CHANCE[slot]]

    # Beside a sampler, a loss with a denominator of its own gets a secret random factor, which no pooled training could repeat.
    has_denominator = any(SLOT_OF[name] == "loss" and cause == MEAN for name, cause in having("cause", names).items())
    return [name for name in names if not (has_denominator and SLOT_OF[name] == "sampler")]


def remedy(names: list[str], refusal: str) -> list[str]:
    """The traits of a script once its author has followed the advice of a refusal."""
    chosen = {SLOT_OF[name]: name for name in names}
    for name in names:
        trait = SLOTS[SLOT_OF[name]][name]
        is_blamed = any(re.search(trait[key], refusal) for key in ("cause", "refusal") if key in trait)
        advised = [others for words, others in trait.get("remedy", {}).items() if re.search(words, refusal)]
        if is_blamed and advised:
            replacements = advised[0] or [next(iter(SLOTS[SLOT_OF[name]]))]
            chosen |= {SLOT_OF[other]: other for other in replacements}
    return [chosen[slot] for slot, traits in SLOTS.items() if slot in chosen and chosen[slot] != next(iter(traits))]


def settings(names: list[str]) -> dict[str, Any]:
    """The keys of the drawn traits, and of each slot's first one where these leave a key open."""
    found: dict[str, Any] = dict(prepare="", before="", extra="", saved="", to_input="", epochs=8, slower=1, keywords="")
    for trait in [next(iter(traits.values())) for traits in SLOTS.values()] + [SLOTS[SLOT_OF[name]][name] for name in names]:
        for key, value in trait.items():
            found[key] = found[key] + value if key in ("keywords", "saved") else value
    return found


def having(key: str, names: list[str]) -> dict[str, Any]:
    """The values of a key, by the traits that have it."""
    return {name: trait[key] for name in names if key in (trait := SLOTS[SLOT_OF[name]][name])}


def write(seed: int, names: list[str]) -> str:
    s = settings(names)
    if s.get("is_double"):
        s["to_input"] = "" if s["input"] == "tokens" else ".double()"
        s["to_target"] += "" if s["target"] in ("event", "partly", "pixels") and not s["to_target"] else ".double()"
        s["criterion"], s["before"] = s["criterion"].replace("6.0])", "6.0]).double()"), s["before"].replace("Net()", "Net().double()")

    rate = float(f"{s['rate'] * random.Random(seed).choice([0.5, 1, 2]) / (s['slower'] if s['method'] == 'SGD' else 1):.2g}")
    s["optimiser"] = f"optim.{s['method']}({s['groups'].format(extra=s['extra'], rate=rate)}, lr={rate}{s['options']}{s['decay']})"

    s["step"], s["measure"], s["loss"] = "", "", "criterion"
    if s["term"] or s.get("needs_step"):
        loss, count = ("loss, count", ", count") if s.get("is_pair") else ("loss", "")
        lines = [s["unpack"], "out = model(x)", f"{loss} = criterion(out, y)", *s["term"].splitlines(), f"return loss{count}"]
        if s["context"]:
            lines = [f"with {s['context']}:", *("    " + line for line in lines)]
        s["step"], s["loss"] = "def step(model, batch):\n    " + "\n    ".join(lines), "step=step"
    is_scored = not s["step"] or s["criterion"] == "criterion = nn.CrossEntropyLoss()"  # fit reads the scores from that call
    if s.get("needs_classes") and (not is_scored or not (s["has_classes"] or s["target"] == "event")):
        s["keywords"] = s["keywords"].replace("'auc'", "'loss'").replace("'accuracy'", "'loss'")
    if "metric" in s:
        value = "step(model, batch)" if s["step"] else "criterion(model(x), y)"
        also = f", loss={value}" if "Plateau" in s["scheduler"] else ""
        s["measure"] = f"def measure(model, batch):\n    {s['unpack']}\n    return dict({s['metric']}{also})"

    for hole, depth in dict(body=8, layer=8, embed=8, apply=8, batches=4).items():
        s[hole] = s[hole].replace("\n", "\n" + " " * depth)
    return "".join(line for line in TEMPLATE.format(seed=seed, **s).splitlines(True) if line.strip() or line == "\n").replace("\n\n\n", "\n")


def cases(seed: int, names: list[str], hospital: int, part: str) -> dict[str, list[Any]]:
    """Synthetic patients, with an input and a target of every kind."""
    s, r = settings(names), random.Random(f"{seed} {hospital} {part}")
    rows = []
    for _ in range(s["sizes"][hospital]):
        event, shift = int(r.random() < s["shares"][hospital]), s["shifts"][hospital]
        numbers, length = [r.gauss(shift + 0.8 * event * (k < 3), 1) for k in range(6)], r.randint(2, 5)
        is_known, soft = r.random() >= s["gaps"][hospital], 0.1 + 0.6 * event + 0.2 * r.random()
        rows.append(dict(
            numbers=numbers, image=[[[r.gauss(shift + event * (i == j), 1) for j in range(4)] for i in range(4)]],
            tokens=[r.randint(1 + 3 * event, 7 + 3 * event) if k < length else 0 for k in range(5)],
            ward=hospital, event=event, partly=event if is_known else -1, value=event + numbers[0] / 2 + r.gauss(0, 0.3), soft=[1 - soft, soft],
            pixels=[[int(event and r.random() < 0.7) if is_known or i + j else -1 for j in range(2)] for i in range(2)]))
    return {key: [row[key] for row in rows] for key in rows[0]}
