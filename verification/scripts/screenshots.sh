#!/usr/bin/env bash
# A picture of each screen of the console, with a busy broker behind it; of four of them also in the
# dark and on a narrow screen. Builds the broker, and takes them in Chromium after a minute of traffic.
#
#   verification/scripts/screenshots.sh [folder]
#
# Without a folder, the pictures of the README and docs/console.md are renewed. Looks best with the font
# Inter (Debian: fonts-inter).
set -euo pipefail
root=$(cd "$(dirname "${BASH_SOURCE[0]}")/../.." && pwd -P)

pictures=$(mktemp -d)
trap 'rm -rf "$pictures"' EXIT
(
  cd "$root"
  mvn -B -q -Pslow -pl verification/system-tests -am verify -Dtest=none -Dit.test=ConsolePicturesSystemTest \
    -Dsurefire.failIfNoSpecifiedTests=false -Dfailsafe.failIfNoSpecifiedTests=false \
    -Dblipmq.pictures="$pictures" -Dblipmq.pictures.after="${SECONDS_BEFORE:-60}"
)
if (($# > 0)); then
  mkdir -p "$1"
  cp "$pictures"/*.png "$1"
else
  mkdir -p "$root/docs/images"
  cp "$pictures"/{healthy,overview}.png "$root/docs/images"
fi
