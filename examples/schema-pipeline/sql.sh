#!/bin/sh
# sql.sh FILE...   runs files of Flink SQL, which can use the tables of flink/tables.sql.
set -eu
here=$(dirname "$0")
export BOOTSTRAP="${BOOTSTRAP:-127.0.0.1:9400}"
# The registry has the same address as the broker.
export REGISTRY="${REGISTRY:-http://${BOOTSTRAP%%,*}}"

exec "${JAVA_HOME:+$JAVA_HOME/bin/}java" -Xmx1g -XX:+UseSerialGC -XX:TieredStopAtLevel=1 \
    --add-opens=java.base/java.lang=ALL-UNNAMED --add-opens=java.base/java.util=ALL-UNNAMED \
    -Dlog4j2.configurationFile="$here/log4j2.properties" -cp "$here/flink/target/lib/*" \
    "$here/flink/RunSql.java" "$here/flink/tables.sql" "$@"
