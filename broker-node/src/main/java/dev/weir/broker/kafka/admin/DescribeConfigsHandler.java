// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka.admin;

import dev.weir.broker.kafka.KafkaApiHandler;
import dev.weir.broker.kafka.KafkaCall;
import dev.weir.broker.kafka.KafkaClusterView;
import dev.weir.broker.service.admin.EffectiveConfigValue;
import dev.weir.broker.service.catalog.MetadataView;
import dev.weir.common.config.ConfigKeys;
import dev.weir.common.config.GroupConfigKeys;
import dev.weir.metadata.config.ConfigResolver.Source;

import org.apache.kafka.common.message.DescribeConfigsRequestData;
import org.apache.kafka.common.message.DescribeConfigsRequestData.DescribeConfigsResource;
import org.apache.kafka.common.message.DescribeConfigsResponseData;
import org.apache.kafka.common.message.DescribeConfigsResponseData.DescribeConfigsResourceResult;
import org.apache.kafka.common.message.DescribeConfigsResponseData.DescribeConfigsResult;
import org.apache.kafka.common.message.DescribeConfigsResponseData.DescribeConfigsSynonym;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.stream.Collectors;

/// Handles `DescribeConfigs`: returns the configuration of topics, brokers and groups, using
/// Kafka's key names.
record DescribeConfigsHandler(KafkaClusterView node)
        implements KafkaApiHandler<DescribeConfigsRequestData> {

    @Override
    public void handle(DescribeConfigsRequestData request, KafkaCall call) {
        new AdminBatch<DescribeConfigsResource, DescribeConfigsResult>(
                        resource ->
                                CompletableFuture.completedStage(describe(resource, request, call)),
                        (resource, error) ->
                                result(resource)
                                        .setErrorCode(error.code())
                                        .setErrorMessage(error.message()))
                .executeAndRespond(
                        call,
                        request.resources(),
                        results -> new DescribeConfigsResponseData().setResults(results));
    }

    private static DescribeConfigsResult result(DescribeConfigsResource resource) {
        return new DescribeConfigsResult()
                .setErrorMessage(null)
                .setResourceType(resource.resourceType())
                .setResourceName(resource.resourceName());
    }

    private DescribeConfigsResult describe(
            DescribeConfigsResource resource, DescribeConfigsRequestData request, KafkaCall call) {
        var target = new KafkaConfigResource(resource.resourceType(), resource.resourceName());
        var view = node.metadata().view(call.caller());
        var values = view.configs(target.scope(node));
        var entries =
                switch (target.type()) {
                    case KafkaConfigResource.TOPIC -> ofTopic(values);
                    case KafkaConfigResource.GROUP -> ofGroup(values);
                    default -> ofBroker(values, view);
                };
        if (target.type() == KafkaConfigResource.BROKER && target.name().isEmpty()) {
            // The default broker resource has only the values that were set on it.
            entries.removeIf(entry -> entry.configSource() != sourceId(Source.CLUSTER));
        }
        var requested = resource.configurationKeys();
        if (requested != null && !requested.isEmpty()) {
            entries.removeIf(entry -> !requested.contains(entry.name()));
        }
        for (var entry : entries) {
            if (!request.includeSynonyms()) {
                entry.setSynonyms(List.of());
            }
            if (!request.includeDocumentation()) {
                entry.setDocumentation(null);
            }
        }
        return result(resource).setConfigs(entries);
    }

    private static List<DescribeConfigsResourceResult> ofGroup(List<EffectiveConfigValue> values) {
        var entries = new ArrayList<DescribeConfigsResourceResult>();
        values.forEach(value -> entries.add(entry(forKafka(value), "group." + value.name())));
        return withoutUnsetExtensions(entries);
    }

    /// Replaces a group's default with the one for Kafka's consumers. Clients parse the delivery
    /// limit as a number and may write it back, so the absence of a limit is the largest number.
    private static EffectiveConfigValue forKafka(EffectiveConfigValue value) {
        boolean isUnlimited =
                value.name().equals(GroupConfigKeys.SHARE_DELIVERY_COUNT_LIMIT.name())
                        && value.defaultValue().equals(GroupConfigKeys.NO_DELIVERY_LIMIT);
        var defaultValue =
                isUnlimited
                        ? Integer.toString(Integer.MAX_VALUE)
                        : GroupConfigKeys.kafkaDefault(value.name()).orElse(value.defaultValue());
        return new EffectiveConfigValue(
                value.name(),
                value.source() == Source.DEFAULT ? defaultValue : value.value(),
                value.source(),
                defaultValue,
                value.description(),
                value.isDynamic());
    }

    /// Omits the keys of groups that Kafka lacks, unless they are set.
    private static List<DescribeConfigsResourceResult> withoutUnsetExtensions(
            List<DescribeConfigsResourceResult> entries) {
        entries.removeIf(
                entry ->
                        GroupConfigKeys.isExtension(entry.name())
                                && entry.configSource() == sourceId(Source.DEFAULT));
        return entries;
    }

    /// Returns all entries of a topic, including the keys that Weir only stores.
    static List<DescribeConfigsResourceResult> ofTopic(List<EffectiveConfigValue> values) {
        var entries = new ArrayList<DescribeConfigsResourceResult>();
        var names = byName(values);
        for (var value : values) {
            entries.add(entry(value, KafkaBrokerConfigs.ofTopicKey(value.name())));
        }
        for (var key : ConfigKeys.ignored()) {
            if (!names.containsKey(key.name()) && ConfigKeys.isTopicLevel(key)) {
                var unset =
                        new EffectiveConfigValue(
                                key.name(),
                                key.defaultText(),
                                Source.DEFAULT,
                                key.defaultText(),
                                key.doc(),
                                true);
                entries.add(entry(unset, key.name()));
            }
        }
        return entries;
    }

    private static List<DescribeConfigsResourceResult> ofBroker(
            List<EffectiveConfigValue> values, MetadataView view) {
        var entries = new ArrayList<DescribeConfigsResourceResult>();
        var byName = byName(values);
        for (var mapping : KafkaBrokerConfigs.all()) {
            var value = mapping.valueIn(byName);
            var entry = entry(mapping.name(), mapping.type(), value, mapping.name());
            if (!mapping.key().isEmpty() && !mapping.isDynamic() && value.value().isEmpty()) {
                // An optional key that is not set, such as broker.rack, is null in Kafka.
                entry.setValue(null).setSynonyms(List.of());
            }
            entries.add(entry.setReadOnly(!mapping.isDynamic()));
        }
        for (var derived : DerivedBrokerConfigs.of(byName, view)) {
            var name = derived.value().name();
            entries.add(entry(name, derived.type(), derived.value(), name).setReadOnly(true));
        }
        for (var value : values) {
            if (ConfigKeys.isIgnored(value.name())) {
                entries.add(entry(value, value.name()));
            } else if (value.isSensitive()) {
                entries.add(sensitiveEntry(value));
            }
        }
        return entries;
    }

    /// Describes a secret as Kafka describes a password: sensitive, with a null value.
    private static DescribeConfigsResourceResult sensitiveEntry(EffectiveConfigValue value) {
        var entry = entry(value.name(), KafkaConfigType.PASSWORD, value, value.name());
        entry.synonyms().forEach(synonym -> synonym.setValue(null));
        return entry.setValue(null).setIsSensitive(true).setReadOnly(!value.isDynamic());
    }

    private static Map<String, EffectiveConfigValue> byName(List<EffectiveConfigValue> values) {
        return values.stream()
                .collect(Collectors.toMap(EffectiveConfigValue::name, Function.identity()));
    }

    /// Builds the entry of a topic or group key, which has the same name in Kafka.
    private static DescribeConfigsResourceResult entry(
            EffectiveConfigValue value, String brokerKey) {
        return entry(value.name(), KafkaConfigType.ofTopicKey(value.name()), value, brokerKey);
    }

    /// Builds one config entry with its synonyms.
    ///
    /// @param brokerKey the name of the same setting at broker level
    private static DescribeConfigsResourceResult entry(
            String name, KafkaConfigType type, EffectiveConfigValue value, String brokerKey) {
        var synonyms = new ArrayList<DescribeConfigsSynonym>();
        synonyms.add(
                new DescribeConfigsSynonym()
                        .setName(
                                value.source() == Source.TOPIC || value.source() == Source.GROUP
                                        ? name
                                        : brokerKey)
                        .setValue(value.value())
                        .setSource(sourceId(value.source())));
        if (value.source() != Source.DEFAULT) {
            synonyms.add(
                    new DescribeConfigsSynonym()
                            .setName(brokerKey)
                            .setValue(value.defaultValue())
                            .setSource(sourceId(Source.DEFAULT)));
        }
        return new DescribeConfigsResourceResult()
                .setName(name)
                .setValue(value.value())
                .setConfigSource(sourceId(value.source()))
                .setSynonyms(synonyms)
                .setConfigType(type.id())
                .setDocumentation(value.description());
    }

    /// Maps the source of a configuration value (topic, broker, file, default and so on) to Kafka's
    /// `ConfigSource` id.
    private static byte sourceId(Source source) {
        return switch (source) {
            case TOPIC -> 1;
            case BROKER -> 2;
            case CLUSTER -> 3;
            case FILE -> 4;
            case DEFAULT -> 5;
            case GROUP -> 8;
        };
    }
}
