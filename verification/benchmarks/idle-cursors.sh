#!/usr/bin/env bash
# Measures the memory that a reader of a pattern takes for each idle topic, with the launcher's
# object layout. Prints a Markdown table after about two minutes.
#
#   verification/benchmarks/idle-cursors.sh
# shellcheck source=verification/scripts/programs.sh
source "$(dirname "${BASH_SOURCE[0]}")/../scripts/programs.sh"

PROGRAM_JAVA_OPTS=${JVM_OPTS:--Xmx1g -XX:+UseCompactObjectHeaders}
program benchmarks io.blipmq.benchmarks.CursorFigures
