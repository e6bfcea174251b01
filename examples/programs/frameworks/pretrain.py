"""Saves the BERT that notes.py adapts. Like a published one it has no head, but it is tiny and random, so that nothing is downloaded."""
import torch, transformers

torch.manual_seed(0)
config = transformers.BertConfig(vocab_size=12, hidden_size=32, num_hidden_layers=1, num_attention_heads=2, intermediate_size=32,
                                 max_position_embeddings=16, initializer_range=0.2)
transformers.BertModel(config).save_pretrained("bert")
