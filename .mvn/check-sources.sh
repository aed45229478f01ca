#!/bin/sh
# check-sources.sh FORMATTER_JAR [fix]   checks the format, length and license header of all Java files.
# With `fix`, it formats them in place.
set -eu
cd "$(dirname "$0")/.."
formatter=$1
mode=${2:-check}
sources=$(mktemp)
trap 'rm -f "$sources"' EXIT
find . -name target -prune -o -name '*.java' -print | sort >"$sources"
exports=
for package in api code file parser tree util; do
    exports="$exports --add-exports=jdk.compiler/com.sun.tools.javac.$package=ALL-UNNAMED"
done
gjf() { "$JAVA_HOME/bin/java" -XX:+UseSerialGC -XX:TieredStopAtLevel=1 $exports -jar "$formatter" --aosp "$@" "@$sources"; }
failed=0
if [ "$mode" = fix ]; then
    gjf --replace
elif ! gjf --dry-run --set-exit-if-changed; then
    echo "error: the files above are not formatted" >&2
    echo "hint:  ./mvnw -q -N -Pformat validate" >&2
    failed=1
fi
awk -v header='// SPDX-License-Identifier: Apache-2.0' '{
    first = ""
    for (lines = 0; (getline line <$0) > 0; lines++) if (lines == 0) first = line
    close($0)
    if (lines > 1000) {
        print "error: " $0 " has " lines " lines; the limit is 1000. Split it by responsibility"
        failed = 1
    }
    if (first != header) {
        print "error: " $0 ": the first line must be \"" header "\""
        failed = 1
    }
} END { exit failed }' "$sources" >&2 || failed=1
exit $failed
