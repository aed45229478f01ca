#!/bin/sh
# controller.sh [BROKERS TOPICS PARTITIONS_PER_TOPIC]   measures the controller, the metadata image and the balance
# planner with simulated brokers; by default 100 brokers and 500,000 partitions. Prints one line per operation and takes
# about a minute. Run './mvnw package' first.
set -eu
cd "$(dirname "$0")/.."
. .mvn/find-jdk.sh
exec "$JAVA_HOME/bin/java" -Xms1500m -Xmx1500m -XX:+AlwaysPreTouch -XX:+UseParallelGC \
    --sun-misc-unsafe-memory-access=allow -cp 'broker-node/target/weir.jar:broker-node/target/lib/*' \
    benchmarks/src/main/java/dev/weir/benchmarks/ControllerScaleBenchmark.java "$@"
