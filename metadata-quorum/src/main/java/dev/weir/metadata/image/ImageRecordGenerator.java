// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.image;

import dev.weir.common.config.ConfigScope;
import dev.weir.metadata.record.BrokerRegistered;
import dev.weir.metadata.record.BrokerShutdownStarted;
import dev.weir.metadata.record.BrokerUnfenced;
import dev.weir.metadata.record.ConfigSet;
import dev.weir.metadata.record.DirectoryFailed;
import dev.weir.metadata.record.FeatureLevelSet;
import dev.weir.metadata.record.MetadataRecord;
import dev.weir.metadata.record.PartitionCreated;
import dev.weir.metadata.record.TopicCreated;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/// Converts a [ClusterImage] to the metadata records that rebuild it from an empty image, for
/// writing snapshots.
///
/// The order is fixed: features, brokers (by registration number, as replay requires), memberships,
/// tombstones, topics with their partitions, configuration, users, ACLs and quotas. The offset,
/// activation, next producer id and last registration number are stored in the snapshot header
/// instead.
final class ImageRecordGenerator {

    private ImageRecordGenerator() {}

    /// Generates the records of a topic only when the stream reaches it.
    static Stream<MetadataRecord> toRecords(ClusterImage image) {
        var records = new ArrayList<MetadataRecord>();
        image.features()
                .forEach((feature, level) -> records.add(new FeatureLevelSet(feature, level)));
        image.brokers().all().stream()
                .sorted(Comparator.comparingLong(b -> b.registration().registrationNumber()))
                .forEach(broker -> addBroker(broker, records));
        records.addAll(image.brokers().memberships().values());
        records.addAll(image.topics().tombstones().values());
        var topics = image.topics().all().stream().flatMap(ImageRecordGenerator::topicRecords);
        var configs =
                image.configs().byScope().entrySet().stream()
                        .flatMap(entry -> configRecords(entry.getKey(), entry.getValue()));
        return Stream.concat(
                Stream.concat(records.stream(), topics),
                Stream.concat(configs, image.security().toRecords().stream()));
    }

    private static Stream<MetadataRecord> configRecords(
            ConfigScope scope, Map<String, String> values) {
        return values.entrySet().stream()
                .map(entry -> new ConfigSet(scope, entry.getKey(), entry.getValue()));
    }

    private static void addBroker(BrokerState broker, List<MetadataRecord> records) {
        var number = broker.registration().registrationNumber();
        records.add(new BrokerRegistered(broker.registration()));
        if (!broker.isFenced()) {
            records.add(new BrokerUnfenced(broker.nodeId(), number));
        }
        if (broker.isShuttingDown()) {
            records.add(new BrokerShutdownStarted(broker.nodeId(), number));
        }
        for (var directory : broker.failedDirectories()) {
            records.add(new DirectoryFailed(broker.nodeId(), directory));
        }
    }

    private static Stream<MetadataRecord> topicRecords(TopicImage topic) {
        var records = new ArrayList<MetadataRecord>();
        records.add(new TopicCreated(topic.topicId(), topic.name(), topic.owner()));
        int partition = 0;
        for (var state : topic.partitions()) {
            records.add(new PartitionCreated(topic.topicId(), partition++, state));
        }
        return records.stream();
    }
}
