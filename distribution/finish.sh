#!/usr/bin/env bash
# The last step of a release: the changes of the version, files for monitoring and containers, the
# libraries, the rest of the bill of materials, and the checksums.
set -euo pipefail
root=$(cd "$(dirname "${BASH_SOURCE[0]}")/.." && pwd -P)
release=$root/distribution/target/release
# shellcheck source=distribution/release.sh
source "$root/distribution/release.sh"
cd "$release"

{
  changes
  printf '\nThe Linux packages contain Java %s.\n' "$(packed_java)"
} >"blipmq-$version.changes.md"
cp "$root"/distribution/monitoring/{alerts.yaml,grafana.json} "$root"/distribution/examples/*.yaml .

# A Maven repository of what has a POM to publish.
libraries=$stage/libraries
rm -rf "$libraries"
for pom in "$root"/*/*/target/.flattened-pom.xml; do
  target=${pom%/*}
  module=${target%/target}
  name=blipmq-${module##*/}
  folder=$libraries/io/blipmq/$name/$version
  mkdir -p "$folder"
  cp "$pom" "$folder/$name-$version.pom"
  [[ $name == blipmq-bom ]] || cp "$target/$name-$version"{,-sources,-javadoc}.jar "$folder"
done
normalize "$libraries"
pack "blipmq-$version-maven.tar.gz" "$libraries" io

"$root/distribution/sbom.sh" "blipmq-$version.cdx.json"

find . -type f ! -name SHA256SUMS -printf '%P\n' | sort | xargs sha256sum >SHA256SUMS
cat SHA256SUMS
