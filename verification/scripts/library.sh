#!/usr/bin/env bash
# The libraries in a Maven project of its own, as the documentation says: made of the dependencies, the
# programs and the test of README.md, docs/jobs.md, docs/library.md and docs/testing.md, with the
# libraries of this build from a local repository that lasts as long as this script. The programs
# run on the class path and on the module path, and print nothing but their own lines.
# The application of docs/spring.md gets what it publishes, and the examples run from their jar.
# Text and JSON work under Spring Boot 3.5 and 4, and the codecs read Kotlin classes.
# Tests run on the JUnit of Spring Boot 3.5, and a broker runs with SLF4J 1.7 on one busy processor.
#
#   verification/scripts/library.sh
repository=$(cd "$(dirname "${BASH_SOURCE[0]}")/../.." && pwd -P)
# shellcheck source=verification/scripts/broker.sh
source "$repository/verification/scripts/broker.sh"
# shellcheck source=verification/scripts/programs.sh
source "$repository/verification/scripts/programs.sh"
# shellcheck source=verification/scripts/manual.sh
source "$repository/verification/scripts/manual.sh"
export JAVA_HOME=${java%/bin/java}
export MAVEN_OPTS="-XX:TieredStopAtLevel=1 ${MAVEN_OPTS:-}"

# What others have published comes from the usual local repository, and goes there.
usual=$HOME/.m2/repository
mkdir -p "$usual/io" "$work/repository/io/blipmq"
for folder in "$usual"/* "$usual"/io/*; do
  [[ $folder == */io || $folder == */io/blipmq ]] || ln -s "$folder" "$work/repository/${folder#"$usual/"}"
done

# maven <arguments>: prints only if it fails
maven() {
  mvn -B -Dmaven.repo.local="$work/repository" "$@" >"$work/maven.err" 2>&1 || fail "mvn $* failed"
}

(cd "$root" && maven -DskipTests -Dmaven.compiler.useIncrementalCompilation=false install \
  -pl distribution/bom,clients/cli,clients/codecs,clients/micrometer,clients/junit,clients/spring-boot-starter,examples -am)

# block <language> <page>: the first of its code blocks that begin so
block() {
  awk -v start="\`\`\`$1" '!shown && $0 == start { shown = 1; next } shown == 1 && /^```/ { shown = 2 }
    shown == 1' "$root/$2"
}

versions() {
  block xml "$1" | sed -n '/<dependencyManagement>/,/<\/dependencyManagement>/p'
}

dependencies() {
  block xml "$1" | sed '/<dependencyManagement>/,/<\/dependencyManagement>/d; /dependencies>/d'
}

# coordinates <group>:<artifact>[:<version>]
coordinates() {
  local group artifact version
  IFS=: read -r group artifact version <<<"$1"
  echo "<groupId>$group</groupId><artifactId>$artifact</artifactId>${version:+<version>$version</version>}"
}

dependency() {
  echo "<dependency>$(coordinates "$1")</dependency>"
}

# version_of <library>: in this build
version_of() {
  sed -n "s|.*<$1.version>\(.*\)</.*|\1|p" "$root/pom.xml"
}

# plugin <name>: in the version of this build
plugin() {
  echo "<plugin><artifactId>$1</artifactId>$(grep -A1 "<artifactId>$1<" "$root/pom.xml" | grep -m1 '<version>')</plugin>"
}

# source_of <file> <page> [<kind>]: the page's first Java of that kind, as that file
source_of() {
  mkdir -p "$(dirname "$work/$1")"
  (echo "package shop;" && block "java${3:+ $3}" "$2") |
    sed "s/localhost:7878/127.0.0.1:$port/" >"$work/$1"
}

# class_of <name> <page>: the page's first Java, a compact source file, as a class that a module can have
class_of() {
  local file=shop/src/main/java/shop/$1.java
  source_of "$file" "$2"
  sed -i -e '1a import module java.base;' -e "/^void main/i class $1 {" -e '$a }' "$work/$file"
}

