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
cp "$home/bin/blipmq" "$home/bin/blipmqd"
cp "$home/bin/blipmq" "$home/bin/blipmq-cli"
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
  # 11 means that a pattern matched no file.
  unzip -q -o -j "$jar" 'META-INF/*LICENSE*' 'META-INF/*NOTICE*' -d "$home/licenses/$library" 2>/dev/null ||
    (($? == 11))
done
find "$home/licenses" -type d -empty -delete
normalize "$home"
pack "blipmq-$version.tar.gz" "$stage" "blipmq-$version"

# shellcheck source=distribution/launcher/launcher.sh
source "$root/distribution/launcher/launcher.sh"
find_java
# The JDK's tools end before the optimizing compiler pays off.
short_lived=(-J-XX:TieredStopAtLevel=1 -J-XX:+UseSerialGC)

# Prints the modules of the JDK that the jars refer to. jdeps gets plain classes, because it cannot resolve
# a mix of modules and other jars. The libraries shaded into Ratis would take it half a minute more.
used_modules() {
  local jar
  for jar in "$home"/{.,lib,cluster}/*.jar; do
    # 11 means that a pattern matched no file.
    unzip -q -o "$jar" '*.class' -x '*module-info.class' 'META-INF/*' 'org/apache/ratis/thirdparty/*' \
      -d "$stage/classes" 2>/dev/null || (($? == 11))
  done
  "$java_home/bin/jdeps" "${short_lived[@]}" --ignore-missing-deps --list-deps "$stage/classes" |
    grep -oE '\b(java|jdk)\.[a-z.]+'
  rm -rf "$stage/classes"
}

# Prints Mozilla's certificate authorities in PEM. A JDK's trust store often links to that of the build
# machine, with its private authorities, so Debian's package comes first.
public_authorities() {
  local folder=$stage/ca-certificates
  mkdir "$folder"
  if (cd "$folder" && apt-get -q -o APT::Sandbox::User=root download ca-certificates) >/dev/null 2>&1; then
    dpkg-deb --extract "$folder"/*.deb "$folder"
    find "$folder/usr/share/ca-certificates/mozilla" -name '*.crt' -print0 | LC_ALL=C sort -z | xargs -0 cat
  elif [[ ! -L $java_home/lib/security/cacerts ]]; then
    echo "archives.sh: cannot download ca-certificates; packing the trust store of $java_home" >&2
    "$java_home/bin/keytool" -list -rfc -cacerts -storepass changeit | tr -d '\r' | sed -n '/^-----BEGIN/,/^-----END/p'
  else
    echo "archives.sh: cannot download ca-certificates, and the trust store of $java_home is this machine's;" \
      "run apt-get update, or set JAVA_HOME to a JDK that was unpacked from an archive" >&2
    return 1
  fi
}

# Jackson uses java.desktop and java.sql only if they are present.
modules=$(used_modules | grep -vxE 'java\.desktop|java\.sql' | sort -u | paste -sd ,)
# Monitoring tools turn on agents, JMX or the flight recorder for every Java on a machine, and a runtime
# without their modules refuses to start.
modules+=,java.instrument,jdk.management.agent,jdk.jfr
"$java_home/bin/jlink" "${short_lived[@]}" --add-modules "$modules" \
  --strip-debug --no-header-files --no-man-pages --dedup-legal-notices error-if-not-same-content \
  --compress zip-0 --output "$home/runtime"
links=$(ldd "$home"/runtime/lib/{libjli.so,server/libjvm.so} |
  sed -nE 's/.*\b(lib(z|stdc\+\+|gcc_s)\.so[.0-9]*) =>.*/\1/p' | sort -u | paste -sd ' ')
if [[ -n $links ]]; then
  echo "archives.sh: the Java in $java_home needs $links of this system, which others may lack;" \
    "set JAVA_HOME to a JDK that brings its own, such as Temurin: https://adoptium.net" >&2
  exit 3
fi
rm "$home/runtime/bin/keytool" "$home/runtime/lib/jrt-fs.jar"
# Without cacerts, the broker trusts the system's authorities, or else these: see io.blipmq.cli.host.Host.
rm "$home/runtime/lib/security/cacerts"
public_authorities >"$home/runtime/lib/security/cacerts.pem"
if command -v strip >/dev/null; then
  find "$home/runtime" -name '*.so' -exec strip --strip-unneeded {} +
fi
# The caches hold for jars of this age alone, so it is set before.
normalize "$home"
"$root/distribution/launcher/train.sh" "$home" >"$stage/train.log" 2>&1 || {
  cat "$stage/train.log" >&2
  echo "archives.sh: the training of the start-up caches failed; its log is above" >&2
  exit 1
}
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
