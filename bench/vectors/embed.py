"""Embeds definitions from Princeton University's WordNet with all-MiniLM-L6-v2, and writes them as packed floats.

usage: embed.py WORDNET_DIRECTORY COUNT OUTPUT
"""

import os
import random
import sys

import numpy
import onnxruntime
from huggingface_hub import hf_hub_download
from tokenizers import Tokenizer

MODEL = "Xenova/all-MiniLM-L6-v2"
DIMENSION = 384
BATCH = 64
# Short texts keep the preparation to a few minutes on one core.
MIN_WORDS, MAX_WORDS = 3, 9


def definitions(directory):
    found = set()
    for part in ("noun", "verb", "adj", "adv"):
        with open(os.path.join(directory, f"data.{part}"), encoding="utf-8") as lines:
            found.update(line.split("|")[1].split(";")[0].strip() for line in lines if "|" in line)
    return sorted(text for text in found if MIN_WORDS <= len(text.split()) <= MAX_WORDS)


def embed(texts):
    onnxruntime.disable_telemetry_events()
    options = onnxruntime.SessionOptions()
    options.intra_op_num_threads = 1
    path = hf_hub_download(MODEL, "onnx/model_quantized.onnx")
    model = onnxruntime.InferenceSession(path, options, providers=["CPUExecutionProvider"])
    tokenizer = Tokenizer.from_file(hf_hub_download(MODEL, "tokenizer.json"))
    tokenizer.no_padding()
    tokens = [tokenizer.encode(text).ids for text in texts]
    vectors = numpy.empty((len(texts), DIMENSION), dtype="<f4")
    # A batch has texts of one length, so it needs no padding.
    for length in set(map(len, tokens)):
        rows = [row for row, ids in enumerate(tokens) if len(ids) == length]
        for start in range(0, len(rows), BATCH):
            batch = rows[start : start + BATCH]
            ids = numpy.array([tokens[row] for row in batch], dtype=numpy.int64)
            inputs = {"input_ids": ids, "attention_mask": numpy.ones_like(ids), "token_type_ids": numpy.zeros_like(ids)}
            vectors[batch] = model.run(None, inputs)[0].mean(axis=1)
    return vectors / numpy.linalg.norm(vectors, axis=1, keepdims=True)


if __name__ == "__main__":
    directory, count, output = sys.argv[1:]
    embed(random.Random(1).sample(definitions(directory), int(count))).tofile(f"{output}.partial")
    os.replace(f"{output}.partial", output)
