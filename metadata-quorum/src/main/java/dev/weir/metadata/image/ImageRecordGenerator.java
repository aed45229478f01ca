// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.image;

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

/// Converts a [ClusterImage] to the metadata records that rebuild it from an empty image, for
/// writing snapshots.
///
/// The order is fixed: features, brokers (by registration number, as replay requires), memberships,
/// topics with their partitions, configuration, users, ACLs and quotas. The offset, activation,
/// next producer id and last registration number are stored in the snapshot header instead.
final class ImageRecordGenerator {

    private ImageRecordGenerator() {}

    static List<MetadataRecord> toRecords(ClusterImage image) {
        var records = new ArrayList<MetadataRecord>();
        image.features()
                .forEach((feature, level) -> records.add(new FeatureLevelSet(feature, level)));
        image.brokers().all().stream()
                .sorted(Comparator.comparingLong(b -> b.registration().registrationNumber()))
                .forEach(broker -> addBroker(broker, records));
        records.addAll(image.brokers().memberships().values());
        image.topics().all().forEach(topic -> addTopic(topic, records));
        image.configs()
                .byScope()
                .forEach(
                        (scope, values) ->
                                values.forEach(
                                        (key, value) ->
                                                records.add(new ConfigSet(scope, key, value))));
        records.addAll(image.security().toRecords());
        return records;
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

    private static void addTopic(TopicImage topic, List<MetadataRecord> records) {
        records.add(new TopicCreated(topic.topicId(), topic.name(), topic.owner()));
        for (var partition = 0; partition < topic.partitions().size(); partition++) {
            records.add(
                    new PartitionCreated(
                            topic.topicId(), partition, topic.partitions().get(partition)));
        }
    }
}
