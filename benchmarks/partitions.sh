#!/bin/sh
# partitions.sh [PARTITIONS]   what 10,000 partitions with a record each cost one node that may open 4,096 files:
# time, memory, and how long it is away when it is started anew. Prints a line a figure; takes a minute.
# './mvnw package' first. WEIR_JVM_OPTS holds for the node.
set -eu
cd "$(dirname "$0")/.."
. .mvn/find-jdk.sh
ulimit -n 4096
# Without a library to log with: it would log everything.
exec "$JAVA_HOME/bin/java" --enable-native-access=ALL-UNNAMED --sun-misc-unsafe-memory-access=allow \
    -Dslf4j.internal.verbosity=ERROR \
    -cp "$(ls broker-node/target/weir.jar broker-node/target/lib/*.jar | grep -v logback | paste -sd:)" \
    benchmarks/src/main/java/dev/weir/benchmarks/ManyPartitionsBenchmark.java "$PWD/broker-node/target/weir" "${1:-10000}"
