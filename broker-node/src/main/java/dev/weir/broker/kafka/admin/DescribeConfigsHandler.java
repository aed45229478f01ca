// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka.admin;

import dev.weir.broker.admin.ConfigAdmin;
import dev.weir.broker.admin.ConfigValue;
import dev.weir.broker.kafka.Call;
import dev.weir.broker.kafka.Handler;
import dev.weir.broker.kafka.NodeView;
import dev.weir.metadata.config.ConfigKeys;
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

/// What is configured for topics and brokers, under Kafka's names.
public final class DescribeConfigsHandler implements Handler<DescribeConfigsRequestData> {

    private final ConfigAdmin configs;
    private final NodeView node;

    public DescribeConfigsHandler(ConfigAdmin configs, NodeView node) {
        this.configs = configs;
        this.node = node;
    }

    @Override
    public void handle(DescribeConfigsRequestData request, Call call) {
        new Parts<DescribeConfigsResource, DescribeConfigsResult>(
                        resource ->
                                CompletableFuture.completedStage(describe(resource, request, call)),
                        (resource, why) ->
                                result(resource)
                                        .setErrorCode(why.code())
                                        .setErrorMessage(why.message()))
                .answer(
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
            DescribeConfigsResource resource, DescribeConfigsRequestData request, Call call) {
        var target = new ConfigTarget(resource.resourceType(), resource.resourceName());
        var values = configs.describe(target.scope(node), call.caller()).values();
        var shown =
                switch (target.type()) {
                    case ConfigTarget.TOPIC -> ofTopic(values);
                    case ConfigTarget.GROUP -> ofGroup(values);
                    default -> ofBroker(values);
                };
        if (target.type() == ConfigTarget.BROKER && target.name().isEmpty()) {
            // The default broker resource has only the values that were set on it.
            shown.removeIf(entry -> entry.configSource() != ConfigSources.of(Source.CLUSTER));
        }
        var wanted = resource.configurationKeys();
        if (wanted != null && !wanted.isEmpty()) {
            shown.removeIf(entry -> !wanted.contains(entry.name()));
        }
        for (var entry : shown) {
            if (!request.includeSynonyms()) {
                entry.setSynonyms(List.of());
            }
            if (!request.includeDocumentation()) {
                entry.setDocumentation(null);
            }
        }
        return result(resource).setConfigs(shown);
    }

    private static List<DescribeConfigsResourceResult> ofGroup(List<ConfigValue> values) {
        var entries = new ArrayList<DescribeConfigsResourceResult>();
        for (var value : values) {
            var name = value.name();
            entries.add(entry(name, ConfigType.ofTopicKey(name), value, "group." + name));
        }
        return entries;
    }

    /// Returns all entries of a topic, including the keys that Weir only stores.
    static List<DescribeConfigsResourceResult> ofTopic(List<ConfigValue> values) {
        var entries = new ArrayList<DescribeConfigsResourceResult>();
        var names = byName(values);
        for (var value : values) {
            entries.add(
                    entry(
                            value.name(),
                            ConfigType.ofTopicKey(value.name()),
                            value,
                            BrokerNames.ofTopicKey(value.name())));
        }
        for (var key : ConfigKeys.kept()) {
            if (!names.containsKey(key.name()) && ConfigKeys.isOfTopics(key)) {
                var unset =
                        new ConfigValue(
                                key.name(),
                                key.defaultText(),
                                Source.DEFAULT,
                                key.defaultText(),
                                key.doc(),
                                true);
                entries.add(
                        entry(key.name(), ConfigType.ofTopicKey(key.name()), unset, key.name()));
            }
        }
        return entries;
    }

    private List<DescribeConfigsResourceResult> ofBroker(List<ConfigValue> values) {
        var entries = new ArrayList<DescribeConfigsResourceResult>();
        var byName = byName(values);
        for (var named : BrokerNames.all()) {
            var value = byName.get(named.key());
            if (value == null) {
                value =
                        new ConfigValue(
                                "", named.fixed(), Source.DEFAULT, named.fixed(), "", false);
            }
            var entry = entry(named.name(), named.type(), value, named.name());
            if (!named.key().isEmpty() && !named.isDynamic() && value.value().isEmpty()) {
                // An optional key that is not set, such as broker.rack, is null in Kafka.
                entry.setValue(null).setSynonyms(List.of());
            }
            entries.add(entry.setReadOnly(!named.isDynamic()));
        }
        for (var derived : DerivedBrokerConfigs.of(byName, node.image())) {
            var name = derived.value().name();
            entries.add(entry(name, derived.type(), derived.value(), name).setReadOnly(true));
        }
        for (var value : values) {
            if (ConfigKeys.isKept(value.name())) {
                entries.add(
                        entry(
                                value.name(),
                                ConfigType.ofTopicKey(value.name()),
                                value,
                                value.name()));
            } else if (value.isSensitive()) {
                entries.add(sensitiveEntry(value));
            }
        }
        return entries;
    }

    /// Describes a secret as Kafka describes a password: sensitive, with a null value.
    private static DescribeConfigsResourceResult sensitiveEntry(ConfigValue value) {
        var entry = entry(value.name(), ConfigType.PASSWORD, value, value.name());
        entry.synonyms().forEach(synonym -> synonym.setValue(null));
        return entry.setValue(null).setIsSensitive(true).setReadOnly(!value.isDynamic());
    }

    private static Map<String, ConfigValue> byName(List<ConfigValue> values) {
        return values.stream().collect(Collectors.toMap(ConfigValue::name, Function.identity()));
    }

    /// @param general what the key is called where it is set for brokers
    private static DescribeConfigsResourceResult entry(
            String name, ConfigType type, ConfigValue value, String general) {
        var synonyms = new ArrayList<DescribeConfigsSynonym>();
        synonyms.add(
                new DescribeConfigsSynonym()
                        .setName(
                                value.source() == Source.TOPIC || value.source() == Source.GROUP
                                        ? name
                                        : general)
                        .setValue(value.value())
                        .setSource(ConfigSources.of(value.source())));
        if (value.source() != Source.DEFAULT) {
            synonyms.add(
                    new DescribeConfigsSynonym()
                            .setName(general)
                            .setValue(value.defaultValue())
                            .setSource(ConfigSources.of(Source.DEFAULT)));
        }
        return new DescribeConfigsResourceResult()
                .setName(name)
                .setValue(value.value())
                .setConfigSource(ConfigSources.of(value.source()))
                .setSynonyms(synonyms)
                .setConfigType(type.number())
                .setDocumentation(value.description());
    }
}
