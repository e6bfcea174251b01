"""Steps that keep state, and losses that only some batches show to be no mean. node/trainer compares whole trainings with PyTorch's."""
import unittest

from test_fit import X
from test_scripts import LINE, SGD, script

COUNTS, SCHEDULE, AVERAGE, BUFFERS, NO_MEAN = "earlier calls", "reads the scheduler", "outside the model", "changes buffers", "not the weighted mean"
DECAY = "scheduler = lr_scheduler.ExponentialLR(optimizer, 0.5)"


def stepping(before, within, keywords="", rounds=(), **start):
    """The findings about a script with these lines before its step and in it."""
    body = "\n    ".join(["out = model(batch[0])", "loss, term = criterion(out, batch[1]), out.square().mean()", *within.split("\n")])
    frames, _ = script(f"{SGD}{before}\ndef step(model, batch):\n    {body}\n    return loss\n"
                       f"consilium.fit(model, loader, step=step, optimizer=optimizer, scheduler=scheduler, epochs=3, test=loader{keywords})",
                       rounds, **start)
    return frames[0]["faults"]


WIDER = "model = line(nn.Linear(1, 3))\n" + SGD
RUNNING = "model.register_buffer('seen', torch.zeros(2))"
MEAN, MAXIMUM = "model.seen.lerp_(out.detach().mean(0), 0.2)", "model.seen = torch.maximum(model.seen, out.detach().abs().amax(0))"
WEIGHTED = "criterion = nn.CrossEntropyLoss(torch.tensor([1.0, 50.0]))"
RARE = "\nloader = data.DataLoader(data.TensorDataset(torch.randn(900, 1), (torch.arange(900) % 300 == 7).long()), 900)"
FIRST = "if not model.ready:\n    model[0].bias.data.copy_(batch[0].mean())\n    model.ready += 1"

DIFFERENT = {
    "a global counter": (COUNTS, "n = 0", "global n\nn += 1\nloss = loss + min(n / 3, 1) * term"),
    "a slow warm-up": (COUNTS, "model.n = 0", "model.n += 1\nloss = loss + min(model.n / 50_000, 1) * term"),
    "a late term": (COUNTS, "n = {'calls': 0}", "n['calls'] += 1\nloss = loss + (n['calls'] > 5000) * term"),
    "a closure": (COUNTS, "def counter(n=0):\n    def count():\n        nonlocal n\n        n += 1\n        return n\n    return count\ncount = counter()",
                  "loss = loss + (count() > 5000) * term"),
    "a list as a counter": (COUNTS, "seen = []", "seen.append(0)\nloss = loss + len(seen) * term"),
    "a bank of outputs": (COUNTS, "bank = torch.zeros(2)", "loss = loss + (out * bank.clone()).mean()\nbank.add_(1)"),
    "the epoch": (SCHEDULE, DECAY, "loss = loss + (scheduler.last_epoch > 1) * term"),
    "the rate": (SCHEDULE, DECAY, "loss = loss + optimizer.param_groups[0]['lr'] * term"),
    "the rate on a plateau": (SCHEDULE, "scheduler = lr_scheduler.ReduceLROnPlateau(optimizer)", "loss = loss + optimizer.param_groups[0]['lr'] * term"),
    "an averaged model": (AVERAGE, WIDER + "smooth = optim.swa_utils.AveragedModel(model).eval()", "smooth.update_parameters(model)"),
    "an average in a dict": (AVERAGE, WIDER + "ema = {n: p.detach().clone() for n, p in model.named_parameters()}",
                             "for n, p in model.named_parameters():\n    ema[n] = 0.999 * ema[n] + 0.001 * p.detach()"),
    "a running maximum": (BUFFERS, RUNNING, MAXIMUM),
    "a running mean in parts": (BUFFERS, RUNNING, MEAN, ", micro_batch=4"),
    "large integers": ("round integers", "model.register_buffer('keys', torch.tensor([2**24 + 1]))", ""),
    "a start noted in a buffer": ("changes weights", "model.register_buffer('ready', torch.tensor(0))", FIRST),
    "a start noted in an attribute": ("changes weights", "model.ready = 0", FIRST),
    "a hook that clips later": ("hook clips.*1.bias", "model[1].bias.register_hook(lambda g: g.clamp(-500, 500))", ""),
    "listed twice": ("more than once.*1.bias", "optimizer.param_groups[0]['params'].append(model[1].bias)", ""),
    "class weights, singly": (NO_MEAN, WEIGHTED, "loss = loss / 2", ", micro_batch=1"),
    "a step that takes only a sorted pair": (NO_MEAN, "loader = data.DataLoader(data.TensorDataset(X, 9 - 9 * Y), 60)\n"
                                             "criterion = nn.CrossEntropyLoss(ignore_index=9, reduction='sum')",
                                             "assert batch[1].diff().ge(0).all()\nloss = loss / 2", ", micro_batch=1"),
    "rare events": (NO_MEAN, WEIGHTED + RARE, "loss = loss / 2"),
}

