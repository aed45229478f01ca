// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.config;

import dev.weir.metadata.config.ConfigUnit;

import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.Consumer;

/// Translates the former names of node configuration keys to the current ones.
///
/// `message.max.bytes` needs more than an alias. It used to limit gRPC messages, which is now
/// `grpc.max.message.bytes`, and now limits record batches, which used to be `batch.max.bytes`.
/// Unless the configuration sets `grpc.max.message.bytes`, it may have been written for either
/// meaning:
///
/// - Together with `batch.max.bytes`, or above the largest batch size, it has the old meaning.
/// - Otherwise it has the new meaning. If it is above the default gRPC limit, it also raises that
///   limit, so that requests that were accepted before an upgrade are still accepted.
final class DeprecatedKeys {

    private static final String OLD_BATCH_LIMIT = "batch.max.bytes";
    private static final String BATCH_LIMIT = "message.max.bytes";
    private static final String GRPC_LIMIT = "grpc.max.message.bytes";

    static final int BATCH_LIMIT_MAX = 32 << 20;
    static final int GRPC_LIMIT_DEFAULT = 4 << 20;

    private static final Map<String, String> CURRENT_NAMES =
            Map.ofEntries(
                    Map.entry(OLD_BATCH_LIMIT, BATCH_LIMIT),
                    Map.entry("connections.max", "max.connections"),
                    Map.entry("console", "console.enable"),
                    Map.entry("console.hosts", "console.allowed.hosts"),
                    Map.entry("kafka.protocol", "kafka.protocol.enable"),
                    Map.entry("log.dirs", "data.extra.dirs"),
                    Map.entry("log.format", "logging.format"),
                    Map.entry("log.level", "logging.level"),
                    Map.entry("log.levels", "logging.levels"),
                    Map.entry("schema.registry", "schema.registry.url"));

    private DeprecatedKeys() {}

    /// Returns the entries under their current names, in the same order.
    ///
    /// @param warnings receives one line for each deprecated or ambiguous key; a line never
    ///   contains a value, which may be a secret
    /// @throws ConfigException if a key is set under both its former and its current name
    static Map<String, ConfigEntry> translate(
            Map<String, ConfigEntry> entries, Consumer<String> warnings) {
        var currentNames = new LinkedHashMap<>(CURRENT_NAMES);
        var limit = entries.containsKey(GRPC_LIMIT) ? null : entries.get(BATCH_LIMIT);
        if (limit != null
                && (entries.containsKey(OLD_BATCH_LIMIT) || bytes(limit) > BATCH_LIMIT_MAX)) {
            currentNames.put(BATCH_LIMIT, GRPC_LIMIT);
        }
        var translated = new LinkedHashMap<String, ConfigEntry>();
        entries.forEach(
                (name, entry) -> {
                    var current = currentNames.getOrDefault(name, name);
                    if (!current.equals(name)) {
                        if (entries.containsKey(current) && !currentNames.containsKey(current)) {
                            throw new ConfigException(
                                    "%s: %s is the former name of %s, which is also set: remove %s"
                                            .formatted(entry.origin(), name, current, name));
                        }
                        warnings.accept(
                                "%s: %s is deprecated for this setting: rename it to %s"
                                        .formatted(entry.origin(), name, current));
                    }
                    translated.put(current, entry);
                });
        if (limit != null && !currentNames.containsKey(BATCH_LIMIT)) {
            if (bytes(limit) > GRPC_LIMIT_DEFAULT) {
                translated.put(GRPC_LIMIT, limit);
            }
            warnings.accept(
                    "%s: %s now limits record batches, as in Kafka. If it was meant to limit gRPC messages, rename it to %s; otherwise set both keys to remove this warning"
                            .formatted(limit.origin(), BATCH_LIMIT, GRPC_LIMIT));
        }
        return translated;
    }

    /// Returns 0 for a malformed value, which is reported when the key itself is parsed.
    private static long bytes(ConfigEntry entry) {
        try {
            return Long.parseLong(ConfigUnit.normalize(BATCH_LIMIT, entry.text()));
        } catch (IllegalArgumentException e) {
            return 0;
        }
    }
}
