#!/bin/sh
# Installs the dependencies of the Python and Node.js examples into their directories, and generates the Python stubs.
# If PyPI is unreachable, it falls back to Debian's packages, which requires root.
set -eu
cd "$(dirname "$0")"
python=python/.venv/bin/python3
protos=../api-proto/src/main/proto
imports=../api-proto/target/proto-imports
# Every build of Weir extracts the google/rpc files into this directory.
[ -d $imports ] || ../mvnw -B -q -pl api-proto initialize
sources="$(ls $protos/weir/v1/*.proto $imports/google/rpc/*.proto)"

fail() {
    echo "error: $1" >&2
    echo "hint:  $2" >&2
    exit 1
}

# need PACKAGE COMMAND..   adds PACKAGE to $missing if COMMAND fails.
need() {
    package=$1
    shift
    "$@" >/dev/null 2>&1 || missing="$missing $package"
}

install_missing() {
    [ -n "$missing" ] || return 0
    if [ "$(id -u)" != 0 ] || ! command -v apt-get >/dev/null; then
        fail "the examples need$missing" "sudo apt-get install$missing"
    fi
    apt-get -q update
    DEBIAN_FRONTEND=noninteractive apt-get -q -y --no-install-recommends install $missing
}

python_from_pypi() {
    echo "Python: installing grpcio-tools from PyPI into examples/python/.venv"
    rm -rf python/.venv
    python3 -m venv python/.venv && $python -m pip install -q --retries 1 --timeout 20 grpcio-tools
}

python_from_debian() {
    echo "Python: using Debian's grpcio, because the installation from PyPI failed"
    missing=
    need python3-grpcio /usr/bin/python3 -c 'import grpc'
    need protobuf-compiler command -v protoc
    need protobuf-compiler-grpc command -v grpc_python_plugin
    need libprotobuf-dev test -e /usr/include/google/protobuf/any.proto
    install_missing
    /usr/bin/python3 -m venv --clear --without-pip --system-site-packages python/.venv
}

if ! $python -c 'import grpc' 2>/dev/null; then
    command -v python3 >/dev/null || fail "python3 was not found" "install Python 3.9 or newer"
    python_from_pypi 2>/dev/null || python_from_debian
fi
outputs="--python_out=python --pyi_out=python --grpc_python_out=python"
if $python -c 'import grpc_tools' 2>/dev/null; then
    $python -m grpc_tools.protoc -I $protos -I $imports $outputs $sources
else
    protoc -I $protos -I $imports $outputs --plugin=protoc-gen-grpc_python="$(command -v grpc_python_plugin)" $sources
fi
# mypy checks the examples against the generated type hints, but those do not pass its strict mode themselves.
for hints in python/weir/v1/*.pyi python/google/rpc/*.pyi; do echo '# mypy: ignore-errors' >>"$hints"; done

if ! command -v npm >/dev/null; then
    echo "The Python examples are ready. The Node.js examples need Node.js 26 or newer: install it and run this again." >&2
    exit 0
fi
rm -rf node/protos
mkdir node/protos
cp -R $protos/weir $imports/google node/protos
cd node
npm ls >/dev/null 2>&1 || npm ci --no-audit --no-fund
