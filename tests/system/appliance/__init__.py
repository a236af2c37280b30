"""A single server from the Debian package, under systemd, through backups, restores and accidents."""
