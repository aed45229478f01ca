#!/bin/sh
# wheel.sh VERSION   generates the Python stubs, and packs them as a wheel in packaging/target/dist.
set -eu
version=$(echo "$1" | sed 's/-SNAPSHOT$/.dev0/')
cd "$(dirname "$0")/.."
protos=../api-proto/src/main/proto
imports=../api-proto/target/proto-imports
project=target/python

for tool in protoc grpc_python_plugin hatchling; do
    if ! command -v $tool >/dev/null; then
        echo "error: cannot build the Python wheel, because $tool is not installed" >&2
        echo "hint:  apt install protobuf-compiler-grpc libprotobuf-dev python3-hatchling" >&2
        exit 1
    fi
done

rm -rf $project
mkdir -p $project
protoc -I $protos -I $imports --python_out=$project --pyi_out=$project --grpc_python_out=$project \
    --plugin=protoc-gen-grpc_python="$(command -v grpc_python_plugin)" $protos/weir/v1/*.proto
touch $project/weir/__init__.py $project/weir/v1/__init__.py $project/weir/py.typed
cp ../LICENSE $project

# Generated code needs libraries that are at least as new as its generators, so the lower bounds follow from the code.
# protoc 25 and later record the version. Earlier releases N and 3.N belong to version 4.N of the library.
protobuf=$(sed -n 's/^# Protobuf Python Version: //p' $project/weir/v1/group_pb2.py)
protobuf=${protobuf:-$(protoc --version | sed -E 's/^libprotoc (3\.)?/4./')}
# The gRPC plugin does not report its version. Since 1.63, its code uses an API that is complete in 1.64.
grpcio=1.51
if grep -q _registered_method $project/weir/v1/group_pb2_grpc.py; then grpcio=1.64; fi
sed "s/@VERSION@/$version/; s/@GRPCIO@/$grpcio/; s/@PROTOBUF@/$protobuf/" python/pyproject.toml >$project/pyproject.toml

cd $project
hatchling build --target wheel --directory ../dist
# Some versions of hatchling create the file with mode 600.
chmod 644 ../dist/*.whl
