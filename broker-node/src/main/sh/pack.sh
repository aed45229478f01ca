#!/bin/sh
# pack.sh JAVA_HOME MODULE   builds the self-contained binary MODULE/target/weir from target/weir.jar and target/lib.
#
# The output is reproducible: timestamps, owners and file order are fixed, and the AOT caches are built from checked-in
# class lists (train.sh regenerates them) instead of a training run during the build.
set -eu
LC_ALL=C
export LC_ALL
umask 022
java_home=$1
module=$2
target=$module/target
options=$module/src/main/resources/dev/weir/cli
timestamp='2026-01-01T00:00:00Z'
modules=java.base,java.logging,java.management,java.naming,java.xml,java.security.jgss,java.security.sasl
modules=$modules,jdk.httpserver,jdk.jcmd,jdk.jfr,jdk.management,jdk.net,jdk.unsupported
# For Kerberos in 'weir migrate'.
modules=$modules,jdk.security.auth,jdk.security.jgss
# For Java agents, many of which refer to java.sql, and for a JMX port.
modules=$modules,java.instrument,java.sql,jdk.management.agent

cd "$target"
sbom=weir.sbom.json
if [ ! -e $sbom ]; then
    echo "warning: no SBOM in target/weir: the plugin that generates it does not run when Maven is offline" >&2
    sbom=
fi
inputs=$( (
    cat "$java_home/release" "$module"/src/main/sh/*.sh "$module"/src/build/java/* "$module"/src/main/aot/*
    cat "$options"/*.jvm "$module/../LICENSE"
    cat weir.jar $sbom lib/*.jar
) | sha256sum | cut -c 1-16)
if [ -x weir ] && [ "$(cat packed 2>/dev/null)" = "$inputs" ]; then exit 0; fi
rm -f packed

payload() { "$java_home/bin/java" -XX:+UseSerialGC "$module/src/build/java/Payload.java" "$@"; }
image=$PWD/image
rm -rf "$image"
mkdir -p "$image/lib"
payload merge lib "$module/src/main/resources/META-INF/licenses/index.txt" "$image" &

# jlink's output depends on the iteration order of sets (JDK-8392531), and thus on a random seed and on identity hash
# codes. A JVM that records an AOT configuration has a fixed seed, and hashCode=2 makes the hash codes constant.
fixed_order='-J-XX:AOTMode=record -J-XX:AOTConfiguration=jlink.aotconf'
fixed_order="$fixed_order -J-XX:+UnlockExperimentalVMOptions -J-XX:hashCode=2"
jlink_options="$fixed_order --add-modules $modules --no-header-files --no-man-pages --compress zip-0"
# The runtime changes only with the JDK and these options.
runtime=runtime-$( (cat "$java_home/release"; echo "$jlink_options") | sha256sum | cut -c 1-16)
if [ ! -d "$runtime" ]; then
    rm -rf runtime-*
    "$java_home/bin/jlink" -J-XX:TieredStopAtLevel=1 $jlink_options --output "$runtime.new" >jlink.log 2>&1 ||
        { tail -n 20 jlink.log >&2; exit 1; }
    rm -f jlink.aotconf
    mv "$runtime.new" "$runtime"
fi

cp -a "$runtime" "$image/runtime"
cp "$module/../LICENSE" "$image/LICENSE"
if [ -n "$sbom" ]; then cp $sbom "$image/sbom.json"; fi
cp "$options"/*.jvm "$image"
# A JMX option adds this module, and the JVM ignores an AOT cache that was built with other modules. java.instrument is
# deliberately not added: a Java agent could not transform the classes that the cache loads before the agent starts.
echo --add-modules=jdk.management.agent >>"$image/server.jvm"
cp "$module/src/main/sh/launch.sh" "$image/weir"
chmod 755 "$image/weir"
cp weir.jar "$image/lib/weir.jar"
wait $!

# A manifest-only jar keeps the class path independent of the installation directory.
{
    echo 'Main-Class: dev.weir.cli.Weir'
    echo 'Class-Path: lib/weir.jar lib/libraries.jar'
} >manifest
"$java_home/bin/jar" --create --file "$image/app.jar" --manifest manifest --date="$timestamp"
find "$image" -exec touch -h -d "$timestamp" {} +

# dump KIND   creates KIND.aot for a JVM with the options in KIND.jvm. To keep the cache reproducible, the JVM:
# - uses the same class path as launch.sh, so that the build directory is not recorded;
# - runs interpreted, because the JIT compilers create array classes at unpredictable times;
# - has a heap that avoids all but the final garbage collection, whose timing would determine which weak references are
#   cleared, and thus the order of rebuilt tables. Only about 320 MB of the heap are touched;
# - has a string table that never grows, because a background thread would reorder its entries.
dump() {
    "$java_home/bin/java" -XX:+UseSerialGC -XX:TieredStopAtLevel=1 "$module/src/build/java/AotClassList.java" \
        "$image" "$module/src/main/aot" "$1"
    image/runtime/bin/java @image/every.jvm "@image/$1.jvm" -Xint -Xms1500m -Xmx1500m -Xmn1100m \
        -XX:StringTableSize=262144 -Xlog:all=warning:stderr -Xshare:dump -XX:+AOTClassLinking \
        -XX:SharedClassListFile="$1.classlist" -XX:SharedArchiveFile="image/$1.aot" \
        -cp /proc/self/fd/9/app.jar >"$1.aot.log" 2>&1 9<image || { tail -n 20 "$1.aot.log" >&2; exit 1; }
    payload settle "$image/$1.aot"
}
# Commands and nodes have separate caches, because a combined one would slow down the start of both.
dump cli &
dump server
wait $!
chmod 644 "$image"/*.aot
find "$image" -exec touch -h -d "$timestamp" {} +

tar --sort=name --format=gnu --owner=0 --group=0 --numeric-owner --mode=u=rwX,go=rX \
    -C "$image" -cf payload.tar .
content=$(sha256sum payload.tar | cut -c 1-16)
# Compress the two halves in parallel. gzip reads concatenated streams as one.
half=$(($(wc -c <payload.tar) / 2))
head -c "$half" payload.tar | gzip -6 -n >payload.1 &
tail -c "+$((half + 1))" payload.tar | gzip -6 -n >payload.2
wait $!

# first_byte always has ten digits, so that the length of the script does not depend on its value.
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

# ./weir runs from this directory. Keep the previous build too, because a node may still be running from it.
mkdir -p unpacked
rm -rf "unpacked/$content"
mv "$image" "unpacked/$content"
# All files have the same timestamp, so the directory's timestamp identifies the newest build.
touch "unpacked/$content"
ls -td unpacked/* | tail -n +3 | while read -r old; do rm -rf "$old"; done
echo "$inputs" >packed
