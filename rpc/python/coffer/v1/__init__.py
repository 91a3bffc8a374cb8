# Generated from the schema by proto/generate; do not edit.
"""Typed messages and services of the API."""
