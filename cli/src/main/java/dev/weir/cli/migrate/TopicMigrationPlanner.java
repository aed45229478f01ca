// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.migrate;

import dev.weir.api.v1.ConfigEntry;
import dev.weir.api.v1.TopicListing;
import dev.weir.client.ClientException;
import dev.weir.client.ConfigResource;
import dev.weir.client.ErrorReasons;
import dev.weir.client.NewTopic;
import dev.weir.client.ReaderConfig;
import dev.weir.client.StartPosition;
import dev.weir.client.TopicChange;
import dev.weir.client.TopicPartition;
import dev.weir.client.WeirClient;
import dev.weir.common.config.SchemaConfigKeys;

import org.apache.kafka.common.Uuid;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/// Plans a migration by comparing the topics in Kafka and Weir, and creates or updates the topics
/// in Weir accordingly. Not thread-safe.
final class TopicMigrationPlanner {

    private final WeirClient weir;
    private final SourceClusterClient source;
    private final SourceTopicReader topics;
    private final boolean copiesSchemas;

    TopicMigrationPlanner(WeirClient weir, SourceClusterClient source, boolean copiesSchemas) {
        this.copiesSchemas = copiesSchemas;
        this.weir = weir;
        this.source = source;
        this.topics = new SourceTopicReader(source);
    }

    /// Returns the plan for the source topics that match `filter`, without changing anything.
    ///
    /// @throws MigrationException if an existing target topic is not a copy of the source topic
    List<TopicMigrationPlan> plan(Predicate<String> filter) {
        var sourceTopics = topics.all(filter);
        var listings = weir.admin().listTopics(false).getTopicsList();
        if (listings.stream().anyMatch(this::isSourceTopic)) {
            throw MigrationException.fatal("--from and --bootstrap are the same cluster");
        }
        var target =
                listings.stream()
                        .collect(
                                Collectors.toMap(
                                        TopicListing::getName, TopicListing::getPartitions));
        var defaults =
                values(weir.admin().describeConfigs(new ConfigResource.Cluster()).getConfigsList());
        return sourceTopics.stream()
                .map(topic -> planTopic(topic, target.getOrDefault(topic.name(), 0), defaults))
                .toList();
    }

    /// Topic ids are random, whereas two clusters may have been given the same cluster id.
    private boolean isSourceTopic(TopicListing topic) {
        var id = topic.getId().asReadOnlyByteBuffer();
        return source.hasTopic(topic.getName(), new Uuid(id.getLong(), id.getLong()));
    }

    private TopicMigrationPlan planTopic(
            SourceTopicReader.Topic topic, int targetPartitions, Map<String, String> defaults) {
        if (targetPartitions > topic.partitions()) {
            throw MigrationException.fatal(
                    "%s has %d partitions in Weir but %d in the source: delete it in Weir, or skip it with --exclude"
                            .formatted(topic.name(), targetPartitions, topic.partitions()));
        }
        checkIsCopy(topic.name(), targetPartitions);
        var configs = new TreeMap<>(topic.inherited());
        configs.entrySet().removeIf(each -> each.getValue().equals(defaults.get(each.getKey())));
        configs.putAll(topic.settings());
        var settings = new TreeMap<String, String>();
        var unsupported = new ArrayList<String>();
        var omittedValidation = new ArrayList<String>();
        var wanted = new TreeMap<>(configs);
        wanted.keySet().removeIf(key -> !copiesSchemas && SchemaConfigKeys.contains(key));
        var supported =
                supportedKeys(wanted, each -> isSupported(topic, targetPartitions > 0, each));
        configs.forEach(
                (key, value) -> {
                    if (!copiesSchemas && SchemaConfigKeys.contains(key)) {
                        omittedValidation.add(key + "=" + value);
                    } else if (supported.contains(key)) {
                        settings.put(key, value);
                    } else {
                        unsupported.add(key + "=" + value);
                    }
                });
        long records =
                IntStream.range(0, topic.partitions())
                        .mapToObj(each -> source.bounds(new TopicPartition(topic.name(), each)))
                        .mapToLong(bounds -> bounds.end() - bounds.start())
                        .sum();
        return new TopicMigrationPlan(
                topic.name(),
                topic.partitions(),
                targetPartitions,
                records,
                settings,
                unsupported,
                omittedValidation);
    }

