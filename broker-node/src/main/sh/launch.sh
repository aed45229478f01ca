#!/bin/sh
# weir ARG...   starts Weir from this directory, on the bundled Java runtime.
# The fixed JVM options are in the .jvm files. This script adds the options that depend on the command.
home=${0%/*}
kind=cli
case ${1-} in
    server)
        kind=server
        heap=512m
        jvm=
        ;;
    bench | quickstart)
        # These commands call a few methods millions of times within seconds. Compiling them earlier reduces the CPU
        # time of a 1.5 GB run.
        heap=512m
        jvm="-XX:CompileThresholdScaling=0.4"
        ;;
    produce | consume | backup)
        heap=256m
        jvm=
        ;;
    *)
        # These commands transfer little data. Creating buffer pools would add 15 ms to 'weir topic list'.
        heap=128m
        jvm="-Dio.netty.allocator.type=unpooled -Dio.grpc.netty.useCustomAllocator=false"
        ;;
esac
heap=${WEIR_HEAP:-$heap}
case $heap in
    *[!0-9kKmMgGtT]*)
        echo "error: WEIR_HEAP='$heap' is not a valid heap size; use a value such as 512m or 2g" >&2
        exit 2
        ;;
esac
# If WEIR_JVM_OPTS sets a heap size, set none here: the JVM does not start with an -Xmx below our -Xms, and our -Xmx
# would override a RAM percentage.
case ${WEIR_JVM_OPTS-} in
    *-Xm[sx]* | *HeapSize=* | *RAMPercentage=*) ;;
    *)
        [ $kind = cli ] || jvm="-Xms$heap $jvm"
        jvm="-Xmx$heap $jvm"
        ;;
esac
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
