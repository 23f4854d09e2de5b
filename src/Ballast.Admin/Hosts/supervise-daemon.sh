#!/bin/sh
# shellcheck disable=SC2034,SC2154 # The parts that replace its placeholders share its variables.
# Keeps @name@ running until it is told to stop (SIGTERM). Written by ballast.
exec </dev/null >>@log@ 2>&1
# A shell exits when it cannot fork. This one then starts over, after a pause for which bash needs no process.
start_over() { exec bash -c 'read -rt 1 <>/dev/ptmx; exec sh "$0"' @self@; }
@renewal@
trap '[ -z "$renewal" ] || { kill -KILL "$renewal"; wait "$renewal"; } 2>/dev/null; [ -n "$stop" ] || start_over' EXIT
trap 'stop=1; [ -z "$child" ] || kill -TERM "$child" 2>/dev/null' TERM INT
trap '' HUP
@cpu_policy@
@start_renewal@
while [ -z "$stop" ]; do
  # A daemon writes little; what it wrote before the last start is kept once.
  [ "$(stat -c %s @log@)" -lt 10485760 ] || { mv @log@ @old_log@; exec >>@log@ 2>&1; }
  @command@ &
  child=$!
  while kill -0 "$child" 2>/dev/null; do wait "$child"; code=$?; done
  child=
  @rejoin@
  [ -n "$stop" ] || sleep 0.5
done
