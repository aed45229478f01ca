#!/bin/sh
# weir ARG...   starts Weir from this directory, on the bundled Java runtime.
# The fixed JVM options are in the .jvm files. This script adds the options that depend on the command.
home=${0%/*}
kind=cli
# The smallest memory limit for a node, and the least that it needs outside the heap; see docs/guides/deploy.md.
min_limit_mib=512
off_heap_mib=256
# The largest heap that a node gets by default. A full garbage collection of a larger one could outlast its session.
max_default_heap_mib=8192
# Below this CPU limit, a node runs without the optimizing compiler; see docs/guides/deploy.md.
min_optimizing_millicores=250
# From this heap size, a node uses transparent huge pages and a smaller young generation; see docs/guides/deploy.md.
min_large_heap_mib=1024
# The options for commands that can transfer much data over TLS. Descriptor 9 is opened below.
bulk=@/proc/self/fd/9/bulk.jvm
# Creating buffer pools would add 15 ms to 'weir topic list'.
unpooled="-Dio.netty.allocator.type=unpooled -Dio.grpc.netty.useCustomAllocator=false"

# Reports a configuration error. For a node, the exit code is EX_CONFIG, which a supervisor can tell from a crash.
fail() {
    echo "error: $*" >&2
    if [ $kind = server ]; then exit 78; fi
    exit 2
}

# lower_limit BYTES   ignores "max" and 19-digit numbers, by which cgroup v2 and v1 mean that there is no limit.
lower_limit() {
    case $1 in '' | *[!0-9]* | ???????????????????*) return ;; esac
    if [ -z "$limit_mib" ] || [ $(($1 >> 20)) -lt "$limit_mib" ]; then limit_mib=$(($1 >> 20)); fi
}

# each_cgroup CONTROLLER FUNCTION   calls the function with the directory of this process's cgroup and of each ancestor.
# In a container, the cgroup is often mounted at the root instead of at its path.
each_cgroup() {
    while IFS=: read -r _ controllers group; do
        case ,$controllers, in
            ,,) mount=/sys/fs/cgroup ;;
            *,"$1",*) mount=/sys/fs/cgroup/$1 ;;
            *) continue ;;
        esac
        group=/$group/
        while [ -n "$group" ]; do
            group=${group%/*}
            "$2" "$mount$group"
        done
    done </proc/self/cgroup
} 2>/dev/null

read_memory_limit() {
    if read -r bytes <"$1/memory.max" || read -r bytes <"$1/memory.limit_in_bytes"; then lower_limit "$bytes"; fi
}

# Sets limit_mib to the lowest memory limit of this process's cgroup and its ancestors, or to nothing.
read_limit() {
    limit_mib=
    each_cgroup memory read_memory_limit
}

# The optimizing compiler would take half of a small CPU limit for many minutes after each start.
select_compiler() {
    read -r quota period <"$1/cpu.max" ||
        { read -r quota <"$1/cpu.cfs_quota_us" && read -r period <"$1/cpu.cfs_period_us"; } || return 0
    # "max" and -1 mean that there is no limit.
    case $quota$period in '' | *[!0-9]*) return ;; esac
    if [ $((quota * 1000)) -lt $((period * min_optimizing_millicores)) ]; then jvm=-XX:TieredStopAtLevel=1; fi
}

# Sets heap_mib to the size in $heap, which has the syntax of -Xmx.
parse_heap() {
    number=${heap%[kKmMgGtT]}
    case $number in
        '' | 0* | *[!0-9]* | ?????????????*)
            fail "WEIR_HEAP='$heap' is not a valid heap size; use a value such as 512m or 2g"
            ;;
    esac
    case $heap in
        *[kK]) heap_mib=$((number >> 10)) ;;
        *[mM]) heap_mib=$number ;;
        *[gG]) heap_mib=$((number << 10)) ;;
        *[tT]) heap_mib=$((number << 20)) ;;
        *) heap_mib=$((number >> 20)) ;;
    esac
}

check_limit() {
    [ "$limit_mib" -ge $min_limit_mib ] ||
        fail "the memory limit of $limit_mib MiB is too low for a node; raise the limit of the container or service" \
            "to at least $min_limit_mib MiB"
}

# default_heap MIN_MIB MEMORY_MIB   sets heap to an eighth of the memory, which leaves most of it to the page cache.
default_heap() {
    share_mib=$(($2 / 8 < max_default_heap_mib ? $2 / 8 : max_default_heap_mib))
    heap=$((share_mib > $1 ? share_mib : $1))m
}

# Sets machine_mib to the machine's memory, or to 0 if it is unknown.
read_machine_memory() {
    read -r _ kib _ </proc/meminfo || kib=0
    machine_mib=$((kib >> 10))
} 2>/dev/null

size_server_heap() {
    [ "$heap_mib" -ge 64 ] || fail "WEIR_HEAP='$heap' is too small for a node; use at least 64m"
    read_limit
    read_machine_memory
    # A limit above the machine's memory has no effect.
    if [ "$machine_mib" -gt 0 ] && [ "${limit_mib:-0}" -gt "$machine_mib" ]; then limit_mib=; fi
    if [ -z "$limit_mib" ]; then
        # Other processes may share the machine, so the default heap grows only when the node needs it.
        initial_heap=$heap
        [ -n "${WEIR_HEAP-}" ] || default_heap "$heap_mib" "$machine_mib"
        return 0
    fi
    check_limit
    if [ -z "${WEIR_HEAP-}" ]; then
        # Direct buffers may grow as large as the heap. The last third is for the JVM and the page cache.
        default_heap $((limit_mib / 3 < 2048 ? limit_mib / 3 : 2048)) "$limit_mib"
    elif [ $((heap_mib + off_heap_mib)) -gt "$limit_mib" ]; then
        fail "WEIR_HEAP='$heap' does not fit into the memory limit of $limit_mib MiB, because a node needs at least" \
            "$off_heap_mib MiB outside the heap; unset or lower WEIR_HEAP, or raise the limit"
    fi
}

# Huge pages save CPU time, but make memory resident earlier, which matters for a small heap or a tight limit.
select_page_size() {
    parse_heap
    [ "$heap_mib" -ge $min_large_heap_mib ] || return 0
    read_limit
    if [ -z "$limit_mib" ] || [ "$limit_mib" -ge $((2 * heap_mib)) ]; then jvm="-XX:+UseTransparentHugePages $jvm"; fi
}

# A young collection stops the node for as long as it copies live objects, which are many while thousands of partitions
# are created or opened. A large heap therefore gives that generation an eighth instead of a third.
size_young_generation() {
    if [ "$heap_mib" -ge $min_large_heap_mib ]; then jvm="-XX:NewRatio=7 $jvm"; fi
}

# A small container has no space for the default heap of the node that 'weir dev' starts beside its own JVM.
size_dev_heap() {
    read_limit
    [ -n "$limit_mib" ] || return 0
    # Only the command knows the number of nodes that must fit.
    jvm="$jvm -Dweir.memory.limit.mib=$limit_mib"
    if [ "$limit_mib" -le 1024 ]; then
        check_limit
        export WEIR_HEAP="${WEIR_HEAP:-$((limit_mib / 4))m}"
    fi
}

# withhold_agents VARIABLE VALUE   removes Java agents and JMX options from a variable. A command often runs in the
# environment of a node, and would fail to open the ports that the node's agents use. The removed options are kept in
# _WEIR_AGENT_OPTS, for a command that starts a node itself.
withhold_agents() {
    case $2 in *-javaagent:* | *-Dcom.sun.management.*) ;; *) return 0 ;; esac
    kept=
    option=
    set -f
    for word in $2; do
        option=${option:+$option }$word
        # An option continues until its closing quote.
        case $option in *\"*\"* | *\'*\'*) ;; *[\"\']*) continue ;; esac
        case ${option#[\"\']} in
            -javaagent:* | -Dcom.sun.management.*) export _WEIR_AGENT_OPTS="${_WEIR_AGENT_OPTS-} $option" ;;
            *) kept="$kept$option " ;;
        esac
        option=
    done
    set +f
    # The JVM prints a notice even for an empty variable.
    if [ -n "$kept$option" ]; then export "$1=$kept$option"; else unset "$1"; fi
}

# A profile means TLS. Without it, the bulk options would add a third to the CPU time of 'weir consume'.
case "${WEIR_PROFILE:+--profile} $*" in
    *--profile*) bulk_if_secure=$bulk ;;
    *) bulk_if_secure= ;;
esac

case ${1-} in
    server)
        kind=server
        heap=512m
        jvm=
        each_cgroup cpu select_compiler
        ;;
    bench | quickstart)
        # These commands call a few methods millions of times within seconds. Compiling them earlier reduces the CPU
        # time of a 1.5 GB run.
        heap=512m
        jvm="-XX:CompileThresholdScaling=0.4 $bulk_if_secure"
        ;;
    produce | consume)
        heap=256m
        jvm=$bulk_if_secure
        ;;
    backup)
        # This command and the next can also use TLS for a bucket or another cluster.
        heap=256m
        jvm=$bulk
        ;;
    export | diff | apply)
        # These commands hold all topics, ACLs and schemas, and repeat their steps for each of them.
        heap=512m
        jvm=$unpooled
        ;;
    migrate)
        heap=128m
        jvm="$bulk $unpooled"
        ;;
    *)
        # These commands transfer little data, and end before most compilations would pay off.
        heap=128m
        jvm="-XX:CompileThresholdScaling=4 $unpooled"
        ;;
esac
if [ $kind = cli ]; then
    withhold_agents JAVA_TOOL_OPTIONS "${JAVA_TOOL_OPTIONS-}"
    withhold_agents JDK_JAVA_OPTIONS "${JDK_JAVA_OPTIONS-}"
    withhold_agents WEIR_JVM_OPTS "${WEIR_JVM_OPTS-}"
    withhold_agents _JAVA_OPTIONS "${_JAVA_OPTIONS-}"
fi
heap=${WEIR_HEAP:-$heap}
initial_heap=
parse_heap
# If WEIR_JVM_OPTS sets a heap size, set none here: the JVM does not start with an -Xmx below our -Xms, and our -Xmx
# would override a RAM percentage.
case ${WEIR_JVM_OPTS-} in
    *-Xm[sx]* | *HeapSize=* | *RAMPercentage=*) ;;
    *)
        case ${1-} in
            server) size_server_heap ;;
            dev) size_dev_heap ;;
        esac
        [ $kind = cli ] || jvm="-Xms${initial_heap:-$heap} $jvm"
        jvm="-Xmx$heap $jvm"
        ;;
esac
[ $kind = cli ] || select_page_size
[ $kind = cli ] || size_young_generation
# The JVM would reuse a closed standard descriptor for the first file that it opens. Open stdin and stdout in the
# opposite direction instead, so that using them still fails with "Bad file descriptor".
{ true 9<&0; } 2>/dev/null || exec 0>/dev/null
{ true 9<&1; } 2>/dev/null || exec 1</dev/null
{ true 9<&2; } 2>/dev/null || exec 2>/dev/null
# The JVM decodes arguments and file names according to the locale, which is ASCII under cron, ssh and most containers.
# Force UTF-8, which also makes numbers and messages the same everywhere. Systems from before 2019 may lack C.UTF-8 and
# use en_US.UTF-8 instead.
if [ -e /usr/lib/locale/C.utf8 ] || [ -e /usr/lib/locale/C.UTF-8 ]; then
    export LC_ALL=C.UTF-8
else
    case ${LC_ALL:-${LC_CTYPE:-${LANG-}}} in
        *[Uu][Tt][Ff]8* | *[Uu][Tt][Ff]-8*) ;;
        *) export LC_ALL=en_US.UTF-8 ;;
    esac
fi
# Huge pages reduce page faults, which saves 30 ms in 'weir topic list'. The option is not in cli.jvm, because JVMs on
# other systems than Linux reject it.
[ $kind = server ] || jvm="-XX:+UseTransparentHugePages $jvm"
# The JVM expects the jars at the path that the AOT cache recorded. If they are missing, it checks again for every class
# (JDK-8376576), which costs 40 ms per command. /proc/self/fd/9 provides the same path in every process.
exec 9<"$home"
# Load native libraries from the unpacked files. Otherwise they are extracted to the temporary directory, which many
# hosts mount noexec.
native="-Djava.library.path=/proc/self/fd/9/native -Dorg.xerial.snappy.use.systemlib=true"
exec "$home/runtime/bin/java" "@$home/every.jvm" "@$home/$kind.jvm" \
    -XX:SharedArchiveFile="$home/$kind.aot" -Dweir.launcher="$0" \
    $native $jvm ${WEIR_JVM_OPTS-} -cp /proc/self/fd/9/app.jar dev.weir.cli.Weir "$@"
