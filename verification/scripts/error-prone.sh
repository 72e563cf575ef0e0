#!/usr/bin/env bash
# Checks all Java code with Error Prone, and the main code with NullAway too. Fails on any finding, and
# needs no build.
#
#   verification/scripts/error-prone.sh
#
# As a part of Maven's compilations, the checks would be loaded and warmed up twice for each module,
# and the tests would wait for them. Here they run twice: on the main code, and on the tests.
# shellcheck source=verification/scripts/programs.sh
source "$(dirname "${BASH_SOURCE[0]}")/programs.sh"
cd "$root"
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

files() {
  git ls-files --cached --others --exclude-standard "$@" | grep -vxFf <(git ls-files --deleted)
}

# Maven gets a copy of the POMs, so that it does not disturb a build in the checkout.
files '*pom.xml' .mvn | xargs cp --parents --target-directory "$work"

# class_path <arguments of Maven>: prints the jars that the build depends on
class_path() {
  local command=(mvn -B -T1 -Dstyle.skip=true "$@" dependency:build-classpath)
  # The second attempt is for a download that failed.
  (cd "$work" && { "${command[@]}" >maven.log || "${command[@]}" >maven.log; }) || {
    cat "$work/maven.log" >&2
    return 1
  }
  grep '^/' "$work/maven.log" | tr : '\n' | grep '\.jar$' | sort -u | paste -sd :
}
libraries=$(class_path test-compile)
checks=$(class_path --non-recursive -Perror-prone -DincludeScope=runtime)

# The examples are compact source files, which cannot have a package.
plugin='-Xplugin:ErrorProne -Xep:DefaultPackage:OFF -XepOpt:NullAway:AnnotatedPackages=io.blipmq,[A-Z][A-Za-z]*'
for option in JSpecifyMode HandleTestAssertionLibraries CheckOptionalEmptiness; do
  plugin+=" -XepOpt:NullAway:$option=true"
done
jvm=(-J-XX:+UseSerialGC -J-XX:TieredStopAtLevel=1 -J-XX:ReservedCodeCacheSize=128m -J-Xms1g
  -J--sun-misc-unsafe-memory-access=allow)
for package in api code comp file main model parser processing tree util; do
  jvm+=("-J--add-opens=jdk.compiler/com.sun.tools.javac.$package=ALL-UNNAMED")
done
release=$(sed -n 's/.*<maven.compiler.release>\([0-9]*\)<.*/\1/p' pom.xml)

# check <file that lists the sources> <severity of NullAway>
check() {
  "${java}c" "${jvm[@]}" --release "$release" -parameters -proc:none -Werror -d "$work/classes" \
    -classpath "$work/classes:$libraries" -processorpath "$checks" "$plugin -Xep:NullAway:$2" \
    -XDcompilePolicy=simple --should-stop=ifError=FLOW -XDaddTypeAnnotationsToSymbol=true "@$1"
}

# Error Prone ignores our @GuardedBy, so it gets copies of these files that import its own.
ours=io.blipmq.api.internal.GuardedBy
libraries+=:$(tr : '\n' <<<"$checks" | grep /error_prone_annotations/)

while IFS= read -r file; do
  module=${file%%/src/*}
  checked=$file
  if [[ $(<"$file") == *"import $ours;"* ]]; then
    checked=$work/$file
    mkdir -p "${checked%/*}"
    sed "s/$ours/com.google.errorprone.annotations.concurrent.GuardedBy/" "$file" >"$checked"
  fi
  if [[ $file == "$module"/src/test/* ]]; then
    echo "$checked" >>"$work/tests"
  else
    echo "$checked" >>"$work/main"
  fi
done < <(files '*/src/main/java/*.java' '*/src/test/java/*.java' ':!*/module-info.java')

check "$work/main" ERROR
check "$work/tests" OFF
echo "error-prone: passed ($(cat "$work"/{main,tests} | wc -l) files)"
