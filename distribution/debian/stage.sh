#!/usr/bin/env bash
# Puts together what jdeb packs into the Debian package: target/stage/control, and the files in
# target/stage/debian.tar. archives.sh goes before.
set -euo pipefail
root=$(cd "$(dirname "${BASH_SOURCE[0]}")/../.." && pwd -P)
release=$root/distribution/target/stage
# shellcheck source=distribution/release.sh
source "$root/distribution/release.sh"

files=$stage/debian
rm -rf "$files" "$stage/control"
mkdir -p "$files"/{etc/blipmq,usr/bin,usr/lib/systemd/system,usr/share/doc/blipmq}
cp -r --link "$stage/blipmq-$version-$platform" "$files/usr/lib/blipmq"
# The archive has the manual beside the program; Debian keeps it apart.
for entry in "$stage"/manual/*; do
  mv "$files/usr/lib/blipmq/${entry##*/}" "$files/usr/share/doc/blipmq"
done
for name in blipmq blipmqd blipmq-cli; do
  ln -s "../lib/blipmq/bin/$name" "$files/usr/bin/$name"
done
cp "$root/distribution/debian/blipmq.toml" "$files/etc/blipmq"
cp "$root/distribution/debian/blipmq.service" "$files/usr/lib/systemd/system"
cp "$root/LICENSE" "$files/usr/share/doc/blipmq/copyright"
normalize "$files"
pack debian.tar "$files" . >/dev/null

cp -r "$root/distribution/debian/control" "$stage"
sed -i "s/\[\[architecture]]/$architecture/" "$stage/control/control"
