#!/bin/sh
# Finds a JDK 25 and runs the installed Maven on it. Takes the same arguments as `mvn`.
set -eu
here=$(cd "$(dirname "$0")" && pwd)
. "$here/.mvn/find-jdk.sh"
if ! command -v mvn >/dev/null 2>&1; then
    echo "error: Maven is not installed" >&2
    echo "hint:  install Maven 3.10 or newer from https://maven.apache.org/download.cgi" >&2
    exit 1
fi
# These options silence JDK 25's warnings about Maven's libraries, disable the optimizing JIT, which does not pay off in
# a short build, give the compiler the collector with the highest throughput, and stop Maven from writing escape codes
# when it exits.
MAVEN_OPTS="--sun-misc-unsafe-memory-access=allow --enable-native-access=ALL-UNNAMED -XX:TieredStopAtLevel=1 \
-XX:+UseParallelGC -Xms1g -Djansi.noreset=true ${MAVEN_OPTS-}"
export MAVEN_OPTS
# The commit that the build reports. Check for .git, because a source archive may be unpacked in another repository.
commit=
if [ -e "$here/.git" ]; then
    commit=$(git -C "$here" describe --always --dirty --exclude='*' --abbrev=12 2>/dev/null) || commit=
fi
exec mvn -f "$here/pom.xml" "-Dweir.commit=${commit:-unknown}" "$@"
