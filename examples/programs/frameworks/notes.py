"""Hugging Face: LoRA adapts a frozen BERT to find sepsis in notes. Only the adapters and the classifier are summed.

    hospital-node demo data/{north,south,east,west}.csv --dictionary dictionary.toml --program 'python3 notes.py' \\
        --rounds 40 --rate 0.03 --batch 64

So that nothing is downloaded, the BERT is tiny and random. A real study calls from_pretrained on a folder that each hospital has.
"""
from typing import Any

import consilium, peft, torch, transformers

WORDS = "[CLS] stable ward review plan pain wound home today fever confused hypotensive".split()

torch.manual_seed(0)
bert = transformers.BertConfig(vocab_size=len(WORDS), hidden_size=32, num_hidden_layers=1, num_attention_heads=2, intermediate_size=32,
                               max_position_embeddings=16, initializer_range=0.2)
model = peft.get_peft_model(transformers.BertForSequenceClassification(bert), peft.LoraConfig(r=4, task_type="SEQ_CLS"))


def dataset(rows: list[dict[str, Any]], augment: bool = False) -> Any:
    return [{"input_ids": torch.tensor([0, *map(WORDS.index, row["note"].split())]), "labels": row["sepsis"]} for row in rows]


def measure(model: Any, batch: Any) -> dict[str, Any]:
    output = model(**batch)
    return {"loss": output.loss, "accuracy": (output.logits.argmax(1) == batch["labels"]).float().mean()}


if __name__ == "__main__":
    learn, test = consilium.patients()
    consilium.fit(model, dataset(learn), test=dataset(test), measure=measure)
