"""A Kafka-compatible broker for tests, without Docker or a JVM."""

from ottla._cluster import PROGRAM, Cluster, StartError, start

__all__ = ["PROGRAM", "Cluster", "StartError", "start"]
