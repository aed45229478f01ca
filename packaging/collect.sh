#!/bin/sh
# collect.sh VERSION   collects the release artifacts in packaging/target/dist: the binary, the Java client with the
# Weir libraries that it needs, the test library, the .proto files and the SBOM. The output is reproducible.
set -eu
LC_ALL=C
export LC_ALL
version=$1
cd "$(dirname "$0")"
dist=target/dist
# Also delete the layers of the previous image, because Jib never evicts them from its cache.
rm -rf "$dist" target/layers
mkdir -p "$dist"

# Use a hard link if possible, because the binary is 140 MB.
ln ../broker-node/target/weir "$dist/weir" 2>/dev/null || cp ../broker-node/target/weir "$dist/weir"
cp weir.service "$dist"
# An offline build has no SBOM.
sbom=../broker-node/target/weir.sbom.json
if [ -e $sbom ]; then cp $sbom "$dist/weir-$version.cdx.json"; fi
for module in api-proto record-format client test-server; do
    # Include the sources and Javadoc jars if they were built.
    for jar in "../$module/target/$module-$version".jar "../$module/target/$module-$version"-sources.jar \
        "../$module/target/$module-$version"-javadoc.jar; do
        if [ -e "$jar" ]; then cp "$jar" "$dist"; fi
    done
done
tar --sort=name --format=gnu --owner=0 --group=0 --numeric-owner --mode=u=rwX,go=rX --mtime='2026-01-01T00:00:00Z' \
    -cf - -C "$PWD/../api-proto/target/proto-imports" google -C "$PWD/../api-proto/src/main/proto" weir/v1 |
    gzip -9 -n >"$dist/weir-protos-$version.tar.gz"
