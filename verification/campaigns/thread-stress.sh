#!/usr/bin/env bash
# Runs random Java programs side by side, embedded and remote, on platform and virtual threads, with
# overflowing subscriptions and cut links. Fails on a hang, an unreported loss, a wrong order, a
# needless repeat or an uncaught exception, and prints the seed and the program.
#
#   verification/campaigns/thread-stress.sh [seconds [seed]]     30 minutes and a random seed
# shellcheck source=verification/scripts/programs.sh
source "$(dirname "${BASH_SOURCE[0]}")/../scripts/programs.sh"

program threads io.blipmq.threads.Stress "${1:-1800}" "${2:-$RANDOM$RANDOM}"
