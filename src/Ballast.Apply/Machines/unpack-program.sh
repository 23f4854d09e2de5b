# shellcheck shell=sh
umask 022
find "$(dirname "$1")" -maxdepth 1 -name '.upload-*' -mmin +180 -exec rm -rf {} +
tar -xzmf "$1/program.tar.gz" -C "$1" --no-same-owner
rm "$1/program.tar.gz"
