#!/usr/bin/env bash
# Starts a temporary PostgreSQL server, Debezium and the Flink job, and then runs psql. When psql ends, the script stops
# all three and deletes the database. README.md describes the environment variables.
set -euo pipefail
cd "$(dirname "$0")"

weir=${WEIR:-../../weir}
export BOOTSTRAP=${BOOTSTRAP:-127.0.0.1:9400}
export PGHOST=127.0.0.1 PGPORT=${PGPORT:-15432} PGUSER=postgres PGDATABASE=postgres
PGPASSWORD=$(od -An -N16 -tx1 /dev/urandom | tr -d ' ')
export PGPASSWORD

fail() {
    echo "error: $1" >&2
    echo "hint:  $2" >&2
    exit 1
}

# Debian installs the server's programs outside PATH.
for directory in /usr/lib/postgresql/*/bin; do PATH=$PATH:$directory; done
initdb=$(type -P initdb) || fail "PostgreSQL's initdb was not found" "install PostgreSQL, and add its programs to PATH"
PATH=$(dirname "$(realpath "$initdb")"):$PATH

./setup.sh

WORK_DIR=$(mktemp -d)
export WORK_DIR
database=$WORK_DIR/postgres
pids=()

# Runs a program of the PostgreSQL server, which refuses to run as root.
as_database_owner() (
    cd "$database"
    if [ "$(id -u)" = 0 ]; then set -- setpriv --reuid=nobody --regid="$(id -g nobody)" --clear-groups "$@"; fi
    "$@" >>"$WORK_DIR/postgres.log" 2>&1
)

stop() {
    local status=$?
    kill "${pids[@]}" 2>/dev/null || true
    wait
    if [ -e "$database/data/postmaster.pid" ]; then as_database_owner pg_ctl stop -D data -m immediate || true; fi
    if [ $status != 0 ]; then tail -n 30 "$WORK_DIR"/*.log >&2 || true; fi
    rm -rf "$WORK_DIR"
}
trap stop EXIT
trap 'exit 1' INT TERM

echo "Starting PostgreSQL on port $PGPORT. All logs are in $WORK_DIR"
mkdir -m 700 "$database"
echo "$PGPASSWORD" >"$database/password"
if [ "$(id -u)" = 0 ]; then chmod 711 "$WORK_DIR" && chown -R nobody "$database"; fi
as_database_owner initdb -D data -U postgres --auth=scram-sha-256 --pwfile=password --encoding=UTF8 --no-locale --no-sync
as_database_owner pg_ctl start -D data -o "-c wal_level=logical -c listen_addresses=$PGHOST -c unix_socket_directories="
psql -q -v ON_ERROR_STOP=1 -f shop.sql

create_topic() {
    "$weir" topic create "$@" --partitions 3 --bootstrap "$BOOTSTRAP" ||
        fail "the topic $1 could not be created" "start a cluster at $BOOTSTRAP, or delete the topics of an earlier run"
}
create_topic shop.public.orders
create_topic customer-totals --config cleanup.policy=compact \
    --config key.schema.validation=payload --config value.schema.validation=payload

echo "Starting Debezium and Flink"
"${JAVA_HOME:+$JAVA_HOME/bin/}java" -Xmx512m -XX:+UseSerialGC -XX:TieredStopAtLevel=1 \
    -Dlog4j2.configurationFile=log4j2.properties -cp 'connect/target/lib/*' \
    org.apache.kafka.connect.cli.ConnectStandalone connect/worker.properties connect/debezium.properties \
    >"$WORK_DIR/connect.log" 2>&1 &
pids+=($!)
./sql.sh flink/job.sql >"$WORK_DIR/flink.log" 2>&1 &
pids+=($!)

SECONDS=0
until [ "$("$weir" consume customer-totals --from-beginning --until-end --bootstrap "$BOOTSTRAP" | wc -c)" -gt 0 ]; do
    for pid in "${pids[@]}"; do
        kill -0 "$pid" 2>/dev/null || fail "Debezium or Flink has stopped" "see the logs below"
    done
    [ $SECONDS -lt 240 ] || fail "Flink has written no totals after 240 s" "see the logs below"
    sleep 3
done

echo "The pipeline is running. Change the table \"orders\" with SQL, or press Ctrl-D to stop."
psql
