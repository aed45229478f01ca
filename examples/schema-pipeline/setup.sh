#!/bin/sh
# Downloads Kafka Connect, Debezium and Flink from Maven Central into connect/target and flink/target.
set -eu
cd "$(dirname "$0")"
for project in connect flink; do
    # The copy of the POM marks a complete download of its versions.
    if cmp -s $project/pom.xml $project/target/downloaded.xml; then continue; fi
    echo "Downloading the libraries of $project/pom.xml"
    rm -rf $project/target
    mvn -B -q -f $project/pom.xml package
    cp $project/pom.xml $project/target/downloaded.xml
done