# project <name> <page> ...: a Maven project with the dependencies of these pages, and those in $more.
# With $boot, its parent is that version of Spring Boot.
project() {
  local name=$1
  shift
  mkdir -p "$work/$name"
  cat >"$work/$name/pom.xml" <<END
<project>
  <modelVersion>4.0.0</modelVersion>
  ${boot:+<parent>$(coordinates "org.springframework.boot:spring-boot-starter-parent:$boot")<relativePath/></parent>}
  <groupId>shop</groupId>
  <artifactId>$name</artifactId>
  <version>1</version>
  <properties>
    <maven.compiler.release>25</maven.compiler.release>
    <project.build.sourceEncoding>UTF-8</project.build.sourceEncoding>
  </properties>
  $(versions docs/library.md)
  <dependencies>
    $(for page in "$@"; do dependencies "$page"; done)
    ${more:-}
  </dependencies>
  <build>
    <plugins>
      $(plugin maven-resources-plugin)
      $(plugin maven-compiler-plugin)
      $(plugin maven-surefire-plugin)
      $(plugin maven-dependency-plugin)
    </plugins>
  </build>
</project>
END
}

more=$(dependency io.blipmq:blipmq-client) project shop docs/library.md docs/testing.md
class_of Chat README.md
class_of FirstJob docs/jobs.md
class_of FirstBill docs/library.md
source_of shop/src/test/java/shop/BillingTest.java docs/testing.md
echo "module shop { requires io.blipmq.api; }" >"$work/shop/src/main/java/module-info.java"

cd "$work/shop"
maven test dependency:copy-dependencies -DincludeScope=runtime -DoutputDirectory="$work/lib"
grep -q 'Tests run: 1, Failures: 0, Errors: 0, Skipped: 0' "$work/maven.err" || fail "the test did not run"

# run <wanted output> <arguments of java>
run() {
  local wanted=$1
  shift
  "$java" "$@" >"$work/program.out" 2>"$work/program.err" || fail "java $* failed"
  expect "java $*" "$wanted" "$(cat "$work/program.out" "$work/program.err")"
}

blipmq=$work/blipmq
printf '#!/bin/sh\nexec "%s" -jar "%s" "$@"\n' "$java" "$broker_jar" >"$blipmq"
chmod +x "$blipmq"
start broker
for path in "-cp target/classes:$work/lib/* shop." "-p target/classes:$work/lib -m shop/shop."; do
  set -f
  # shellcheck disable=SC2086 # options and their values
  run "billed: one pair of shoes" ${path}FirstBill
  # shellcheck disable=SC2086
  run hello ${path}Chat
  # shellcheck disable=SC2086
  run "shipped: two hats" ${path}FirstJob
  set +f
done
expect "jobs" $'two hats\ntwo hats' "$(blip sub parcels --from earliest --count 2)"

# The README's own command, for the program as it stands and with the line that makes it remote.
command=$(snippet README.md 'java -cp')
remote=$(snippet README.md 'BlipMQ.connect(')
for opening in 'BlipMQ.open()' "${remote/localhost:7878/127.0.0.1:$port}"; do
  block java README.md | sed "s/BlipMQ.open()/$opening/" >"$work/Chat.java"
  expect "Chat.java with $opening" hello \
    "$(cd "$root" && PATH=$JAVA_HOME/bin:$PATH bash -c "${command/Chat.java/$work/Chat.java}" 2>&1)"
done
expect "the message of the remote Chat.java" hello "$(blip sub news/sport --from earliest --count 1)"

project spring docs/spring.md
source_of spring/src/main/java/shop/ShopApplication.java docs/spring.md application
cd "$work/spring"
maven compile dependency:copy-dependencies -DincludeScope=runtime -DoutputDirectory="$work/spring/lib"
mkfifo "$work/spring.out"
"$java" -cp "target/classes:lib/*" shop.ShopApplication "--blipmq.url=blip://127.0.0.1:$port" \
  --spring.main.keep-alive=true >"$work/spring.out" 2>"$work/spring.err" &
started+=($!)
timeout 60 grep -q "^billed: one pair of shoes$" "$work/spring.out" ||
  fail "the listener of the Spring application got nothing"

# boot_project <name> <version of Spring Boot> <more dependencies> [<argument of Maven>]: builds and enters it
boot_project() {
  boot=$2 more="$(dependency io.blipmq:blipmq-server) $3" project "$1" docs/spring.md
  cd "$work/$1" || exit
  mkdir -p src/main/java/shop
  cp "$root/verification/third-party-clients/BootShop.java" src/main/java/shop
  maven compile dependency:copy-dependencies -DincludeScope=runtime -DoutputDirectory=lib "${@:4}"
}

