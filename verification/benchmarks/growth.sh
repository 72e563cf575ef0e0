#!/usr/bin/env bash
# Measures the engine's time per message with growing numbers of topics, subscriptions on
# one topic, consumers of a group, patterns, messages that another group has not read. Prints a
# Markdown table: nanoseconds, the median of the rounds, the minimum and the maximum.
#
#   verification/benchmarks/growth.sh [rounds [seconds]]      5 rounds of 1 second unless told otherwise
# shellcheck source=verification/scripts/programs.sh
source "$(dirname "${BASH_SOURCE[0]}")/../scripts/programs.sh"

PROGRAM_JAVA_OPTS=${JVM_OPTS:--Xms4g -Xmx4g -XX:+UseParallelGC}
program benchmarks io.blipmq.benchmarks.growth.GrowthFigures "${1:-5}" "${2:-1}"
