#!/usr/bin/env bash
# Repacks each archive of a release as the wheel and the npm archive blipmq-server.
#
# All npm archives have one name, so that each installs alone as blipmq-server. A registry tells them
# apart by their versions: VERSION-linux-x64, VERSION-portable, and VERSION itself, which has no broker
# and depends on the others.
#
#   distribution/server/build.sh FOLDER PYTHON      FOLDER has the archives, and PYTHON the module wheel
set -euo pipefail
root=$(cd "$(dirname "${BASH_SOURCE[0]}")/../.." && pwd -P)
release=$(realpath "$1")
python=$2
# shellcheck source=distribution/release.sh
source "$root/distribution/release.sh"
summary='The BlipMQ broker and its command line'
wheel_version=${version/-SNAPSHOT/.dev0}
work=$stage/server

# pack_npm <suffix of the archive> <suffix of the version> <more members of package.json>
pack_npm() {
  cp "$root/distribution/server/blipmq.cjs" "$work/package/bin"
  # Yarn keeps packages in zip files unless they ask to be unpacked.
  cat >"$work/package/package.json" <<JSON
{
  "name": "blipmq-server",
  "version": "$version$2",
  "description": "$summary",
  "license": "SEE LICENSE IN licenses/README.md",
  "bin": { "blipmq": "bin/blipmq.cjs" },
  "engines": { "node": ">=26" },
  "preferUnplugged": true,
  $3
}
JSON
  normalize "$work/package"
  pack "blipmq-server-$version$1.tgz" "$work" package
  rm -rf "$work"
}

# repack <suffix of the archive> <platform of the wheel> <more members of package.json>
repack() {
  rm -rf "$work"
  local info=$work/wheel/blipmq_server-$wheel_version.dist-info home=$work/blipmq-$version$1
  mkdir -p "$work/package" "$info"
  tar --extract --file "$release/blipmq-$version$1.tar.gz" --directory "$work"
  # Neither format has symbolic links.
  cp -rL "$home"/{bin,blipmq.jar,cluster,lib,licenses,LICENSE} "$work/package"
  [[ ! -d $home/runtime ]] || cp -rL "$home"/{runtime,jar-sums,jar-times,*.aot} "$work/package"

  cp -r --link "$work/package" "$work/wheel/blipmq_server"
  cp "$root/distribution/server/__main__.py" "$work/wheel/blipmq_server"
  touch "$work/wheel/blipmq_server/__init__.py"
  printf '%s\n' 'Metadata-Version: 2.1' 'Name: blipmq-server' "Version: $wheel_version" "Summary: $summary" \
    'License: Apache-2.0; see licenses/README.md for bundled software' 'Requires-Python: >=3.10' >"$info/METADATA"
  printf '%s\n' 'Wheel-Version: 1.0' 'Generator: blipmq' 'Root-Is-Purelib: false' "Tag: py3-none-$2" >"$info/WHEEL"
  printf '%s\n' '[console_scripts]' 'blipmq = blipmq_server.__main__:main' >"$info/entry_points.txt"

  normalize "$work"
  SOURCE_DATE_EPOCH=$(date --date "$timestamp" +%s) "$python" -m wheel pack --dest-dir "$release" "$work/wheel"
  pack_npm "$1" "${1:--portable}" "$3"
}

repack "-$platform" "manylinux_2_17_$(uname -m)" \
  "\"os\": [\"linux\"], \"cpu\": [\"${platform#linux-}\"], \"libc\": [\"glibc\"]"
repack '' any '"os": ["!win32"]'

# Yarn refuses an optional dependency that a registry lacks, so only the archives in the folder are named.
dependencies="\"blipmq-server-portable\": \"npm:blipmq-server@$version-portable\""
for archive in "$release/blipmq-server-$version"-linux-*.tgz; do
  name=$(basename "$archive" .tgz)
  name=${name#"blipmq-server-$version-"}
  dependencies+=", \"blipmq-server-$name\": \"npm:blipmq-server@$version-$name\""
done
mkdir -p "$work/package/bin"
cp "$root/distribution/server/"{blipmq,locate.cjs} "$work/package/bin"
cp -r "$root/LICENSE" "$root/distribution/licenses" "$work/package"
pack_npm -registry '' "\"os\": [\"!win32\"], \"optionalDependencies\": { $dependencies }"
