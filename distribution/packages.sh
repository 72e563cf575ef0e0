#!/usr/bin/env bash
# Builds the Python wheel and the npm archive of a release, from copies of their sources. If FOLDER has
# the archives of the broker, it also builds the packages blipmq-server.
#
#   distribution/packages.sh [FOLDER]
#
# Requires npm, and a Python with pip, setuptools and wheel.
set -euo pipefail
root=$(cd "$(dirname "${BASH_SOURCE[0]}")/.." && pwd -P)
release=$(realpath --canonicalize-missing "${1:-$root/distribution/target/release}")
# shellcheck source=distribution/release.sh
source "$root/distribution/release.sh"

python=''
for candidate in python3 /usr/bin/python3; do
  [[ -n $python ]] || ! $candidate -c 'import setuptools, wheel, pip' 2>/dev/null || python=$candidate
done
if [[ -z $python ]] || ! command -v npm >/dev/null; then
  echo "packages.sh: install npm, python3-pip and python3-wheel, or build with -Dpackages.skip" >&2
  exit 1
fi

copy=$stage/packages
rm -rf "$copy"
mkdir -p "$release" "$copy"/{python,node}
cp -r "$root"/clients/python/{pyproject.toml,README.md,src} "$root/LICENSE" "$copy/python"
cp -r "$root"/clients/node/{package.json,package-lock.json,tsconfig.json,README.md,src} "$root/LICENSE" "$copy/node"
normalize "$copy"

SOURCE_DATE_EPOCH=$(date --date "$timestamp" +%s) \
  $python -m pip wheel --quiet --no-deps --no-build-isolation --no-index --wheel-dir "$release" "$copy/python"
cd "$copy/node"
npm ci --ignore-scripts --no-audit --no-fund --prefer-offline >/dev/null
npm pack --silent --pack-destination "$release"

for file in "blipmq-${version/-SNAPSHOT/.dev0}-py3-none-any.whl" "blipmq-$version.tgz"; do
  [[ -f $release/$file ]] || {
    echo "packages.sh: there is no $file; give clients/python and clients/node the version of pom.xml" >&2
    exit 1
  }
done

[[ ! -f $release/blipmq-$version.tar.gz ]] || "$root/distribution/server/build.sh" "$release" "$python"
