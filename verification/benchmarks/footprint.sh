#!/usr/bin/env bash
# Measures how long the broker of a release, NATS, Valkey and mosquitto take from their start until they have
# answered a client, and the memory they occupy 15 seconds later, each with a journal where it has one.
# Prints their sizes on disk, and a Markdown table: medians, minimums and maximums. Brokers that are not
# installed are left out (bench-network.sh installs them).
#
#   verification/benchmarks/footprint.sh [rounds]             5 rounds unless told otherwise
#
# The archive is that of distribution/target/release, or made first from what is built.
# shellcheck source=verification/scripts/programs.sh
source "$(dirname "${BASH_SOURCE[0]}")/../scripts/programs.sh"
build benchmarks

work=$(mktemp -d "${FOLDER:-${TMPDIR:-/tmp}}/footprint.XXXXXX")
trap 'rm -rf "$work"' EXIT
release=$root/distribution/target/release
if ! compgen -G "$release/blipmq-*-linux-*.tar.gz" >/dev/null; then
  release=$work/release
  "$root/distribution/archives.sh" "$release"
fi
mkdir "$work/blipmq-release"
tar --extract --file "$release"/blipmq-*-linux-*.tar.gz --directory "$work/blipmq-release" --strip-components 1
ln -s blipmq-release/bin/blipmq "$work/blipmq"
for program in "$work/blipmq-release" $(command -v nats-server valkey-server mosquitto || true); do
  echo "$(basename "$program"): $(($(du --summarize --dereference --bytes "$program" | cut -f 1) / 1000000)) MB"
done

program benchmarks io.blipmq.benchmarks.network.FootprintFigures "$work" "$work" "${1:-5}"
