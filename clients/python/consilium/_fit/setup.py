"""Turns the arguments of consilium.fit into a Learner: the model on its device, its examples, and its loss."""
import functools, os
from collections.abc import Mapping, Sequence
from typing import Any, Optional

import numpy as np
import torch

from .._data import images, images_unoriented
from .._data.batches import Examples
from .._data.patients import divide, patients_of, patients_of_rows
from .._data.table import Rows, Table
from .._model import groupnorm, loss_modules, state
from .._model.lightning_hooks import BatchHooks, defines
from .._node import corrections, findings, launch
from .._node.findings import Finding
from .._node.notes import noted
from .._node.refusal import CannotHonour
from .._node.start import Start
from . import class_auc, compiled, devices, dpsgd, own_step, poisson, precision, step_scores
from .arguments import Arguments
from .constant import Constant
from .learner import Learner, sample_readable
from .lightning import Progress
from .loop import Loop
from .short_form import Supervised

TEST_FRACTION = 0.2  # of a Dataset that comes without a test set


class Setup:
    """All that the inspection and the rounds need."""

    def __init__(self, arguments: Arguments, study: Start) -> None:
        self.arguments = arguments
        self.study = study
        self.model = arguments.model
        self.dataset = arguments.data.dataset if isinstance(arguments.data, torch.utils.data.DataLoader) else arguments.data
        self.faults: list[Finding] = []
        self.prepares_rows = noted.has_read_table or arguments.data is not None
        self._is_old_model = study.trained_by == "0.3.0"  # it predicts with the layers and inputs that it was trained with

        self.loop = Loop(arguments) if arguments.replaces_loop else None
        self._prepare_model()
        compiled.leave_out_cross_entropy()

        self._takes_training_step = corrections.is_recorded(study, corrections.TRAINING_STEP)
        self.table = self._read_table()
        self._prepare_learner(*self._make_examples())

    def hand_back(self) -> None:
        """Leaves the model as the script's last lines expect it."""
        assert self.loop
        self.progress.release()
        self.learner.learn.stop_workers()
        self.learner.test.stop_workers()
        self.loop.hand_back()
        self.model.eval()

    @property
    def given(self) -> Examples:
        """The examples of the argument data. A validation that has no others tests on them."""
        return self.learner.test if self.study.validate and not len(self.learner.learn) else self.learner.learn

    def examples(self, data: Any, patients: Optional[list[int]] = None, loader: Any = None) -> Examples:
        """loader is the script's DataLoader of these data, if it has one."""
        return Examples(
            data, self.device, precision.number_type(self.model, corrections.EXACT_BATCH),
            collate=self.arguments.collate or getattr(loader, "collate_fn", None),
            workers=self.arguments.workers or getattr(loader, "num_workers", 0),
            prepare_worker=getattr(loader, "worker_init_fn", None),
            max_batch=getattr(loader, "batch_size", None),
            patients=patients,
            hooks=BatchHooks.of(self.model, self.study))

    def _prepare_model(self) -> None:
        model, study, norm = self.model, self.study, self.arguments.norm
        if lazy := [name for name, value in (*model.named_parameters(), *model.named_buffers()) if torch.nn.parameter.is_lazy(value)]:
            raise CannotHonour(f"a lazy layer whose {lazy[0]} has no shape yet", "call the model once on a batch of zeros, before "
                               "consilium.fit, or name the layer's size")
        if unreal := [name for name, value in model.named_parameters() if value.is_complex() and value.requires_grad]:
            raise CannotHonour(f"the complex parameter {unreal[0]}", "store pairs of real numbers, and call torch.view_as_complex in forward")
        if norm in ("group", "freeze") and study.inspect and groupnorm.scripted(model):
            raise SystemExit(f'norm="{norm}" cannot change a BatchNorm within TorchScript: pass the model without torch.jit.script or trace')
        self.replaced_norms = groupnorm.replace(model, norm, keep_layers=not self._is_old_model)
        if norm == "eval":
            groupnorm.keep_statistics(model)

        of_loss = loss_modules.modules_of(self.arguments.loss or self.arguments.step)
        self.modules = [model, *of_loss, *loss_modules.modules_of(self.arguments.measure)]
        if self.loop:
            self.loop.take_over(self.modules)
        self.device = devices.choose()
        for module in self.modules:
            module.to(self.device)

        # A program that an earlier release packed keeps its loss and its epoch as they are, which is what the hospitals approved.
        state.adopt(model, _loss_parameters(model, of_loss, study))
        state.leave_out(model, study.pooled_buffers)
        state.correct_kinds(model, study)
        self.progress = Progress()
        if study.inspect or study.epochs:
            self.progress.drive(model)

    def _read_table(self) -> Optional[Table]:
        """The variables that the short form names."""
        arguments = self.arguments
        if arguments.inputs is None or arguments.outcome is None:
            return None

        inputs = [arguments.inputs] if isinstance(arguments.inputs, str) else list(arguments.inputs)
        table = Table(self.study, launch.cells(), inputs, arguments.outcome, bool(arguments.missing))
        self._choose_loss(table)
        if arguments.standardise:
            table.standardise(self.study)
        return table

    def _make_examples(self) -> tuple[Examples, Examples]:
        """The examples to learn from, and those to test on."""
        if self.table:
            return self._examples_of_table(self.table)
        if self.loop:
            return self._examples_of_script(self.loop)

        data, test = self.arguments.data, self.arguments.test
        if test is not None:
            patients = patients_of_rows()
            return self.examples(data, patients[0]), self.examples(test, patients[1])
        if self.study.validate:
            return self.examples([]), self.examples(data)

        self.faults.append(findings.warning(
            "The Dataset comes without test=, so a fifth of its items is held out regardless of patient, and a patient on "
            "both sides flatters the metrics. consilium.patients() divides the table by patient."))
        data, test = _split_dataset(data)
        return self.examples(data), self.examples(test)

    def _examples_of_table(self, table: Table) -> tuple[Examples, Examples]:
        # The cache is divided between the two readers, for training and test, and among the worker processes.
        reader = functools.partial(images_unoriented.Reader if self._is_old_model else images.Reader, self.model,
                                   cache_bytes=images.CACHE_BYTES // 2 // max(self.arguments.workers, 1))
        self.test_reader = reader(self.arguments.test_transform or self.arguments.transform)

        parts = _split_table(table, reader(self.arguments.transform), self.test_reader)
        learn, test = (self.examples(part, patients_of(part.rows)) for part in parts)
        return learn, test

    def _examples_of_script(self, loop: Loop) -> tuple[Examples, Examples]:
        # A script's own split may have the lengths of the node's by chance, and differential privacy would then clip the wrong rows.
        patients = patients_of_rows() if noted.has_divided_patients else (None, None)
        learn = self.examples(loop.data.dataset, patients[0], loop.data.loader)
        learn.sampler = loop.data.sampler
        if loop.test.dataset is not None:
            return learn, self.examples(loop.test.dataset, patients[1], loop.test.loader)
        if self.study.validate:
            return self.examples([]), learn

        self.faults.append(findings.note(
            "consilium.fit has no test=, so it trains on all examples, and the study has no joint metrics."))
        return learn, self.examples([], [])

    def _prepare_learner(self, learn: Examples, test: Examples) -> None:
        arguments, model = self.arguments, self.model
        some = learn if len(learn) else test
        self.supervised = Supervised(arguments.loss, self.table, precision.number_type(model, corrections.EXACT_ARGUMENTS),
                                     assume_logits=self._is_old_model and arguments.loss is None)
        self.supervised.has_classes = arguments.selects_by_classes and not self.table  # whose dictionary says what the outcome is
        self.has_own_loss = not (arguments.step or arguments.loss or self.table) and _computes_own_loss(model, some, self.study)
        self.short_form = None if arguments.step or self.has_own_loss else self.supervised

        step = arguments.step or functools.partial(_own_loss, self.progress)
        measure = arguments.measure
        if arguments.class_auc:
            if measure or not self.short_form:
                raise SystemExit('class_auc=True is for the short form without measure: return "scores" and "labels" with a column for '
                                 "each class")
            measure = functools.partial(class_auc.measure, self.supervised)
        if self.short_form:
            if self._takes_training_step:
                self.supervised.own_step = devices.moving_operands(step, self.device)
            step, measure = self.supervised.step, measure or self.supervised.measure

        micro_batch = learn.max_batch if arguments.micro_batch is None else arguments.micro_batch
        self.learner = Learner(model, _kinds(model, arguments.own, self.study), learn, test, step, measure,
                               _choose_micro_batch(micro_batch), devices.choose_autocast(arguments.autocast, self.device), self.progress)
        self.learner.has_frozen_statistics = arguments.norm == "eval"  # also if the whole model has come in evaluation mode
        if arguments.selects_by_classes:
            self.learner.watch_step = step_scores.watching
        self.learner.rates = state.rate_factors(model, arguments.rates or {})
        self.clipper = dpsgd.Clipper(self.learner, self.study)
        self.constant = Constant(self.learner, self.short_form, reports_loss=not (arguments.measure or self.supervised.own_step))

    def _choose_loss(self, table: Table) -> None:
        """Decides whether the short form trains by the module's training_step, and whether its loss gets the outcome unscaled."""
        study, loss = self.study, self.arguments.loss
        if not study.inspect:
            table.has_raw_outcome = table.scales_outcome() and corrections.is_recorded(study, corrections.RAW_OUTCOME)
            return

        if loss is not None:
            is_poisson = table.scales_outcome() and poisson.is_poisson(loss, self.device)
        elif corrections.TRAINING_STEP in study.corrections and not self.arguments.step and defines(self.model, "training_step"):
            is_poisson = self._try_training_step(table)
        else:
            return
        table.has_raw_outcome = is_poisson and corrections.request(study, corrections.RAW_OUTCOME)

    def _try_training_step(self, table: Table) -> bool:
        """Takes that step unless it was written for batches of another form, and reports whether it then needs counts."""
        learn, test = self._examples_of_table(table)  # only for this trial, since the table is not standardised yet
        examples = learn if len(learn) else test
        batch = examples.load(sample_readable(examples, 2), 0)
        step = devices.moving_operands(functools.partial(_own_loss, self.progress), self.device)

        with state.unchanged(self.model):
            misfit = own_step.find_misfit(step, self.model, batch, self.arguments.micro_batch)
            is_poisson = not misfit and table.scales_outcome() and own_step.is_poisson(step, self.model, batch)
        if misfit:  # the node knows this note by its name, and tells the approvers of a private study
            self.faults.append(findings.note(
                f"training_step is not used, because it {misfit} on a batch of inputs and outcome. The default loss takes its place. "
                "Let it accept (inputs, target), or pass loss=.", name="training_step"))
        self._takes_training_step = not misfit and corrections.request(self.study, corrections.TRAINING_STEP)
        return is_poisson


def _kinds(model: torch.nn.Module, own: Sequence[str], study: Start) -> dict[str, str]:
    """With --frozen local, the constant buffers of a pretrained body stay at the hospitals together with its weights."""
    kinds = state.kinds(model, own)
    if study.local_frozen:
        kinds.update((name, "fixed") for name in state.constant_buffers(model) if kinds[name] == "statistic")
    return kinds


def _split_table(table: Table, reader: images.Reader, test_reader: images.Reader) -> tuple[Rows, Rows]:
    """The complete rows, as the node has marked them for training and for testing."""
    learn, test = (list(filter(table.is_complete, rows)) for rows in divide(table.rows))
    return Rows(table, learn, reader), Rows(table, test, test_reader)


def _split_dataset(data: Any) -> tuple[Any, Any]:
    """Holds out TEST_FRACTION of the items, the same ones after every restart."""
    order, tested = np.random.RandomState(0).permutation(len(data)).tolist(), round(TEST_FRACTION * len(data))
    return torch.utils.data.Subset(data, order[tested:]), torch.utils.data.Subset(data, order[:tested])


def _computes_own_loss(model: torch.nn.Module, examples: Examples, study: Start) -> bool:
    """Whether the model is a LightningModule, or takes its batch as keywords."""
    if not study.inspect:  # it was decided when the program was packed
        return study.own_loss
    if hasattr(model, "training_step"):
        return True
    batches = (examples.load([index], 0) for index in range(len(examples)))
    return isinstance(next((batch for batch in batches if batch is not None), None), Mapping)


def _own_loss(progress: Progress, model: torch.nn.Module, batch: Any) -> Any:
    result = progress.training_step(model, batch) if hasattr(model, "training_step") else model(**batch)
    loss = result.get("loss") if isinstance(result, Mapping) else getattr(result, "loss", result)
    if loss is None:
        raise SystemExit("the model returns no loss: put its labels into the batch, or give consilium.fit a step")
    return loss


def _loss_parameters(model: torch.nn.Module, modules: list[torch.nn.Module], study: Start) -> dict[str, torch.nn.Parameter]:
    """The parameters of the loss that are trained. They are chosen when the program is packed, and the node names them from then on."""
    found = loss_modules.parameters(model, modules)
    if not study.inspect:
        return {name: value for name, value in found.items() if name in study.loss_tensors}

    # A module in evaluation mode is a fixed reference, such as a teacher or the network of a perceptual loss.
    learning = {id(value) for module in modules if module.training for value in module.parameters()}
    return {name: value for name, value in found.items() if id(value) in learning}


def _choose_micro_batch(of_program: Optional[int]) -> Optional[int]:
    """The smaller of the program's bound and the hospital's."""
    bounds = [str(bound) for bound in (of_program, os.environ.get("CONSILIUM_MICRO_BATCH")) if bound is not None]
    for bound in bounds:
        if not bound.isdecimal() or int(bound) < 1:
            raise SystemExit(f"micro_batch and CONSILIUM_MICRO_BATCH are numbers of examples and must be at least 1, got {bound!r}")
    return min(map(int, bounds), default=None)
