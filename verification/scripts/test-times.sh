#!/usr/bin/env bash
# Prints the slowest test classes of the last build, and the totals.
#
#   verification/scripts/test-times.sh [count]        20 classes unless told otherwise
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/../.."

find . -name node_modules -prune -o -path '*/target/*-reports/TEST-*.xml' \
  -exec grep --no-filename --max-count 1 '^<testsuite ' {} + |
  LC_ALL=C awk -v slowest="sort -rn | sed -n '1,${1:-20}p'" '
    function attribute(name, value) {
      value = substr($0, index($0, " " name "=\"") + length(name) + 3)
      sub(/".*/, "", value)
      gsub(/,/, "", value)
      return value
    }
    {
      printf "%7.1f s  %s\n", attribute("time"), attribute("name") | slowest
      seconds += attribute("time")
      tests += attribute("tests")
      failed += attribute("failures") + attribute("errors")
      skipped += attribute("skipped")
    }
    END {
      close(slowest)
      printf "%7.1f s  in all %d classes\n", seconds, NR
      printf "%d passed, %d failed, %d skipped\n", tests - failed - skipped, failed, skipped
    }'
