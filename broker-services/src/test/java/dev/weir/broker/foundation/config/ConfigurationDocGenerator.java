// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.config;

import dev.weir.common.config.ConfigKey;
import dev.weir.common.config.ConfigKeys;
import dev.weir.common.config.GroupConfigKeys;
import dev.weir.testkit.ReferenceText;

import org.jspecify.annotations.Nullable;

import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.function.Function;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/// Generates `docs/reference/configuration.md` from the key definitions. [BrokerConfigTest] checks
/// that the page is up to date.
final class ConfigurationDocGenerator {

    private static final String TEMPLATE =
            """
            # Configuration

            <!-- Generated from BrokerConfigKey.java, ConfigKeys.java and GroupConfigKeys.java. Do not edit. -->

            This page lists every setting of a node, a topic, the cluster and a group. The console and Kafka's `DescribeConfigs`
            have longer descriptions.

            A duration can have the unit `ms`, `s`, `m`, `h` or `d`, as in `retention.ms=7d`. A size can have the unit `B`, `KiB`,
            `MiB`, `GiB` or `TiB`, and a rate also `kB`, `MB` or `GB`. Requests over the Kafka protocol cannot use units.

            ## Node configuration

            A node reads these keys when it starts, and does not start if a key is unknown or a value is invalid. The first of these
            sources that sets a key applies:

            1. The option `--override KEY=VALUE` of `weir server`.
            2. An environment variable with the prefix `WEIR_`. For example, `WEIR_NODE_ID` sets `node.id`.
            3. The file that `--config` names. It has one `key=value` pair per line, without quotes or variables. Relative paths are
               resolved against its directory.

            Addresses have the form `HOST:PORT`. `weir broker describe NODE --all` shows a node's values and their sources.

            | Key | Default (range) | Description |
            |---|---|---|
            %s
            ## Environment variables

            These settings have no key. An unknown variable that starts with `WEIR_` stops a node from starting.

            | Variable | Description |
            |---|---|
            | `WEIR_HEAP` | The [heap size](../guides/deploy.md#heap-size), such as `2g`. |
            | `WEIR_JVM_OPTS` | Additional [JVM options](../guides/operations.md#java-agents-and-jmx). A heap size here overrides `WEIR_HEAP`. |
            | `WEIR_BOOTSTRAP` | The default of `--bootstrap`. |
            | `WEIR_PROFILE` | The default of [`--profile`](../guides/security.md#profiles). |
            | `WEIR_LOG_LEVEL` | The log level of commands other than `weir server`. |
            | `WEIR_DEBUG` | If set, a command that fails prints its stack trace. |
            | `WEIR_CA_BUNDLE` | A PEM file of [additional certificate authorities](../guides/storage.md#bucket-access) for buckets, token issuers and external registries. |
            | `HTTPS_PROXY`, `HTTP_PROXY`, `NO_PROXY` | The forward proxies for those systems. |
            | `WEIR_SHARED_DIR` | An existing directory in which its owner unpacks the binary for all users. Default: `/usr/local/lib/weir`. |
            | `WEIR_CACHE_DIR` | The directory into which the binary unpacks itself. Default: the shared directory if it is usable, otherwise `~/.cache/weir`. |

            ## Dynamic configuration

            These keys can be changed while the cluster is running. The first of these scopes that sets a key applies:

            1. `topic`: `weir topic alter TOPIC --config KEY=VALUE`.
            2. `broker`: `weir broker alter NODE --config KEY=VALUE`. If brokers differ in a topic setting, the value that retains
               the most records applies to all.
            3. `cluster`: `weir cluster config --config KEY=VALUE`.
            4. `file`: the nodes' configuration files [when the cluster was created](../guides/storage.md#topic-defaults).

            | Key | Default (range) | Scope | Description |
            |---|---|---|---|
            %s
            ## Group configuration

            Set these keys with `weir group config GROUP --config KEY=VALUE`. See
            [consumer groups](../guides/groups.md#group-configuration) and [work queues](../guides/queues.md#settings).

            | Key | Default (range) | Description |
            |---|---|---|
            %s
            ## Kafka keys without effect

            Weir stores and returns these keys, because frameworks and tools send them. `unclean.leader.election.enable` accepts
            only `false`.

            %s\
            """;

