"""consilium.fit with the real Lightning, transformers and peft, which the step frameworks of .ci/run installs.

These tests have a process of their own, because assertWarns in any later test would import every lazy module of transformers.
"""
import tempfile, unittest

import numpy as np
import lightning, peft, torch, transformers

import consilium
from consilium._fit import devices as fit_device
from test_corrections import Quantised, study
from test_fit import X, Y, gradient, line
from test_habits import DATA, squared_error


class Frameworks(unittest.TestCase):
    def test_an_adapter_on_a_pretrained_body(self):
        notes = [{"input_ids": torch.tensor([0, 1 + i % 3]), "labels": i % 2} for i in range(12)]

        def program(prepare):
            body = transformers.BertForSequenceClassification.from_pretrained(folder)
            body.gradient_checkpointing_enable()
            body.bert.pooler.activation = Quantised()
            consilium.fit(prepare(peft.get_peft_model(body, peft.LoraConfig(r=2, task_type="SEQ_CLS"))), notes, test=notes)

        with tempfile.TemporaryDirectory() as folder:
            config = transformers.BertConfig(vocab_size=4, hidden_size=8, num_hidden_layers=1, num_attention_heads=1, intermediate_size=8)
            transformers.BertModel(config).save_pretrained(folder)
            as_loaded, _ = study(lambda: program(lambda model: model), local_frozen=True)
            packed, update = study(lambda: program(lambda model: model.train()), local_frozen=True)

        self.assertRegex("|".join(as_loaded["faults"]), "^The module base_model.model is fine-tuned in evaluation mode[^|]*$")
        adapters, head = 4 * 2 * 8, 2 * 8 + 2
        self.assertEqual((packed["faults"], len(update["values"])), ([], adapters + head))

    def test_the_checks_switch_off_a_reduced_precision_and_restore_it(self):
        def precisions():
            return torch.get_float32_matmul_precision(), torch.backends.mkldnn.matmul.fp32_precision

        self.addCleanup(torch.set_float32_matmul_precision, "highest")
        for choose in (lambda: torch.set_float32_matmul_precision("high"), lambda: torch.set_float32_matmul_precision("medium"),
                       lambda: setattr(torch.backends.cuda.matmul, "allow_tf32", True)):
            torch.set_float32_matmul_precision("highest")
            choose()
            chosen = precisions()
            with fit_device.for_checks(line()):
                self.assertEqual(precisions(), ("highest", "ieee"))
                self.assertFalse(torch.backends.cuda.matmul.allow_tf32 or torch.backends.cudnn.allow_tf32)
            self.assertEqual((precisions(), torch.backends.cudnn.allow_tf32), (chosen, True))

    def test_the_hooks_of_a_lightning_module(self):
        class Module(lightning.LightningModule):
            def __init__(self):
                super().__init__()
                self.net = line()

            def training_step(self, batch):
                return squared_error(self.net, batch)

            def on_after_batch_transfer(self, batch, dataloader_idx):
                self.log("rows", float(len(batch[0])))
                assert (self.logger, self.loggers, self.global_rank, self.trainer.global_rank) == (None, [], 0, 0)
                return self.on_scale(batch) if self.trainer.training else batch

            def on_scale(self, batch):
                return 2 * batch[0], batch[1]

            def on_fit_start(self):
                self.net[0].reset_parameters()

        model = line()
        packed, update = study(lambda: consilium.fit(Module(), DATA, test=DATA))
        self.assertRegex("|".join(packed["faults"]), r"^Lightning's hooks are never called: on_fit_start\.[^|]*$")
        np.testing.assert_allclose(update["values"], gradient(model, squared_error(model, (2 * X, Y))), 1e-5)