SOUND = {
    "a logged rate": (DECAY + "\nlog = []", "log.append((scheduler.last_epoch, scheduler.get_last_lr(), optimizer.param_groups[0]['lr']))"),
    "a logged loss": ("n, total = 0, torch.zeros(())", "global n\nn += 1\ntotal.add_(loss.item())"),
    "logging beside a generator": ("log, noise = [], np.random.default_rng()", "log.append(0)\nloss = loss + noise.random() * term * model.training"),
    "kept outputs": (WIDER + "model.last = torch.zeros(3, 1)", "model.last = out.detach()[:3, :1]"),
    "a cache": ("model.size, model.ones = 0, None", "if len(out) > model.size:\n    model.size, model.ones = len(out), torch.ones(len(out), 1)\n"
                "loss = loss + (out * model.ones[:len(out)]).mean()"),
    "hooks that look or scale": ("log = []\nmodel[1].bias.register_hook(log.append)\nmodel[1].weight.register_hook(lambda g: g / 10)", ""),
    "a running mean": (RUNNING, MEAN),
    "a micro-batch that divides nothing": (RUNNING, MEAN, ", micro_batch=16"),
    "large integers that are exact": ("model.register_buffer('keys', torch.tensor([2**30]))", ""),
    "a mean, singly": ("", "loss = loss / 2", ", micro_batch=1"),
    "a step for one example": ("", "loss = criterion(out[:1], batch[1][:1])", ", micro_batch=1"),
    "unequal bags, few with a label": ("bags = [(X[i].repeat(1 + i % 3, 1), Y[i] if i % 6 == 0 else torch.tensor(-100)) for i in range(60)]\n"
                                       "loader = data.DataLoader(bags, 1)\nmodel.register_forward_hook(lambda _, __, out: out.mean(1))\n"
                                       "criterion = nn.CrossEntropyLoss(reduction='sum')", "", ", micro_batch=1"),
    "a collate that drops examples": ("loader = data.DataLoader([(X[i], Y[i]) if i != 58 else None for i in range(60)], 16, "
                                      "collate_fn=lambda items: data.default_collate([item for item in items if item]))", "", ", micro_batch=8"),
    "class weights in batches of one": (WEIGHTED + "\nloader = data.DataLoader(DATA, 1)", "loss = loss / 2"),
}


class Findings(unittest.TestCase):
    def test_each_cause_is_named(self):
        for name, (pattern, *lines) in DIFFERENT.items():
            with self.subTest(name):
                self.assertRegex("|".join(stepping(*lines)), pattern)

    def test_a_sound_step_is_not_warned_of(self):
        for name, lines in SOUND.items():
            with self.subTest(name):
                self.assertEqual(stepping(*lines), [])

    def test_a_step_for_one_example_is_told_only_of_its_moving_buffer(self):
        (fault,) = stepping(RUNNING, "loss = criterion(out[:1] - model.seen.clone(), batch[1][:1])\n" + MEAN, ", micro_batch=1")
        self.assertIn(BUFFERS, fault)

    def test_two_large_examples_are_never_in_memory_with_a_micro_batch_of_one(self):
        large = "loader = data.DataLoader([(X[i], Y[i], torch.zeros(1).expand(2**20)) for i in range(12)], 12)"
        (fault,) = stepping(large, "assert len(out) == 1", ", micro_batch=1")
        self.assertRegex(fault, "^unverified .* fit into memory")


class Refusals(unittest.TestCase):
    def test_a_lazy_layer_is_named_until_it_has_been_called(self):
        lazy = "model = nn.LazyLinear(2)\n"
        self.assertRaisesRegex(SystemExit, "lazy layer whose weight", script, lazy + SGD + LINE)
        self.assertEqual(script(lazy + "model(X)\n" + SGD + LINE)[0][0]["faults"], [])

    def test_a_frozen_average_is_named(self):
        with self.assertRaisesRegex(SystemExit, "changes the frozen tensor ema"):
            stepping("model.ema = nn.Parameter(torch.zeros(2), False)", "model.ema.data.lerp_(model[1].bias.data, 0.01)", rounds=[{}])

    def test_batch_norm_on_one_example_is_named_also_if_only_a_round_meets_it(self):
        norm = "model.append(nn.BatchNorm1d(2))\nloader = data.DataLoader(data.Subset(DATA, range(11)), 11)"
        for size in 1, 2:
            with self.assertRaisesRegex(SystemExit, "BatchNorm on a single example"):
                stepping(norm, "", f", micro_batch={size}", rounds=[{}])

    def test_a_regression_in_float64_trains(self):
        frames, _ = script("model, criterion = line().double(), nn.MSELoss()\nloader = X.double(), X.double()\n" + SGD + LINE, [{}])
        self.assertAlmostEqual(frames[1]["values"][1], 2 * (4 * X.mean().item() - 1.5), places=4)


class Advice(unittest.TestCase):
    def test_a_second_phase_is_shown_a_way_that_draws_no_advice(self):
        self.assertRaisesRegex(SystemExit, r"consilium\.load.*key start", script, SGD + LINE + LINE)
        first = "head = optim.SGD(model[1].parameters(), 0.5)\nslower = lr_scheduler.StepLR(head, 2)\n"
        self.assertEqual(script(first + SGD + LINE)[0][0]["faults"], [])

    def test_a_gan_is_not_advised_to_use_one_optimiser(self):
        two = "optimizer, other, scheduler = optim.SGD(model[0].parameters(), 0.1), optim.SGD(model[1].parameters(), 0.1), None\n"
        for call in LINE, "consilium.fit(model, DATA, test=DATA)":
            (fault,) = script(two + call)[0][0]["faults"]
            self.assertRegex(fault, "as in a GAN, need a loop of your own")

        with self.assertRaisesRegex(SystemExit, "2 optimisers .* as in a GAN"):
            script(two + "class Two(Module):\n    configure_optimizers = lambda self: [optimizer, other]\n"
                   "consilium.fit(Two(), loader, epochs=2)")
        with self.assertRaisesRegex(SystemExit, "steps an optimiser itself.* as in a GAN"):
            stepping("critic = nn.Linear(2, 1)\nother = optim.SGD(critic.parameters(), 0.1)", "critic(out.detach()).mean().backward()\nother.step()")
