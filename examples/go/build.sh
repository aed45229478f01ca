#!/bin/sh
# Generates the Go stubs and builds the example as examples/go/orders. It uses Debian's Go libraries if they are
# installed, which needs no network. Otherwise it downloads the modules in go.mod.
set -eu
cd "$(dirname "$0")"
protos=../../api-proto/src/main/proto
imports=../../api-proto/target/proto-imports
debian=/usr/share/gocode

for tool in go protoc protoc-gen-go protoc-gen-go-grpc; do
    command -v $tool >/dev/null && continue
    echo "error: $tool was not found" >&2
    echo "hint:  install the tools that examples/README.md lists for Go" >&2
    exit 1
done
# Every build of Weir extracts the google/rpc files into this directory.
[ -d $imports ] || ../../mvnw -B -q -pl api-proto initialize
protoc -I $protos -I $imports --go_out=. --go-grpc_out=. $protos/weir/v1/*.proto

# The generated code needs version 1.4 or newer of golang/protobuf, which has registry.go.
if [ -d $debian/src/google.golang.org/grpc ] && [ -e $debian/src/github.com/golang/protobuf/proto/registry.go ]; then
    rm -rf target
    mkdir -p target/src/orders
    cp -R orders.go weir target/src/orders
    CGO_ENABLED=0 GO111MODULE=off GOPATH="$PWD/target:$debian" go build -o orders orders
else
    go build -mod=mod -o orders .
fi
