#!/usr/bin/env bash
# Makes the container image without a Docker engine: a base of a few Debian packages, BlipMQ above it, and
# what the Dockerfile says about running it. The file is an OCI layout that "docker load" reads too.
# Requires Debian or Ubuntu, whose packages it downloads; archives.sh goes before.
set -euo pipefail
root=$(cd "$(dirname "${BASH_SOURCE[0]}")/../.." && pwd -P)
release=$root/distribution/target/release
# shellcheck source=distribution/release.sh
source "$root/distribution/release.sh"
source=$root/distribution/image
context=$stage/image

# --- the base: the C library, a shell, time zones, and a package list for vulnerability scanners --------

base=$stage/image-base
rm -rf "$base" "$context" "$stage/packages"
mkdir -p "$base"/{dev,proc,sys,tmp,usr/bin,var/lib/blipmq,var/lib/dpkg/status.d} "$context" "$stage/packages"
(cd "$stage/packages" && apt-get -q -o APT::Sandbox::User=root download \
  base-files libc6 libc-bin busybox-static tzdata >/dev/null)
for package in "$stage"/packages/{base-files,libc6,busybox-static,tzdata}_*.deb; do
  dpkg-deb --extract "$package" "$base"
  name=$(dpkg-deb --field "$package" Package)
  dpkg-deb --field "$package" >"$base/var/lib/dpkg/status.d/$name"
done
dpkg-deb --fsys-tarfile "$stage"/packages/libc-bin_*.deb | tar --extract --directory "$base" ./usr/lib/locale/C.utf8
rm -rf "$base"/usr/share/{man,info,lintian,zoneinfo/posix,zoneinfo/right} "$base"/usr/lib/*/gconv
find "$base/usr/share/doc" -type f ! -name copyright -delete
busybox=$(cd "$base" && find bin usr/bin -name busybox | head -1)
for tool in $("$base/$busybox" --list); do
  [[ -e $base/bin/$tool ]] || ln -s "/$busybox" "$base/bin/$tool"
done
cat >"$base/etc/passwd" <<EOF
root:x:0:0:root:/root:/bin/sh
blipmq:x:10001:10001:BlipMQ:/var/lib/blipmq:/bin/sh
EOF
printf 'root:x:0:\nblipmq:x:10001:\n' >"$base/etc/group"
echo 'hosts: files dns' >"$base/etc/nsswitch.conf"
normalize "$base"
# Any user may run the image.
chmod 1777 "$base/tmp" "$base/var/lib/blipmq"
release=$context pack base.tar.gz "$base" . >/dev/null

# --- BlipMQ ------------------------------------------------------------------------------------------

files=$stage/image-blipmq
rm -rf "$files"
mkdir -p "$files"/{etc/blipmq,usr/bin,usr/lib}
cp -r --link "$stage/blipmq-$version-$platform" "$files/usr/lib/blipmq"
cp "$source/container" "$source/health" "$files/usr/lib/blipmq/bin"
cp "$source/blipmq.toml" "$files/etc/blipmq"
ln -s ../lib/blipmq/bin/blipmq "$files/usr/bin/blipmq"
normalize "$files"
release=$context pack blipmq.tar.gz "$files" . >/dev/null
cp "$source/Dockerfile" "$context"

# --- the image: blobs that are named by their digests ---------------------------------------------------

image=$stage/image-layout
rm -rf "$image"
mkdir -p "$image/blobs/sha256"

digest() {
  sha256sum | cut -d ' ' -f 1
}

# blob <file> <media type>: puts it into the image and prints its descriptor
blob() {
  local name
  name=$(digest <"$1")
  cp "$1" "$image/blobs/sha256/$name"
  printf '{"mediaType":"application/vnd.oci.image.%s","digest":"sha256:%s","size":%s}' \
    "$2" "$name" "$(stat --format %s "$1")"
}

# says <instruction>: its lines in the Dockerfile, without the instruction
says() {
  sed -n "s/^$1 //p" "$source/Dockerfile"
}

# list <format>: the lines of standard input, each in that format, with commas between
list() {
  sed "$1" | paste -sd ,
}

cat >"$stage/config.json" <<EOF
{"architecture":"$architecture","os":"linux","created":"$timestamp",
"config":{"User":"$(says USER)","WorkingDir":"$(says WORKDIR)",
"Env":[$(says ENV | list 's/.*/"&"/')],
"ExposedPorts":{$(says EXPOSE | tr ' ' '\n' | list 's/.*/"&\/tcp":{}/')},
"Volumes":{$(says VOLUME | tr -d '[]' | list 's/$/:{}/')},
"Healthcheck":{"Test":$(says HEALTHCHECK | sed 's/^CMD \[/["CMD", /')},
"Entrypoint":$(says ENTRYPOINT),"Cmd":$(says CMD)},
"rootfs":{"type":"layers","diff_ids":["sha256:$(gzip -dc "$context/base.tar.gz" | digest)",
"sha256:$(gzip -dc "$context/blipmq.tar.gz" | digest)"]}}
EOF
config=$(blob "$stage/config.json" config.v1+json)
layers="$(blob "$context/base.tar.gz" layer.v1.tar+gzip),$(blob "$context/blipmq.tar.gz" layer.v1.tar+gzip)"
echo "{\"schemaVersion\":2,\"mediaType\":\"application/vnd.oci.image.manifest.v1+json\",\"config\":$config,\"layers\":[$layers]}" \
  >"$stage/manifest.json"
manifest=$(blob "$stage/manifest.json" manifest.v1+json)
tag=blipmq:$version
echo '{"imageLayoutVersion":"1.0.0"}' >"$image/oci-layout"
# Docker with containerd's image store finds the name here, in full, and does not read manifest.json.
echo "{\"schemaVersion\":2,\"manifests\":[${manifest%\}},\"annotations\":{\"io.containerd.image.name\":\"docker.io/library/$tag\",\"org.opencontainers.image.ref.name\":\"$version\"}}]}" \
  >"$image/index.json"
# What "docker load" reads with the older image store.
path() {
  sed 's/.*sha256:\([0-9a-f]*\).*/"blobs\/sha256\/\1"/' <<<"$1"
}
echo "[{\"Config\":$(path "$config"),\"RepoTags\":[\"$tag\"],\"Layers\":[$(path "${layers%%,\{*}"),$(path "${layers##*,\{}")]}]" \
  >"$image/manifest.json"
normalize "$image"
pack "blipmq-$version-image-$platform.tar" "$image" .
