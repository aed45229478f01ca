#!/bin/sh
# program.sh   measures the binary of this build: its size, its start-up times, and the resource use of an idle
# three-node cluster. Prints one line per measurement and takes three minutes. Run './mvnw package' first. WEIR_JVM_OPTS
# applies to every process that it starts.
set -eu
LC_ALL=C
export LC_ALL
cd "$(dirname "$0")/.."
. .mvn/find-jdk.sh
weir=$PWD/broker-node/target/weir
run=$(mktemp -d)
dev=
trap 'if [ -n "$dev" ]; then kill "$dev" 2>/dev/null && wait "$dev"; fi; rm -rf "$run"' EXIT
unset WEIR_HEAP
export WEIR_CACHE_DIR="$run/cache"

now_ms() { echo $(($(date +%s%N) / 1000000)); }

# ms COMMAND...   prints the command's duration in milliseconds
ms() {
    began=$(now_ms)
    "$@" >/dev/null
    echo $(($(now_ms) - began))
}

# median_ms COMMAND...   prints the median duration of nine runs
median_ms() { for _ in 1 2 3 4 5 6 7 8 9; do ms "$@"; done | sort -n | sed -n 5p; }

# cpu PID   prints the user and system CPU time so far, in hundredths of a second
cpu() { sed 's/.*) //' "/proc/$1/stat" | awk '{ print $12 + $13 }'; }

echo "file: $(wc -c <"$weir") bytes"
echo "first start, which unpacks it: $(ms "$weir" --version) ms"
echo "--version: $(median_ms "$weir" --version) ms, median of 9"

mkfifo "$run/ready"
began=$(now_ms)
"$weir" dev --nodes 3 --dir "$run/cluster" --base-port 29400 >"$run/ready" 2>"$run/dev.err" &
dev=$!
read -r ready <"$run/ready" || { cat "$run/dev.err" >&2; exit 1; }
echo "dev --nodes 3, ready: $(($(now_ms) - began)) ms"
nodes=$(echo "$ready" | grep -o '"pid":[0-9]*' | tr -dc '0-9\n')
sleep 60
# shellcheck disable=SC2086
before=$(for pid in $nodes; do cpu "$pid"; done | paste -sd+)
sleep 60
after=$(for pid in $nodes; do cpu "$pid"; done | paste -sd+)
echo "three idle nodes, 60 to 120 s after their start: $(awk "BEGIN { print (($after) - ($before)) / 60 }") % of a core"
# Measured after the nodes have warmed up, so that they do not compete with the command for CPU.
echo "topic list: $(median_ms "$weir" topic list --bootstrap 127.0.0.1:29400) ms, median of 9"
for pid in $nodes; do
    echo "idle node: $(awk '/^RssAnon/ { printf "RssAnon %d MB", $2 / 1024 } /^RssFile/ { printf ", RssFile %d MB", $2 / 1024 }' "/proc/$pid/status")"
done
kill "$dev"
wait "$dev" || :
dev=

# Measures the time from the exec of 'weir server' to the first acknowledgement for an already running client. Logback
# is left off the class path, because without a configuration it would log everything.
"$JAVA_HOME/bin/java" --enable-native-access=ALL-UNNAMED --sun-misc-unsafe-memory-access=allow \
    -Dslf4j.internal.verbosity=ERROR \
    -cp "broker-node/target/weir.jar:$(ls broker-node/target/lib/*.jar | grep -v logback | paste -sd:)" \
    benchmarks/src/main/java/dev/weir/benchmarks/StartupTimeBenchmark.java "$weir" 9
