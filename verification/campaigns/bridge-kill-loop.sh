#!/usr/bin/env bash
# Bridges a daemon to another daemon, then to mosquitto, and kills each end with SIGKILL again and
# again while messages cross in both directions. Checks that nothing confirmed is lost, that each
# topic and key keeps its order, that nothing comes back, and that only messages under way at a kill
# arrive twice.
#
#   verification/campaigns/bridge-kill-loop.sh [kills [seed]]     50 kills of each end by default
#
# Mosquitto confirms messages before it saves them, so a proxy holds its answers until it has saved.
# With PROGRAM_JAVA_OPTS=-Dmosquitto.unsaved=true the proxy does not wait, and the check fails as
# soon as a kill falls between an answer and the save.
#
# Exits with 0 if all checks pass. Otherwise, exits with 1 and prints where the journals are.
# shellcheck source=verification/scripts/programs.sh
source "$(dirname "${BASH_SOURCE[0]}")/../scripts/programs.sh"
PATH=$PATH:/usr/sbin

for far in daemon mosquitto; do
  if [[ $far == mosquitto ]] && ! command -v mosquitto >/dev/null; then
    echo "bridge-kill-loop: skipped mosquitto; verification/scripts/clients.sh installs it" >&2
  else
    program campaigns/stress io.blipmq.stress.BridgeKillLoop "$broker_jar" "$far" "${1:-50}" ${2+"$2"}
  fi
done