    /// Matches a later sentence of a description that is needed to choose a value: it explains a
    /// particular value or the default, or warns of a risk.
    private static final Pattern ESSENTIAL =
            Pattern.compile(
                    "^(`\\w+`|With [`-]|If (`|(it is )?not set)|Set to|Use the same|The default)"
                            + "|^(Anyone|Without (one|`)|Both can|It doubles|It must be set)"
                            + "|\\d (means|sets)|treated as|but loses|can miss|cannot change");

    private ConfigurationDocGenerator() {}

    /// Returns the complete page as Markdown.
    static String text() {
        var groupKeys =
                GroupConfigKeys.all().stream()
                        .collect(
                                Collectors.partitioningBy(
                                        key -> GroupConfigKeys.isIgnored(key.name())));
        return TEMPLATE.formatted(
                rows(BrokerConfigKey.all(), ConfigurationDocGenerator::nodeCells),
                rows(
                        ConfigKeys.all(),
                        key -> List.of(name(key), defaultOf(key), scope(key), description(key))),
                rows(
                        groupKeys.get(false),
                        key -> List.of(name(key), defaultOf(key), description(key))),
                names("Topics and brokers", ConfigKeys.ignored())
                        + names("Groups", groupKeys.get(true)));
    }

    private static <K> String rows(Collection<K> keys, Function<K, List<String>> cells) {
        return keys.stream()
                .map(key -> "| " + String.join(" | ", cells.apply(key)) + " |\n")
                .collect(Collectors.joining());
    }

    private static List<String> nodeCells(BrokerConfigKey<?> key) {
        var value =
                key.requirement() == BrokerConfigKey.Requirement.REQUIRED
                        ? "**required**"
                        : code(key.defaultText());
        var description = ReferenceText.summary(key.doc(), ESSENTIAL.asPredicate());
        var type = key.type();
        if (List.of("int", "long").contains(type.name())) {
            value += " (" + type.range() + ")";
        } else if (List.of("list", "choice").contains(type.name())) {
            description += " Values: " + type.range() + ".";
        }
        return List.of(code(key.name()), value.strip(), description);
    }

    private static String name(ConfigKey key) {
        return code(key.name());
    }

    private static String defaultOf(ConfigKey key) {
        var value = key.isDefaultDerived() ? key.defaultText() : code(key.defaultText());
        return key.type() instanceof ConfigKey.Type.WholeNumber(var min, var max)
                ? "%s (%s..%s)".formatted(value, min, max == Long.MAX_VALUE ? "2^63-1" : "" + max)
                : value;
    }

    private static String scope(ConfigKey key) {
        return key.levels().stream()
                .sorted()
                .map(level -> level.name().toLowerCase(Locale.ROOT))
                .collect(Collectors.joining(", "));
    }

    private static String description(ConfigKey key) {
        var summary = ReferenceText.summary(key.doc(), ESSENTIAL.asPredicate());
        boolean areValuesEvident =
                key.type() instanceof ConfigKey.Type.WholeNumber
                        || List.of("true", "false").contains(key.defaultText());
        return areValuesEvident ? summary : summary + " Values: " + key.describeValidValues() + ".";
    }

    private static String names(String label, Collection<ConfigKey> keys) {
        return ReferenceText.listItem(
                keys.stream()
                        .map(ConfigurationDocGenerator::name)
                        .collect(Collectors.joining(", ", label + ": ", ".")));
    }

    private static String code(@Nullable String text) {
        return text == null || text.isEmpty() ? "" : "`" + text + "`";
    }
}
