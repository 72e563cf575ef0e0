# To be sourced, with $root and $release set: what the parts of a release have in common.

# Bash ignores a failure inside "$(...)" if the result is only an argument, so such a subshell ends the
# whole script itself.
set -o errtrace
shopt -s inherit_errexit
trap 'echo "${0##*/}: failed: $BASH_COMMAND" >&2; ((BASHPID == $$)) || kill $$' ERR

# manifest <field>: what the manifest of the build says; its long lines are folded
manifest() {
  unzip -p "$root/clients/cli/target/blipmq/blipmq.jar" META-INF/MANIFEST.MF |
    tr -d '\r' | sed -z 's/\n //g' | sed -n "s/^$1: //p"
}

version=$(manifest Implementation-Version)
case $(uname -m) in
  x86_64) architecture=amd64 platform=linux-x64 ;;
  aarch64) architecture=arm64 platform=linux-arm64 ;;
  *) echo "no release for $(uname -m) yet" >&2 && exit 1 ;;
esac
# Where the files of the archives stand before they are packed.
stage=$root/distribution/target/stage
# The same time on every file of a release, so that the same sources give the same bytes.
timestamp=$(sed -n 's/.*<project.build.outputTimestamp>\(.*\)<.*/\1/p' "$root/pom.xml")

# changes: what the changelog says about this version
changes() {
  awk -v version="${version%-SNAPSHOT}" '
    /^## / { shown = index($0, version) || (!found && /Unreleased/); found = found || shown }
    shown' "$root/CHANGELOG.md"
}

# packed_java: the version of the runtime in the Linux packages
packed_java() {
  sed -n 's/^JAVA_VERSION="\(.*\)"/\1/p' "$stage/blipmq-$version-$platform/runtime/release"
}

# normalize <folder>: its files get the same time and permissions wherever they were made
normalize() {
  chmod -R u=rwX,go=rX "$1"
  find "$1" -exec touch --no-dereference --date "$timestamp" {} +
}

# pack <archive> <folder> <what to pack of it> ...: into the release, compressed if it ends in gz; prints
# its size
pack() {
  local archive=$release/$1 folder=$2 compress=cat
  [[ $1 != *gz ]] || compress="gzip --no-name"
  shift 2
  tar --create --directory "$folder" --sort=name --format=gnu --owner=0 --group=0 --numeric-owner \
    "$@" | $compress >"$archive"
  echo "$(basename "$archive"): $(($(stat --format %s "$archive") / 1000000)) MB"
}
