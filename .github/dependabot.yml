# Proposes dependency updates once a week. Minor and patch updates share one pull request for each entry.
version: 2
updates:
  - package-ecosystem: maven
    directory: /
    schedule:
      interval: weekly
    commit-message:
      prefix: build
    groups:
      maven:
        update-types: [minor, patch]
    # A comment in a pom.xml gives the reason for each of these. Remove the entry together with that comment.
    ignore:
      - dependency-name: "org.apache.ratis:*"
        versions: ["3.3.1"]
      - dependency-name: "com.networknt:json-schema-validator"
        versions: ["[3,)"]
      # Update Kafka by hand, because the tests also name old clients that must keep their versions.
      - dependency-name: "org.apache.kafka:*"
      # These follow the versions that gRPC and Micrometer use.
      - dependency-name: "com.google.code.gson:gson"
      - dependency-name: "io.prometheus:*"
      - dependency-name: "org.hdrhistogram:HdrHistogram"

  - package-ecosystem: maven
    directories:
      - /examples/client-test
      - /examples/spring-boot
    schedule:
      interval: weekly
    commit-message:
      prefix: examples
    groups:
      java-examples:
        update-types: [minor, patch]
    ignore:
      - dependency-name: "dev.weir:*"

  - package-ecosystem: npm
    directory: /examples/node
    schedule:
      interval: weekly
    commit-message:
      prefix: examples
    groups:
      node-examples:
        update-types: [minor, patch]

  - package-ecosystem: github-actions
    directory: /
    schedule:
      interval: weekly
    commit-message:
      prefix: ci
    groups:
      actions:
        patterns: ["*"]
