// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.grpc.admin;

import dev.weir.api.v1.ConfigEntry;
import dev.weir.api.v1.ConfigSource;
import dev.weir.broker.admin.ConfigValue;
import dev.weir.metadata.config.ConfigResolver;

import java.util.List;

/// Configuration in the words of the API. Stateless.
final class ConfigViews {

    private ConfigViews() {}

    static List<ConfigEntry> entries(List<ConfigValue> values) {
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
                                        .build())
                .toList();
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
}
