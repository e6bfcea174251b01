"""Hugging Face: LoRA adapts a frozen BERT to find sepsis in notes. Only the adapters and the classifier are summed.

    hospital-node demo data/{north,south,east,west}.csv --dictionary dictionary.toml --program 'python3 notes.py' \\
        --rounds 40 --rate 0.03 --batch 64 --frozen local

The variable BERT names the folder of the pretrained model at each hospital. pretrain.py writes a tiny one to the default folder.
"""
import os
from typing import Any

import consilium, peft, torch, transformers

WORDS = "[CLS] stable ward review plan pain wound home today fever confused hypotensive".split()

body = transformers.BertForSequenceClassification.from_pretrained(os.environ.get("BERT", "bert"))
model = peft.get_peft_model(body, peft.LoraConfig(r=4, task_type="SEQ_CLS"))
model.train()  # from_pretrained returns the body in evaluation mode, without dropout and gradient checkpointing


def dataset(rows: list[dict[str, Any]], augment: bool = False) -> Any:
    return [{"input_ids": torch.tensor([0, *map(WORDS.index, row["note"].split())]), "labels": row["sepsis"]} for row in rows]


def measure(model: Any, batch: Any) -> dict[str, Any]:
    output = model(**batch)
    return {"loss": output.loss, "accuracy": (output.logits.argmax(1) == batch["labels"]).float().mean()}


if __name__ == "__main__":
    learn, test = consilium.patients()
    consilium.fit(model, dataset(learn), test=dataset(test), measure=measure)