# boot_prints <text> <arguments of the application>
boot_prints() {
  timeout 120 "$java" -XX:TieredStopAtLevel=1 -cp "target/classes:lib/*" shop.BootShop "${@:2}" >"$work/boot.err" 2>&1 || true
  grep -qF "$1" "$work/boot.err" || fail "the application in $PWD did not print '$1' with ${*:2}"
}

url=--blipmq.url=blip://127.0.0.1:$port
json=--spring.profiles.active=json
listen=--blipmq.listen=127.0.0.1:0
both='received shoes and Order[cents=5, discount=0]'
jackson=$(block 'xml jackson' docs/spring.md)
boot3=3.5.16

boot_project boot4 "$(version_of spring-boot)" ''
boot_prints "$both" "$url" $json
source_of boot3/src/test/java/shop/BillingTest.java docs/testing.md
cp "$root/verification/third-party-clients/ClosedBrokerTest.java" "$work/boot3/src/test/java/shop"
boot_project boot3 $boot3 "$(dependencies docs/testing.md)" test
grep -q 'Tests run: 2, Failures: 0, Errors: 0, Skipped: 0' "$work/maven.err" || fail "the tests did not run on JUnit 5"
boot_prints 'received shoes' "$url"
boot_prints "add the dependency com.fasterxml.jackson.core:jackson-annotations:$(grep -oE '[0-9][0-9.]+' <<<"$jackson") " "$url" $json
boot_prints 'needs Netty 4.2' $listen
# Only ClientLoop uses these, and the client has a fallback for that class.
run "$(printf 'io/netty/channel/%s\n' 'SingleThreadIoEventLoop.'{'<init>',run} nio/NioIoHandler.newFactory)" \
  -XX:TieredStopAtLevel=1 -cp 'lib/*' "$root/verification/third-party-clients/MissingMembers.java" \
  lib/blipmq-{client,wire,micrometer}-*.jar
boot_project boot3-json $boot3 "$jackson"
boot_prints "$both" "$url" $json
boot_project boot3-port $boot3 '' "-Dnetty.version=$(version_of netty)"
boot_prints 'received shoes' $listen
stop broker

more=$(for each in org.slf4j:slf4j-simple:1.7.36 io.blipmq:blipmq-{server,client}; do dependency "$each"; done) project busy
cd "$work/busy"
mkdir -p src/main/java/shop
cp "$root/verification/third-party-clients/BusyShop.java" src/main/java/shop
maven compile dependency:copy-dependencies -DoutputDirectory=lib
[[ -e lib/slf4j-api-1.7.36.jar ]] || fail "the project does not have SLF4J 1.7"
echo '127.0.0.1 localhost broker' >hosts
expect "a program on one busy processor" $'billed: shoes\nprice: 3\nlisted: true' \
  "$(timeout 120 "$java" -XX:TieredStopAtLevel=1 -XX:ActiveProcessorCount=1 -Djdk.net.hosts.file=hosts \
    -cp 'target/classes:lib/*' shop.BusyShop 2>"$work/busy.err")"
grep -q 'event=audit .*=orders' "$work/busy.err" || fail "SLF4J 1.7 did not get an event's values"

more="$(dependency io.blipmq:blipmq-codecs) $(dependency org.jetbrains.kotlin:kotlin-compiler:2.5.0)" project kotlin
cd "$work/kotlin"
maven dependency:copy-dependencies -DoutputDirectory=lib
jars=$(printf '%s:' lib/{blipmq,jackson,kotlin-stdlib}-*.jar)
"$java" -XX:TieredStopAtLevel=1 -cp 'lib/*' org.jetbrains.kotlin.cli.jvm.K2JVMCompiler -no-stdlib -no-reflect \
  -jvm-target 25 -cp "$jars" -d classes "$root/verification/third-party-clients/KotlinClasses.kt" \
  2>"$work/kotlin.err" || fail "the Kotlin classes do not compile"
expect "the Kotlin classes" checked "$("$java" -cp "${jars}classes" KotlinClassesKt 2>"$work/kotlin.err")"
expect "the warnings about them" '' "$(cut -d' ' -f1-4 "$work/kotlin.err")"

example=$(snippet examples/README.md 'jar QuickStart' | tail -n 1)
expect "$example" "$(<"$root/examples/src/test/resources/io/blipmq/examples/QuickStart.txt")" \
  "$(cd "$root" && PATH=$JAVA_HOME/bin:$PATH $example 2>&1)"

echo "library: passed"
