// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.grpc.admin;

import dev.weir.api.v1.ConfigEntry;
import dev.weir.api.v1.ConfigSource;
import dev.weir.api.v1.ExpectedConfig;
import dev.weir.broker.foundation.error.ApiError;
import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.foundation.error.ErrorReason;
import dev.weir.broker.foundation.error.MessageSanitizer;
import dev.weir.broker.service.admin.EffectiveConfigValue;
import dev.weir.common.config.ConfigKeys;
import dev.weir.common.config.ConfigUnit;
import dev.weir.common.config.GroupConfigKeys;
import dev.weir.metadata.config.ConfigResolver;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/// Converts configuration values to and from their form in the gRPC API.
final class ConfigMessages {

    private ConfigMessages() {}

    static List<ConfigEntry> entries(List<EffectiveConfigValue> values) {
        return values.stream()
                .map(
                        value ->
                                ConfigEntry.newBuilder()
                                        .setName(value.name())
                                        .setValue(value.value())
                                        .setSource(source(value.source()))
                                        .setDefaultValue(value.defaultValue())
                                        .setDescription(value.description())
                                        .setDynamic(value.isDynamic())
                                        .setSensitive(value.isSensitive())
                                        .setNote(value.note())
                                        .build())
                .toList();
    }

    /// Replaces values such as `7d` and `10GiB` with plain numbers, which is how they are stored.
    ///
    /// @throws ApiException `INVALID_CONFIG` if a duration or size is malformed
    static Map<String, String> inBaseUnits(Map<String, String> configs) {
        var converted = new TreeMap<String, String>();
        configs.forEach((key, value) -> converted.put(key, inBaseUnit(key, value)));
        return converted;
    }

    private static String inBaseUnit(String key, String value) {
        if (ConfigKeys.key(key).or(() -> GroupConfigKeys.key(key)).isEmpty()) {
            // The controller rejects the key, and suggests a similar one.
            return value;
        }
        try {
            return ConfigUnit.normalize(key, value);
        } catch (IllegalArgumentException e) {
            throw new ApiException(
                    ApiError.of(
                            ErrorReason.INVALID_CONFIG,
                            "invalid value "
                                    + MessageSanitizer.quote(value)
                                    + " for "
                                    + key
                                    + ": "
                                    + e.getMessage()));
        }
    }

    static ConfigSource source(ConfigResolver.Source source) {
        return switch (source) {
            case TOPIC -> ConfigSource.CONFIG_SOURCE_TOPIC;
            case GROUP -> ConfigSource.CONFIG_SOURCE_GROUP;
            case BROKER -> ConfigSource.CONFIG_SOURCE_BROKER;
            case CLUSTER -> ConfigSource.CONFIG_SOURCE_CLUSTER;
            case FILE -> ConfigSource.CONFIG_SOURCE_FILE;
            case DEFAULT -> ConfigSource.CONFIG_SOURCE_DEFAULT;
        };
    }

    /// Converts the preconditions of a change. An empty value stands for no override.
    static SortedMap<String, Optional<String>> expected(List<ExpectedConfig> messages) {
        var expected = new TreeMap<String, Optional<String>>();
        for (var each : messages) {
            expected.put(
                    each.getName(),
                    each.hasValue() ? Optional.of(each.getValue()) : Optional.empty());
        }
        return expected;
    }
}
