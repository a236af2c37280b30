"""Code that the system tests share. `.ci/legs.sh` and the `run` scripts put its parent folder in PYTHONPATH."""
