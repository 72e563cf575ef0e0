#!/usr/bin/env bash
# Makes the two archives of a release from the build in clients/cli/target/blipmq, and prints their sizes:
#
#   blipmq-VERSION-linux-x64.tar.gz   with its own runtime and start-up caches; needs no Java
#   blipmq-VERSION.tar.gz             for any system with Java 25
#
#   distribution/archives.sh [FOLDER]      FOLDER is distribution/target/release unless given
#
# Requires GNU tar, unzip and a JDK 25 with jlink that links to the C library alone; with another one it
# ends with 3. On arm64 the first archive is for that.
set -euo pipefail
root=$(cd "$(dirname "${BASH_SOURCE[0]}")/.." && pwd -P)
build=$root/clients/cli/target/blipmq
[[ -f $build/blipmq.jar ]] || {
  echo "archives.sh: no build in $build; run: mvn -pl clients/cli -am -Dmaven.test.skip=true package" >&2
  exit 1
}
mkdir -p "${1:-$root/distribution/target/release}"
release=$(cd "${1:-$root/distribution/target/release}" && pwd -P)
# shellcheck source=distribution/release.sh
source "$root/distribution/release.sh"

# Files of earlier releases go; the bill of materials is made before this runs.
[[ -n ${1:-} ]] || find "$release" -type f ! -name "blipmq-$version.cdx.json" -delete
home=$stage/blipmq-$version
rm -rf "$stage"
mkdir -p "$home"/{bin,lib}
cp "$root/distribution/launcher/"{blipmq,launcher.sh} "$home/bin"
cp -r "$build/blipmq.jar" "$root/distribution/licenses" "$home"
# The build's folder may have jars of earlier builds, too.
for jar in $(manifest Class-Path); do
  cp "$build/$jar" "$home/lib"
done
cp -r "$build/cluster" "$home"
"$root/distribution/manual.sh" "$stage/manual"
cp -r "$stage/manual/." "$home"
for jar in "$home"/{lib,cluster}/*.jar; do
  library=$(basename "$jar" .jar)
  [[ $library != blipmq-* ]] || continue
  grep -q "^| ${library%%-*}" "$home/licenses/README.md" || {
    echo "archives.sh: distribution/licenses/README.md does not say what the licence of $library is" >&2
    exit 1
  }
  unzip -q -o -j "$jar" 'META-INF/*LICENSE*' 'META-INF/*NOTICE*' -d "$home/licenses/$library" 2>/dev/null || true
done
find "$home/licenses" -type d -empty -delete
normalize "$home"
pack "blipmq-$version.tar.gz" "$stage" "blipmq-$version"

# shellcheck source=distribution/launcher/launcher.sh
source "$root/distribution/launcher/launcher.sh"
find_java
# What the broker and its libraries use; jlink adds what these need. java.logging is for clusters alone.
# Jackson needs java.xml to write JSON, as commands do that send a request body.
"$java_home/bin/jlink" --add-modules java.base,java.logging,java.management,java.xml,jdk.net,jdk.unsupported \
  --strip-debug --no-header-files --no-man-pages --dedup-legal-notices error-if-not-same-content \
  --compress zip-0 --output "$home/runtime"
links=$(ldd "$home"/runtime/lib/{libjli.so,server/libjvm.so} |
  grep -oE '\blib(z|stdc\+\+|gcc_s)\.so[.0-9]*' | sort -u | paste -sd ' ' || true)
if [[ -n $links ]]; then
  echo "archives.sh: the Java in $java_home needs $links of this system, which others may lack;" \
    "set JAVA_HOME to a JDK that brings its own, such as Temurin: https://adoptium.net" >&2
  exit 3
fi
rm "$home/runtime/bin/keytool" "$home/runtime/lib/jrt-fs.jar"
if command -v strip >/dev/null; then
  find "$home/runtime" -name '*.so' -exec strip --strip-unneeded {} +
fi
# The caches hold for jars of this age alone, so it is set before.
normalize "$home"
"$root/distribution/launcher/train.sh" "$home" >"$stage/train.log" 2>&1 || true
for role in daemon command; do
  [[ -s $(cache $role) ]] || {
    cat "$stage/train.log" >&2
    echo "archives.sh: no start-up cache for the $role; the log of the training is above" >&2
    exit 1
  }
done
mv "$home" "$home-$platform"
normalize "$home-$platform"
pack "blipmq-$version-$platform.tar.gz" "$stage" "blipmq-$version-$platform"
