#!/usr/bin/env bash
# Measures the console's load time in Chromium, the longest time for which the page is unresponsive,
# and the broker's processor time for each message with the console open and closed. The broker has
# 10,000 topics, 1,000 groups and 100,000 messages a second. Requires a quiet machine.
#
#   verification/benchmarks/console-figures.sh [rounds [seconds]]      5 rounds of 8 seconds unless told otherwise
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/../.."

mvn -B -q -pl verification/system-tests -am verify -Dtest=none -Dit.test=ConsoleFigures \
  -Dsurefire.failIfNoSpecifiedTests=false -Dfailsafe.failIfNoSpecifiedTests=false \
  -Dblipmq.figures.rounds="${1:-5}" -Dblipmq.figures.seconds="${2:-8}"
cat verification/system-tests/target/console-figures.txt
