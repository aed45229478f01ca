#!/bin/sh
# partitions.sh [PARTITIONS]   measures the cost of many partitions (default 10,000) with one record each, on a node
# that is limited to 4,096 open files: time, memory and downtime during a restart. Prints one line per measurement and
# takes a minute. Run './mvnw package' first. WEIR_JVM_OPTS applies to the node.
set -eu
cd "$(dirname "$0")/.."
. .mvn/find-jdk.sh
ulimit -n 4096
# Logback is left off the class path, because without a configuration it would log everything.
exec "$JAVA_HOME/bin/java" --enable-native-access=ALL-UNNAMED --sun-misc-unsafe-memory-access=allow \
    -Dslf4j.internal.verbosity=ERROR \
    -cp "broker-node/target/weir.jar:$(ls broker-node/target/lib/*.jar | grep -v logback | paste -sd:)" \
    benchmarks/src/main/java/dev/weir/benchmarks/ManyPartitionsBenchmark.java "$PWD/broker-node/target/weir" "${1:-10000}"
