#!/usr/bin/env bash
# Adds what Maven does not see to a bill of materials: libraries inside other jars, the console's scripts,
# the Java runtime with its authorities, the image's base system, and the other packages of the release.
#
#   distribution/sbom.sh FILE       requires jq; archives.sh goes before
set -euo pipefail
shopt -s nullglob
root=$(cd "$(dirname "${BASH_SOURCE[0]}")/.." && pwd -P)
release=$root/distribution/target/release
# shellcheck source=distribution/release.sh
source "$root/distribution/release.sh"
bom=$1
home=$stage/blipmq-$version-$platform

# Reads a Debian package's control fields.
debian_package() {
  awk '/^Package:/ { name = $2 } /^Version:/ { print "deb/debian", name, $2 }'
}

# Prints a line for each component: the start of its package URL, its name, its version, and a licence if known.
components() {
  local file
  echo "generic openjdk $(packed_java)" 'GPL-2.0-only WITH Classpath-exception-2.0'
  sed -n -e 's|.*<lit-html.version>\(.*\)<.*|npm lit-html \1 BSD-3-Clause|p' \
    -e 's|.*<uplot.version>\(.*\)<.*|npm uplot \1 MIT|p' "$root/pom.xml"
  for file in "$home"/{lib,cluster}/*.jar; do
    # 11 means that the jar has no such file.
    { unzip -p "$file" 'META-INF/maven/*/pom.properties' 2>/dev/null || (($? == 11)); } | tr -d '\r' |
      awk -F = '/^(groupId|artifactId|version)=/ {
        field[$1] = $2
        if (++count % 3 == 0) print "maven/" field["groupId"], field["artifactId"], field["version"]
      }'
  done
  # gRPC and Protocol Buffers have no pom.properties. SLF4J is a dependency that the jar does not contain.
  unzip -p "$home"/cluster/ratis-thirdparty-misc-*.jar META-INF/DEPENDENCIES |
    sed -nE '/org\.slf4j/d; s|.* ([^ :]+):([^ :]+):[a-z]+:([^[:space:]:]+)\s*$|maven/\1 \2 \3|p'
  for file in "$stage"/ca-certificates/*.deb; do
    dpkg-deb --field "$file" | debian_package
  done
  for file in "$stage"/image-base/var/lib/dpkg/status.d/*; do
    debian_package <"$file"
  done
  for file in "$stage"/libraries/io/blipmq/*; do
    echo "maven/io.blipmq ${file##*/} $version Apache-2.0"
  done
  [[ ! -d $stage/packages/node ]] || printf "%s $version Apache-2.0\n" {pypi,npm}' '{blipmq,blipmq-server}
}

components | jq --raw-input --null-input --slurpfile bom "$bom" '
  [inputs | split(" ") | if (.[2] // "") == "" then error("\(.[1]) has no version") else . end
    | "pkg:\(.[0])/\(.[1])@\(.[2] | @uri)" as $url
    | {type: (if .[1] == "openjdk" then "platform" else "library" end), name: .[1], version: .[2], purl: $url}
      + if length > 3 then {licenses: [{expression: .[3:] | join(" ")}]} else {} end] as $found
  | $bom[0]
  | [.components[].purl | values | split("?")[0]] as $known
  | .components += ($found | unique_by(.purl) | map(select(.purl | IN($known[]) | not)))' >"$bom.new"
mv "$bom.new" "$bom"
