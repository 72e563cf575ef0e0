#!/usr/bin/env bash
# Builds a commit and records what it offers in releases/, so that every later build is checked
# against it. See README.md.
#
#   JAVA_HOME=<a JDK 25> verification/compatibility/add-release.sh <commit or tag>
set -euo pipefail
shopt -s nullglob

fail() {
  echo "add-release.sh: $*" >&2
  exit 1
}

[ $# -eq 1 ] || fail "takes one argument, the commit or tag of the release"
cd "$(dirname "$0")"
name=$(git rev-parse --verify --quiet --short=8 "$1^{commit}") || fail "$1 is not a commit"
[ ! -e "releases/$name" ] || fail "releases/$name exists; a recording never changes"
java=${JAVA_HOME:+$JAVA_HOME/bin/}java
version=$("$java" --version 2>/dev/null | sed -n '1s/^[^0-9]*\([0-9]*\).*/\1/p') || true
[ "${version:-0}" -ge 25 ] || fail "set JAVA_HOME to a JDK 25 or newer"

work=$PWD/target/release-$name
tree=$work/tree
rm -rf "$work/recording" "$work/scratch"
mkdir -p "$tree" "$work/recording" "$work/scratch"

echo "Building $name; the log is $work/build.log"
git -C ../.. archive "$name" | tar -x -C "$tree"
(
  cd "$tree"
  modules=$(printf '%s,' clients/*/pom.xml)examples
  mvn -B -pl "$modules" -am -Dmaven.test.skip=true -Dstyle.skip package \
    dependency:copy-dependencies -DincludeScope=compile
) >"$work/build.log" 2>&1 || fail "the build failed"

echo "Recording $name"
jars=(
  "$tree"/clients/cli/target/blipmq/{.,lib,cluster}/*.jar
  "$tree"/clients/*/target/{.,dependency}/*.jar
)
"$java" -cp "$(IFS=:; echo "${jars[*]}")" --enable-native-access=ALL-UNNAMED \
  --sun-misc-unsafe-memory-access=allow src/test/java/io/blipmq/compatibility/Recorder.java \
  "$tree" "$work/recording" "$work/scratch"
git -C ../.. archive --output "$work/recording/packages.zip" "$name:clients" python node
# The user pages, with the example that the Python tests run.
git -C ../.. archive --output "$work/recording/manual.zip" "$name" README.md ':(glob)docs/*.md' examples/django
mkdir -p releases
mv "$work/recording" "releases/$name"
echo "Commit verification/compatibility/releases/$name"
