// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.config;

/// Writes `docs/configuration.md` from the lists of keys, so that the page cannot be wrong about
/// them.
final class ConfigurationDocGenerator {

    private ConfigurationDocGenerator() {}

    /// The whole page, Markdown.
    static String text() {
        var page = new StringBuilder();
        page.append(
                """
                # Configuration

                Generated from the code (`BrokerConfigKey`, and the metadata's `ConfigKey`); a test compares it. A node reads
                one file, named by `weir server --config FILE`: lines `key=value` in UTF-8, comments after `#` at the start of a
                line. The reader is strict: an unknown key, a missing one, a bad value or a key set twice ends the start with one
                line that names file, line, key and cure.

                ## Keys of the file

                They hold for the life of the process.

                | key | type | default | values | what it does |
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

                ## Former names

                A key under its former name is still read, with a warning. Setting it under both names is an error. The
                [changelog](../CHANGELOG.md#renamed-public-names) lists the names.

                `message.max.bytes` used to limit gRPC messages. If a file sets it and not `grpc.max.message.bytes`, the node logs a warning and:

                - reads it as `grpc.max.message.bytes` if the file also has `batch.max.bytes`, or if the value is above 32 MiB;
                - otherwise reads it as the batch limit, and raises the gRPC limit to the same value if it is above 4 MiB. Like every topic default in a
                  file, it does not change the limit of an existing cluster; health reports `TOPIC_DEFAULTS_DIFFER` if the two differ.

                ## The environment

                Read by the program, not by the file:

                | variable | default | what it does |
                |---|---|---|
                | `WEIR_HEAP` | `512m` for `server`, `256m` for each of several nodes of `dev`, 128m to 512m for other commands | The JVM's heap, as in `-Xmx`. Shares of memory, such as `in.flight.memory.percent`, are shares of it. |
                | `WEIR_JVM_OPTS` | - | More options for the JVM, behind the usual ones; for the nodes of `dev` too. Sizes of the heap in it, such as `-Xmx1g` or `-XX:MaxRAMPercentage=50`, take the place of `WEIR_HEAP`. |
                | `WEIR_LOG_LEVEL` | nothing is logged | How much a command other than `server` logs to standard error: the words of `logging.level`. |
                | `WEIR_DEBUG` | - | Set to anything: an error line is followed by its stack trace. |
                | `WEIR_BOOTSTRAP` | `127.0.0.1:9400` | What commands take for `--bootstrap` when it is not given. |
                | `WEIR_CACHE_DIR` | `/usr/local/lib/weir` if there is one, else `$XDG_CACHE_HOME/weir`, else `~/.cache/weir` | Where the one-file program unpacks itself, once a version: 240 MB. If it cannot, it says so and takes a directory below `TMPDIR`, else `/tmp`. `./weir` keeps it in `broker-node/target`. |
                | `WEIR_SHARED_DIR` | `/usr/local/lib/weir` | Another directory in place of that one, where its owner unpacks for all users; empty: none. |
                | `JDK25_HOME` | - | For a build: where a JDK 25 is, if `JAVA_HOME` is another one. |

                ## Keys that change while the cluster runs

                These values are stored in the cluster's metadata, so all replicas of a topic use the same ones. The first that is set applies:

                1. The topic's value: `weir topic create|alter TOPIC --config KEY=VALUE`.
                2. The nodes' values: `weir broker alter NODE --config KEY=VALUE`. If nodes differ, the value that keeps the most records applies on all.
                3. The cluster's value: `weir cluster config --config KEY=VALUE`.
                4. The value that the cluster took from the files of its founding nodes (source `file`). Editing a file later changes nothing; see
                   [topic defaults](operations.md#topic-defaults).
                5. The default in the table.

                In files, commands, the console and the gRPC API, a duration may end in `ms`, `s`, `m` (minutes), `h` or `d`, and a size in `B`, `KiB`, `MiB`,
                `GiB` or `TiB`: `retention.ms=7d`, `retention.bytes=10GiB`. The number must be whole. Ambiguous units such as `M` and `GB` are rejected. Values are
                stored as plain numbers, and Kafka's protocol accepts only those.

                """);
        page.append(DynamicConfigKeys.table());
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