    /// Returns the keys of settings that the target accepts together. Some are valid only with
    /// others, such as a local retention above the default total one, so rejected settings are
    /// tried again until no more are accepted.
    static Set<String> supportedKeys(
            Map<String, String> wanted, Predicate<Map<String, String>> isSupported) {
        if (wanted.isEmpty() || isSupported.test(wanted)) {
            return wanted.keySet();
        }
        var accepted = new TreeMap<String, String>();
        int count;
        do {
            count = accepted.size();
            wanted.forEach(
                    (key, value) -> {
                        if (accepted.putIfAbsent(key, value) == null
                                && !isSupported.test(accepted)) {
                            accepted.remove(key);
                        }
                    });
        } while (accepted.size() > count);
        return accepted.keySet();
    }

    /// Rejects an existing target topic that another client has written to, or that is the copy of
    /// an earlier source topic with the same name.
    private void checkIsCopy(String topic, int partitions) {
        if (partitions == 0) {
            return;
        }
        try (var reader = weir.reader(ReaderConfig.DEFAULT)) {
            for (int i = 0; i < partitions; i++) {
                var partition = new TopicPartition(topic, i);
                long end = reader.endOffset(partition);
                if (end > reader.offsetFor(partition, StartPosition.EARLIEST)) {
                    new PartitionVerifier(weir, source, partition).verifyLastRecords(end);
                }
            }
        }
    }

    private boolean isSupported(
            SourceTopicReader.Topic topic, boolean existsInTarget, Map<String, String> setting) {
        var admin = weir.admin();
        try {
            if (existsInTarget) {
                var _ =
                        admin.alterTopic(
                                topic.name(), new TopicChange(0, setting, List.of()), true);
            } else {
                var _ =
                        admin.createTopic(
                                new NewTopic(topic.name(), topic.partitions(), 0, setting), true);
            }
            return true;
        } catch (ClientException.Rejected e) {
            if (e.reason().equals(ErrorReasons.INVALID_CONFIG)) {
                return false;
            }
            throw e;
        }
    }

    /// Creates or alters the target topic so that its partition count and settings match the plan.
    void apply(TopicMigrationPlan topic) {
        var admin = weir.admin();
        if (topic.isNew()) {
            var newTopic = new NewTopic(topic.name(), topic.partitions(), 0, topic.settings());
            var _ = admin.createTopic(newTopic, false);
            return;
        }
        var settings = new HashMap<>(topic.settings());
        var target = values(admin.describeTopic(topic.name()).getTopic().getConfigsList());
        settings.entrySet().removeIf(each -> each.getValue().equals(target.get(each.getKey())));
        int partitions = topic.partitions() > topic.targetPartitions() ? topic.partitions() : 0;
        if (partitions > 0 || !settings.isEmpty()) {
            // The keys have already been remapped in the source.
            var change = new TopicChange(partitions, settings, List.of()).withKeyRemapping(true);
            var _ = admin.alterTopic(topic.name(), change, false);
        }
    }

    /// Returns whether the topic is compacted in either cluster.
    boolean isCompacted(String topic) {
        var target = values(weir.admin().describeTopic(topic).getTopic().getConfigsList());
        return target.getOrDefault("cleanup.policy", "").contains("compact")
                || topics.all(topic::equals).stream()
                        .anyMatch(SourceTopicReader.Topic::isCompacted);
    }

    /// Returns the current partition count of each matching source topic.
    SortedMap<String, Integer> partitions(Predicate<String> filter) {
        return topics.partitions(filter);
    }

    private static Map<String, String> values(List<ConfigEntry> configs) {
        return configs.stream()
                .collect(Collectors.toMap(ConfigEntry::getName, ConfigEntry::getValue));
    }
}
