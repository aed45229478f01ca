#!/bin/sh
# pack.sh JAVA_HOME MODULE   makes MODULE/target/weir, one file that needs no Java, from target/weir.jar and target/lib.
#
# The same inputs give the same bytes: fixed times, owners and order, and caches made from class
# lists that are kept in the sources (train.sh renews them), not from a run during the build.
set -eu
LC_ALL=C
export LC_ALL
umask 022
java_home=$1
module=$2
target=$module/target
options=$module/src/main/resources/dev/weir/cli
then='2026-01-01T00:00:00Z'
modules=java.base,java.logging,java.management,java.naming,java.xml,java.security.jgss
modules=$modules,jdk.httpserver,jdk.jcmd,jdk.jfr,jdk.management,jdk.net,jdk.unsupported

cd "$target"
sbom=weir.sbom.json
if [ ! -e $sbom ]; then
    echo "warning: no SBOM in target/weir: the plugin that writes it wants Maven online" >&2
    sbom=
fi
inputs=$( (
    cat "$java_home/release" "$module"/src/main/sh/*.sh "$module"/src/build/java/* "$module"/src/main/aot/*
    cat "$options"/*.jvm "$module/../LICENSE"
    cat weir.jar $sbom lib/*.jar
) | sha256sum | cut -c 1-16)
if [ -x weir ] && [ "$(cat packed 2>/dev/null)" = "$inputs" ]; then exit 0; fi
rm -f packed

# The runtime changes only with the JDK.
runtime=runtime-$( (cat "$java_home/release"; echo "$modules") | sha256sum | cut -c 1-16)
if [ ! -d "$runtime" ]; then
    rm -rf runtime-*
    "$java_home/bin/jlink" --add-modules "$modules" --no-header-files --no-man-pages \
        --compress zip-0 --output "$runtime.new"
    mv "$runtime.new" "$runtime"
fi

payload() { "$java_home/bin/java" -XX:+UseSerialGC -XX:TieredStopAtLevel=1 "$module/src/build/java/Payload.java" "$@"; }
image=$PWD/image
rm -rf "$image"
mkdir -p "$image/lib"
cp -a "$runtime" "$image/runtime"
cp "$module/../LICENSE" "$image/LICENSE"
if [ -n "$sbom" ]; then cp $sbom "$image/sbom.json"; fi
cp "$options"/*.jvm "$image"
cp "$module/src/main/sh/launch.sh" "$image/weir"
chmod 755 "$image/weir"
cp weir.jar "$image/lib/weir.jar"
payload merge lib "$image/lib/libraries.jar" "$image/native"

# One jar that names the others, for a class path that is the same wherever they lie.
{
    echo 'Main-Class: dev.weir.cli.Weir'
    echo 'Class-Path: lib/weir.jar lib/libraries.jar'
} >manifest
"$java_home/bin/jar" --create --file "$image/app.jar" --manifest manifest --date="$then"
find "$image" -exec touch -h -d "$then" {} +

"$java_home/bin/java" -XX:+UseSerialGC -XX:TieredStopAtLevel=1 "$module/src/build/java/AotClassList.java" \
    "$image" "$module/src/main/aot" cli server

# dump KIND   makes KIND.aot, for a JVM with the options of KIND. So that another build makes the same:
# - by the name that launch.sh gives the image: the build's directory is not in the cache;
# - interpreted: compilers make classes of arrays when they come to them;
# - without a collection before the last one: what weak references lose, and so the order in tables that
#   are filled again, would depend on its moment. Of the heap 170 MB are touched.
dump() {
    image/runtime/bin/java @image/every.jvm "@image/$1.jvm" -Xint -Xms1500m -Xmx1500m -Xmn1100m \
        -Xlog:all=warning:stderr -Xshare:dump -XX:+AOTClassLinking \
        -XX:SharedClassListFile="$1.classlist" -XX:SharedArchiveFile="image/$1.aot" \
        -cp /proc/self/fd/9/app.jar >"$1.aot.log" 2>&1 9<image
}
dump cli &
dump server || { tail -n 20 server.aot.log >&2; exit 1; }
wait $! || { tail -n 20 cli.aot.log >&2; exit 1; }
payload settle "$image/cli.aot" "$image/server.aot"
chmod 644 "$image"/*.aot
find "$image" -exec touch -h -d "$then" {} +

tar --sort=name --format=gnu --owner=0 --group=0 --numeric-owner --mode=u=rwX,go=rX \
    -C "$image" -cf payload.tar .
content=$(sha256sum payload.tar | cut -c 1-16)
# Two halves at once; gzip reads one behind the other as one.
half=$(($(wc -c <payload.tar) / 2))
head -c "$half" payload.tar | gzip -6 -n >payload.1 &
tail -c "+$((half + 1))" payload.tar | gzip -6 -n >payload.2
wait $!

# first_byte has always ten digits, so that the script's length does not depend on it.
files=$(cd "$image" && find . -type f | cut -c 3- | sort)
sizes=$(cd "$image" && stat -c %s $files)
header() {
    sed "s/@CONTENT@/$content/; s/@FIRST_BYTE@/$1/; s|@FILES@|$(printf '%s ' $files)|
        s/@SIZES@/$(printf '%s\\n' $sizes | sed 's/\\n$//')/" "$module/src/main/sh/unpack.sh"
}
size=$(header 0000000000 | wc -c)
header "$(printf %010d $((size + 1)))" | cat - payload.1 payload.2 >weir.new
rm -f payload.tar payload.1 payload.2
chmod 755 weir.new
mv weir.new weir

# ./weir runs from here. Not the last but one either may go: a node may be running from it.
mkdir -p unpacked
rm -rf "unpacked/$content"
mv "$image" "unpacked/$content"
# The times inside are all the same; this one says which directory is the newest.
touch "unpacked/$content"
ls -td unpacked/* | tail -n +3 | while read -r old; do rm -rf "$old"; done
echo "$inputs" >packed
