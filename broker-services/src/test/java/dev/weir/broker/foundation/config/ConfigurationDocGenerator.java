// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.config;

import dev.weir.common.config.ConfigKeys;
import dev.weir.common.config.GroupConfigKeys;

/// Generates `docs/reference/configuration.md` from the key definitions. [BrokerConfigTest] checks
/// that the page is up to date.
final class ConfigurationDocGenerator {

    private ConfigurationDocGenerator() {}

    /// Returns the complete page as Markdown.
    static String text() {
        var page = new StringBuilder();
        page.append(
                """
                # Configuration

                This page lists the keys of a node's configuration file, the environment variables, and the dynamic keys that can be
                changed while the cluster is running. It is generated from the code (`BrokerConfigKey` and `ConfigKeys`), and a test
                checks that it is up to date.

                ## File format

                Each node reads one configuration file, which is given with `weir server --config FILE`. The file is UTF-8 text with one
                `key=value` pair per line. A line that starts with `#` is a comment. Relative paths are resolved against the directory
                of the file. Quotes around a value, `~`, variables such as `$HOME`, and comments after a value are rejected.

                The node does not start if a key is unknown or set twice, a required key is missing, or a value is invalid. It prints
                a one-line error that gives the file, the line, the key and how to correct the problem.

                ## Sources and precedence

                Every key can also be set by an environment variable or on the command line, so the file is optional. The first
                of these sources that sets a key applies:

                1. The option `--override KEY=VALUE` of `weir server`, `weir format` and the other commands that take `--config FILE`.
                2. The variable `WEIR_` followed by the key in upper case, with underscores for dots: `WEIR_NODE_ID` sets `node.id`.
                3. The file.

                Relative paths in variables and options are resolved against the working directory. An empty variable counts as
                unset.

                An unknown variable that starts with `WEIR_` is an error. The variables that Kubernetes sets for a service named
                `weir` or `weir-*`, such as `WEIR_SERVICE_HOST` and `WEIR_PORT`, are ignored. The nodes of `weir dev` take only
                `WEIR_ADVERTISED_ADDRESS` from the environment, and the command warns about the variables of other keys.

                ## Ignored settings

                A starting node logs a warning, `NAME is ignored, because ...`, in these cases:

                - A key differs from its default, but its feature is off: TLS, tokens, the console, the Kafka protocol or scrubbing.
                - `WEIR_LOG_LEVEL` is set, or `WEIR_JVM_OPTS` overrides `WEIR_HEAP`.
                - A node was added to `cluster.initial.nodes` after the cluster was formed, and is not a voter.

                Keys that only voters use cause no warning on an observer, because it can become a voter without a restart.

                ## Durations and sizes

                In configuration files, commands, the console and the gRPC API, a duration or a size can be a whole number followed by a
                unit, for example `retention.ms=7d` or `retention.bytes=10GiB`.

                - The units for durations are `ms`, `s`, `m` (minutes), `h` and `d`.
                - The units for sizes are `B`, `KiB`, `MiB`, `GiB` and `TiB`.
                - The units for rates are `B`, `KiB`, `MiB` and `GiB`, and the decimal `kB` (or `KB`), `MB` and `GB`.

                Ambiguous units such as `M` and `GB` are rejected. A value with a unit is converted and stored as a plain number, so
                `retention.ms=7d` becomes `604800000`. Requests over the Kafka protocol cannot use units.

                ## Node configuration

                A node reads the following keys from its configuration file when it starts. A change takes effect after a restart,
                unless the description says otherwise.

                | key | type | default | values | description |
                |---|---|---|---|---|
                """);
        for (var key : BrokerConfigKey.all()) {
            page.append(
                    "| `%s` | %s | %s | %s | %s |\n"
                            .formatted(
                                    key.name(),
                                    withUnit(key.type().name(), key.unit()),
                                    defaultOf(key),
                                    key.type().range(),
                                    key.doc()));
        }
        page.append(
                """

                `message.max.bytes` is copied from the configuration files into the cluster metadata only once, when the cluster is
                created, so later edits to a file do not change the limit for topics. If a node's file and the cluster metadata have
                different values, the health check reports `TOPIC_DEFAULTS_DIFFER`.

                ## Environment variables

                These settings are read from the environment and cannot be set in the configuration file.

                | variable | default | description |
                |---|---|---|
                | `WEIR_HEAP` | For `weir server`, [a part of the memory of its machine or container](../guides/memory.md#heap-size-and-container-limits); `256m` per node for `weir dev` with several nodes; `128m` to `512m` for other commands | The size of the JVM heap, in the syntax of `-Xmx`. Memory percentages, such as `in.flight.memory.percent`, are relative to this size. |
                | `WEIR_JVM_OPTS` | - | Additional JVM options, which are appended to the default options. They also apply to the nodes that `weir dev` starts. If they set a heap size, for example with `-Xmx1g` or `-XX:MaxRAMPercentage=50`, `WEIR_HEAP` is ignored. [Java agents and JMX options](../guides/operations.md#java-agents-and-jmx) apply only to a node. |
                | `WEIR_LOG_LEVEL` | no logging | The level at which commands other than `weir server` log to standard error. It takes the same values as `logging.level`. |
                | `WEIR_DEBUG` | - | If set to any value, a command that fails prints the stack trace after the error message. |
                | `WEIR_BOOTSTRAP` | `127.0.0.1:9400` | The default value of the `--bootstrap` option. |
                | `WEIR_PROFILE` | None | The default value of the `--profile` option: a [directory](../guides/clients.md#profiles) with the certificates and credentials for a secure cluster. |
                | `WEIR_CA_BUNDLE` | - | A PEM file of [additional certificate authorities](../guides/external-systems.md#private-certificate-authorities) for buckets, token issuers and other schema registries. |
                | `HTTPS_PROXY`, `HTTP_PROXY`, `NO_PROXY` | - | The [proxies](../guides/external-systems.md#forward-proxies) for those systems. |
                | `WEIR_CACHE_DIR` | the shared directory (`WEIR_SHARED_DIR`) if it is usable; otherwise `$XDG_CACHE_HOME/weir`, or `~/.cache/weir` | The directory into which the single-file `weir` binary unpacks itself. Each version is unpacked once and takes 340 MB. If unpacking fails, the binary prints a warning and uses a directory under `TMPDIR`, or under `/tmp` if `TMPDIR` is not set. The `./weir` script in the source tree uses `broker-node/target/unpacked`. |
                | `WEIR_SHARED_DIR` | `/usr/local/lib/weir` | An existing directory in which one unpacked copy of the binary is shared by all users. The owner of the directory unpacks the copy by running the binary. An empty value disables the shared directory. |
                | `JDK25_HOME` | - | The JDK 25 installation that the build uses if `JAVA_HOME` does not point to a JDK 25. |

                ## Dynamic configuration

                The keys in this section can be changed while the cluster is running. Their values are stored in the cluster metadata,
                so all replicas of a topic use the same values. The `scope` column lists the levels at which a key can be set. If a key
                is set at several levels, the first value in this list applies:

                1. The topic's value, which is set with `weir topic create|alter TOPIC --config KEY=VALUE`.
                2. The broker's value, which is set with `weir broker alter NODE --config KEY=VALUE`. If brokers have different values
                   for a topic setting, the value that retains the most records applies on all brokers.
                3. The cluster's value, which is set with `weir cluster config --config KEY=VALUE`.
                4. The value that was read from the configuration files of the initial nodes when the cluster was created (shown with
                   the source `file`). Later edits to the files do not change it; see
                   [topic defaults](../guides/operations.md#topic-defaults).
                5. The default in the table.

                """);
        page.append(DynamicConfigKeys.table(ConfigKeys.all()));
        page.append(
                """

                ## Group configuration

                These keys are set with `weir group config GROUP --config KEY=VALUE`. See
                [consumer groups](../guides/groups.md#group-configuration) and [work queues](../guides/queues.md#settings).

                """);
        page.append(DynamicConfigKeys.table(GroupConfigKeys.all()));
        page.append(
                """

                ## Kafka keys without effect

                Frameworks and tools send these keys, which tune parts of Kafka that Weir does not have. Weir stores and returns them.
                Its commands warn when you set one, and its commands and the console show it with the note `no effect`.

                """);
        page.append(DynamicConfigKeys.table(ConfigKeys.ignored()));
        return page.toString();
    }

    private static String defaultOf(BrokerConfigKey<?> key) {
        var defaultText = key.defaultText();
        if (key.requirement() == BrokerConfigKey.Requirement.REQUIRED) {
            return "**required**";
        }
        return defaultText == null || defaultText.isEmpty() ? "-" : "`" + defaultText + "`";
    }

    private static String withUnit(String type, String unit) {
        return unit.isEmpty() ? type : type + ", " + unit;
    }
}
