# To be sourced: finds Java and runs the distribution in the folder $home. ./blipmq of a checkout and
# bin/blipmq of a release share it, and train.sh, which makes the start-up caches.
#
#   JAVA_HOME          Java 25 or newer; ignored by a release that has its own runtime
#   BLIPMQ_HEAP        the largest heap of the broker: 4G, or 50% of the machine's or container's memory
#   BLIPMQ_JAVA_OPTS   options for the JVM

java_wanted=25

fail() {
  echo "blipmq: $*" >&2
  exit 70
}

# --- Java -------------------------------------------------------------------------------------------

# Sets java_home and java_version if the folder $1 holds a Java that is new enough. It reads Java's own
# description and starts nothing, because it runs at every start.
is_java() {
  [ -x "$1/bin/java" ] && [ -r "$1/release" ] || return 1
  while IFS='=' read -r key value; do
    if [ "$key" = JAVA_VERSION ]; then
      value=${value#\"}
      value=${value%\"}
      major=${value%%[!0-9]*}
      [ "${major:-0}" -ge $java_wanted ] || return 1
      java_home=$1
      java_version=$value
      return 0
    fi
  done <"$1/release"
  return 1
}

find_java() {
  search_java
  # Later versions of Java may not have these flags.
  [ "${java_version%%[!0-9]*}" -eq 25 ] || return 0
  # Java would put machine code for this processor into the start-up caches, and run it on any other.
  cache_flags='-XX:+UnlockDiagnosticVMOptions -XX:-AOTAdapterCaching'
  daemon_flags="$daemon_flags $cache_flags"
  command_flags="$command_flags $cache_flags"
  # Java would compile at once whatever any command ran when the cache was made.
  command_flags="$command_flags -XX:-AOTReplayTraining"
  # Moving the cache to a random address would rewrite most of it.
  short_flags="$short_flags -XX:ArchiveRelocationMode=0"
  # Java would wait 100 to 250 times as long to optimize code that was not hot when the cache was made.
  daemon_flags="$daemon_flags -XX:+UnlockDiagnosticVMOptions"
  daemon_flags="$daemon_flags -XX:Tier0ProfileDelayFactor=5 -XX:Tier2ProfileDelayFactor=5"
  # With Unsafe, Netty is ready a tenth of a second sooner.
  daemon_flags="--sun-misc-unsafe-memory-access=allow $daemon_flags"
  # The heap grows region by region, and does not double.
  g1_flags="$g1_flags -XX:+UnlockExperimentalVMOptions -XX:G1ExpandByPercentOfAvailable=0"
  # If the young generation took all the free heap, G1 would think it full and mark without a break.
  g1_flags="$g1_flags -XX:G1MaxNewSizePercent=25"
}

search_java() {
  if is_java "$home/runtime"; then return 0; fi
  if [ -n "${JAVA_HOME:-}" ] && is_java "$JAVA_HOME"; then return 0; fi
  on_path=$(command -v java || true)
  if [ -n "$on_path" ]; then
    real=$(readlink -f "$on_path" 2>/dev/null || echo "$on_path")
    if is_java "${real%/bin/java}"; then return 0; fi
  fi
  HOME=${HOME:-/nonexistent}
  for candidate in /usr/lib/jvm/* "$HOME"/.sdkman/candidates/java/* "$HOME"/.jdks/* \
    "$HOME"/.local/share/mise/installs/java/* "$HOME"/.asdf/installs/java/* \
    /usr/local/lib/jvm/* /usr/java/* /opt/java/* /opt/* \
    /Library/Java/JavaVirtualMachines/*/Contents/Home \
    "$HOME"/Library/Java/JavaVirtualMachines/*/Contents/Home \
    /opt/homebrew/opt/openjdk*/libexec/openjdk.jdk/Contents/Home; do
    if is_java "$candidate"; then return 0; fi
  done
  fail "requires Java $java_wanted or newer, and found none.
  Debian, Ubuntu:  apt install openjdk-25-jdk
                   or, where that is not packaged, temurin-25-jdk from https://adoptium.net/installation/linux/
  Other systems:   https://adoptium.net
  Elsewhere on this machine? Then say where: JAVA_HOME=/path/to/jdk $0"
}

# --- flags of the JVM -------------------------------------------------------------------------------

user_options="${BLIPMQ_JAVA_OPTS:-} ${JAVA_TOOL_OPTIONS:-} ${JDK_JAVA_OPTIONS:-} ${_JAVA_OPTIONS:-}"

# Nothing of the JVM's own on standard output, where messages go, and no word about a start-up cache
# that does not fit because of an option in BLIPMQ_JAVA_OPTS.
quiet='-Xlog:disable -Xlog:all=error:stderr -Xlog:aot*=off:stderr -Xlog:cds*=off:stderr'
# Memory that the JVM's compilers have used and freed goes back to the system after ten seconds.
daemon_flags="-XX:+UseCompactObjectHeaders -XX:+ExitOnOutOfMemoryError -XX:TrimNativeHeapInterval=10000"
# Finds a node at its new address within seconds. By default, the JVM caches an address for 30 seconds,
# and a failed lookup for 10. io.blipmq.cli.host.Host makes the second setting take effect.
daemon_flags="$daemon_flags -Dsun.net.inetaddr.ttl=2 -Dsun.net.inetaddr.negative.ttl=1"
# Netty would load the flight recorder at every start.
daemon_flags="$daemon_flags -Dio.netty.jfr.enabled=false $quiet"
command_flags="-XX:+UseSerialGC $quiet"
# Most commands are over before the second compiler would be of use.
short_flags='-XX:TieredStopAtLevel=1'
cache_flags=''

# G1 keeps pauses short however much state there is. With smaller regions, a message of a megabyte would
# take two of them, twice what the broker counts. Only a collection gives heap back to the system, so an
# idle broker runs one every minute.
g1_flags="-XX:+UseG1GC -XX:G1HeapRegionSize=4m -XX:G1PeriodicGCInterval=60000"
# Without these, G1 grows the heap to hundreds of megabytes of garbage to save a few collections.
g1_flags="$g1_flags -XX:MaxGCPauseMillis=10 -XX:GCTimeRatio=1"
# To meet its pause goal, G1 would shrink the young generation to one region. It would then pause all
# the time, and promote messages that are about to be freed.
young_flags="-XX:NewSize=32m -XX:SurvivorRatio=3"
# Below 256 MiB, G1's tables and the optimizing compiler's work space would take too much of the memory.
# The start-up cache stays at its own address there, which saves a private copy of 12 MB of it.
small_flags="-XX:+UseSerialGC -XX:NewRatio=4 -XX:TieredStopAtLevel=1"
small_flags="$small_flags -XX:+UnlockDiagnosticVMOptions -XX:ArchiveRelocationMode=0"

# The start-up cache of role $1, daemon or command, for the Java in use.
cache() {
  echo "$home/$1-$java_version.aot"
}

# each_jar <command> ...: runs it on the jars of the start-up caches, in the same order everywhere
each_jar() (
  LC_ALL=C
  cd "$home" && exec "$@" blipmq.jar lib/*.jar 2>/dev/null
)

# BusyBox has no cksum, and macOS may have no md5sum.
jar_sums() {
  each_jar md5sum || each_jar cksum
}

# Notes which jars the start-up caches are made from.
record_jars() {
  jar_sums >"$home/jar-sums"
  each_jar stat -c '%Y %s %n' >"$home/jar-times" || rm "$home/jar-times"
}

# Whether the jars are those of the start-up caches. Java 25.0.3 can skip that check (JDK-8377932), and
# would ignore a patched jar. The jars are read only if a time or a size has changed.
jars_fit_cache() {
  [ -r "$home/jar-sums" ] || return 0
  if [ -r "$home/jar-times" ] && holds "$home/jar-times" "$(each_jar stat -c '%Y %s %n')"; then
    return 0
  fi
  if ! sums=$(jar_sums); then
    # A system with little but a shell can only compare times.
    for each in "$home/blipmq.jar" "$home"/lib/*.jar; do
      [ ! "$each" -nt "$home/jar-sums" ] || return 1
    done
    return 0
  fi
  holds "$home/jar-sums" "$sums" || return 1
  restore_jar_times
}

# holds <file> <text>: whether they are equal. It starts no process, because it runs at every start.
holds() {
  text=''
  while read -r line; do
    text="${text:+$text
}$line"
  done <"$1"
  [ "$text" = "$2" ]
}

# pip, npm and cp change the times of the jars, and a Java that checks them then refuses the caches.
# This has no effect if another user owns the jars or they are read-only.
restore_jar_times() {
  [ -r "$home/jar-times" ] || return 0
  while read -r seconds _ name; do
    touch -c -m -d "@$seconds" "$home/$name" 2>/dev/null || return 0
  done <"$home/jar-times"
}

# Sets memory_kib to the memory of the machine, or to the limit of the container or service if that is
# less. Where the system does not tell, it assumes that there is plenty. Tests set system_root.
read_memory() {
  memory_kib=1073741824
  proc=${system_root:-}/proc
  cgroups=${system_root:-}/sys/fs/cgroup
  [ -r "$proc/meminfo" ] || return 0
  read -r _ memory_kib _ <"$proc/meminfo"
  [ -r "$proc/self/cgroup" ] || return 0
  while IFS=: read -r _ controllers group; do
    case $controllers in
      '') read_limits "$cgroups" "$group" memory.max ;;
      memory) read_limits "$cgroups/memory" "$group" memory.limit_in_bytes ;;
    esac
  done <"$proc/self/cgroup"
}

# read_limits <mount> <group> <file>: lowers memory_kib to the limits of a control group and its parents
read_limits() {
  group=${2%/}
  while :; do
    limit=max
    [ ! -r "$1$group/$3" ] || read -r limit <"$1$group/$3" || true
    case $limit in
      '' | *[!0-9]*) ;;
      *) [ $((limit / 1024)) -ge "$memory_kib" ] || memory_kib=$((limit / 1024)) ;;
    esac
    [ "$group" != "${group%/*}" ] || return 0
    group=${group%/*}
  done
}

# Sets memory_flags: the collector, and the first and the largest size of the heap, and the compilers.
choose_memory() {
  read_memory
  read_heap
  memory_flags="$g1_flags $heap_flag"
  case "${BLIPMQ_JAVA_OPTS:-} ${_JAVA_OPTIONS:-}" in
    *-Xm[nsx]* | *HeapSize=* | *NewSize=* | *RAM*) ;;
    *) [ "$kib" -lt 65536 ] || memory_flags="$memory_flags -Xms56m" ;;
  esac
  case $user_options in
    *-Xm[nsx]* | *HeapSize=* | *NewSize* | *NewRatio=* | *SurvivorRatio=* | *RAM*) ;;
    *) [ "$kib" -lt 262144 ] || memory_flags="$memory_flags $young_flags" ;;
  esac
  case $collector in
    '' | Serial) [ "$memory_kib" -ge 262144 ] || memory_flags="$small_flags $heap_flag" ;;
  esac
  # Java starts compilers for all processors of a large host, and each has its own work space.
  case $user_options in
    *CICompilerCount*) ;;
    *) [ "$memory_kib" -ge 524288 ] || memory_flags="$memory_flags -XX:CICompilerCount=2" ;;
  esac
}

# Warns of a size for the heap that heap_flag overrides. The last option of a kind counts, and -Xmx
# beats a share of the memory. Only BLIPMQ_JAVA_OPTS and _JAVA_OPTIONS come after heap_flag.
warn_of_overridden_heap() {
  case "$heap_flag ${BLIPMQ_JAVA_OPTS:-} ${_JAVA_OPTIONS:-}" in
    *' '*-Xmx* | *' '*-XX:MaxHeapSize=*) return 0 ;;
    -Xmx*) overridden='-Xmx -XX:MaxHeapSize -XX:MaxRAMPercentage -XX:MaxRAM' ;;
    *' '*-XX:MaxRAMPercentage=*) return 0 ;;
    *) overridden=-XX:MaxRAMPercentage ;;
  esac
  for option in $overridden; do
    case $user_options in
      *"$option"*)
        echo "blipmq: the Java option $option has no effect, because the broker starts with" \
          "$heap_flag; set BLIPMQ_HEAP instead, for example to 4G or 50%" >&2
        return 0
        ;;
    esac
  done
}

# Sets collector to the garbage collector that the user has chosen, if any, and drops the flags of the
# others: the JVM refuses to start with two.
read_collector() {
  collector=''
  for name in Serial Parallel G1 Z Shenandoah Epsilon; do
    case $user_options in
      *"-XX:+Use${name}GC"*) collector=$name ;;
    esac
  done
  [ -z "$collector" ] || command_flags="$quiet $cache_flags"
  case $collector in
    '' | G1) ;;
    *) g1_flags='' young_flags='' ;;
  esac
}

# The heap unless BLIPMQ_HEAP sets it: at most 1 GiB, and at least half of the memory. In between, it
# leaves 112 MiB for the JVM and an eighth of the memory for buffers.
default_heap() {
  kib=$((memory_kib * 7 / 8 - 114688))
  kib=$((kib > memory_kib / 2 ? kib : memory_kib / 2))
  heap=$((kib < 1048576 ? kib : 1048576))k
}

# Sets heap_flag and kib from BLIPMQ_HEAP. It takes sizes as io.blipmq.api.Units does, which cannot be asked
# because Java does not run yet: 4g, 4GB, 1.5 GiB, 512Mi, a number of bytes, or 50%.
read_heap() {
  heap=${BLIPMQ_HEAP:-}
  [ -n "$heap" ] || default_heap
  heap=${heap#"${heap%%[![:space:]]*}"}
  heap=${heap%"${heap##*[![:space:]]}"}
  number=${heap%%[!0-9.]*}
  unit=${heap#"$number"}
  unit=${unit#"${unit%%[![:space:]]*}"}
  case $number in
    '' | . | *.*.* | ??????????????*) bad_heap "is not a size" ;;
  esac
  whole=${number%.*}
  fraction=${number#"$whole"}
  fraction=${fraction#?}000
  fraction=${fraction%"${fraction#???}"}
  whole=${whole#"${whole%%[!0]*}"} # the shell reads a leading 0 as octal
  thousandths=$((${whole:-0} * 1000 + 1$fraction - 1000))
  case $unit in
    %)
      [ $thousandths -gt 0 ] && [ $thousandths -le 100000 ] || bad_heap "is not between 0% and 100%"
      heap_flag=-XX:MaxRAMPercentage=${whole:-0}.$fraction
      kib=$((memory_kib * thousandths / 100000))
      return
      ;;
    '' | [bB]) kib=$((thousandths / 1024000)) ;;
    [kK] | [kK][bBiI] | [kK][iI][bB]) kib=$((thousandths / 1000)) ;;
    [mM] | [mM][bBiI] | [mM][iI][bB]) kib=$((thousandths * 128 / 125)) ;;
    [gG] | [gG][bBiI] | [gG][iI][bB]) kib=$((thousandths * 131072 / 125)) ;;
    [tT] | [tT][bBiI] | [tT][iI][bB]) kib=$((thousandths * 134217728 / 125)) ;;
    *) bad_heap "is not a size" ;;
  esac
  if [ $kib -lt 8192 ]; then
    [ -n "$unit" ] || bad_heap "has no unit"
    bad_heap "is too small"
  fi
  heap_flag=-Xmx${kib}k
}

bad_heap() {
  echo "blipmq: BLIPMQ_HEAP: '$heap' $1; write for example 512M, 4G or 50%" >&2
  exit 2
}

# run <command> ...: becomes the JVM that runs it
run() {
  # Java reads its arguments in the locale's encoding, and the locale of scripts and containers is often
  # the one that knows ASCII alone.
  case ${LC_ALL:-${LC_CTYPE:-${LANG:-C}}} in
    C | POSIX)
      LC_ALL=C.UTF-8
      export LC_ALL
      ;;
  esac
  read_collector
  role=command
  case ${1:-} in
    start)
      role=daemon
      choose_memory
      warn_of_overridden_heap
      flags="$daemon_flags $memory_flags"
      ;;
    pubfile | sub | bench) flags=$command_flags ;;
    pub)
      case " $* " in
        *' --lines'* | *' @'*) flags=$command_flags ;;
        *) flags="$command_flags $short_flags" ;;
      esac
      ;;
    *) flags="$command_flags $short_flags" ;;
  esac
  # What the broker tells people to type.
  called=$0
  [ "${called##*/}" != blipmqd ] || [ ! -x "${called%d}" ] || called=${called%d}
  case $called in
    */node_modules/.bin/*) ;; # on the path only while npx or an npm script runs
    "$(command -v blipmq || true)") called=blipmq ;;
  esac

  aot=$(cache $role)
  # "cluster demo" starts brokers itself.
  set -- "-Dblipmq.command=$called" "-Dblipmq.daemon=$daemon_flags $g1_flags" -jar "$home/blipmq.jar" "$@"
  if [ -s "$aot" ] && ! jars_fit_cache; then
    [ $role != daemon ] || echo "blipmq: a jar in $home has changed; starting without the start-up cache" >&2
    aot=''
    set -- -Dblipmq.stale.cache=true "$@"
  fi
  # Java refuses to start with a cache if the user has set an option for sharing classes.
  case $user_options in
    *-Xshare:* | *SharedArchiveFile* | *SharedClassListFile* | *DumpLoadedClassList*) ;;
    *) [ ! -s "$aot" ] || set -- "-XX:AOTCache=$aot" "$@" ;;
  esac
  set -f
  # shellcheck disable=SC2086 # both are words
  exec "$java_home/bin/java" $flags ${BLIPMQ_JAVA_OPTS:-} "$@"
}
