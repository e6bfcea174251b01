"""Changes to what a program computes, which apply only if its packed form records them.

Each node brings its own library, yet all hospitals must train alike, and a model must predict as it was trained. So the node offers
every correction while a program is packed, records those that make a difference to it, and offers only these from then on.
"""
from .notes import noted
from .start import Start

STANDARDISED_OUTCOME = "standardised_outcome"  # standardise=True covers a numeric outcome
# By model.training: the output has probabilities, although autograd shows no final sigmoid or softmax.
PROBABILITIES = {True: "probabilities_in_training", False: "probabilities_in_evaluation"}
BATCH_HOOKS = "batch_hooks"  # Lightning's hooks around the transfer of a batch are called
EXACT_BATCH = "exact_batch"  # Python's floats become float32, although the model begins with 16 bits
EXACT_ARGUMENTS = "exact_arguments"  # the short form passes such a model its arguments in float32
FLOAT_NUMBERS = "float_numbers"  # numbers stay floats, although the model begins with a quantised weight
FROZEN_ENTRIES = "frozen_entries"  # entries of the state_dict that are neither parameters nor buffers are frozen
SCRIPTED_PARAMETERS = "scripted_parameters"  # the parameters of a module from torch.jit.load are not taken for buffers
RAW_OUTCOME = "raw_outcome"  # the Poisson loss gets a numeric outcome in its own unit
TRAINING_STEP = "training_step"  # the short form takes its loss from that method of the model
RUN_CONFIG = "run_config"  # a Flower client gets the settings of pyproject.toml, and those named config.KEY or node.KEY

ALL = (STANDARDISED_OUTCOME, *PROBABILITIES.values(), BATCH_HOOKS, EXACT_BATCH, EXACT_ARGUMENTS, FLOAT_NUMBERS, FROZEN_ENTRIES,
       SCRIPTED_PARAMETERS, RAW_OUTCOME, TRAINING_STEP, RUN_CONFIG)


def request(study: Start, name: str) -> bool:
    """Whether a correction applies. Request only one that makes a difference, since each becomes part of the pack and of its study's hash."""
    noted.requested_corrections.append(name)
    return name in study.corrections


def is_recorded(study: Start, name: str) -> bool:
    """Whether a trial run has requested a correction when the program was packed."""
    return not study.inspect and name in study.corrections


def applied(study: Start) -> list[str]:
    """The corrections that the node is to record or, for a packed program, those of its record that this library knows."""
    known = noted.requested_corrections if study.inspect else ALL
    return [name for name in study.corrections if name in known]
