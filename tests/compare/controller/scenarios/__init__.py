"""Importing this package registers the fixed scenarios."""

from . import nodes, overlap, queues, recovery, reports  # noqa: F401
