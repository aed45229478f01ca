// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.baseline;

import dev.weir.common.feature.FeatureLevels;
import dev.weir.common.validation.TopicNameValidator;
import dev.weir.metadata.image.BrokerState;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.record.BrokerMembership;
import dev.weir.metadata.record.BrokerMembershipChanged;
import dev.weir.metadata.record.FeatureLevelSet;
import dev.weir.metadata.record.MetadataRecord;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/// Raises stored metadata to the *baseline*, the lowest feature level at which a cluster runs.
///
/// The controller proposes the migration directly after its activation, and so before any node can
/// register and serve requests. The migration is one batch of the metadata log: after a crash, it
/// is either complete, or the next controller repeats it. No other file is converted, because the
/// readers of all formats accept their earlier versions.
///
/// The activation already has the id of a timeline, which the stored feature level may not support.
/// Like the activations before the first level of a new cluster, it is an exception to the rule
/// that a level is set before any record needs it.
///
/// A client's topic named `__weir_schemas` prevents the migration, because the schema registry
/// needs that name. Renaming the topic would not help: its applications and ACLs would still use
/// the old name, and would then refer to the registry's topic.
public final class BaselineMigration {

    /// Below this level, the controller did not move replicas to a broker that was added.
    private static final int REASSIGNMENT_LEVEL = 3;

    /// Below this level, a client could create a topic with the name of the registry's topic.
    private static final int SCHEMA_REGISTRY_LEVEL = 12;

    private BaselineMigration() {}

    /// Returns why the metadata cannot be migrated and what the operator must do, or empty if it
    /// can be migrated or need not be.
    public static Optional<String> findObstacle(ClusterImage image) {
        if (image.featureLevel() >= SCHEMA_REGISTRY_LEVEL
                || image.topics().topic(TopicNameValidator.SCHEMAS_TOPIC).isEmpty()) {
            return Optional.empty();
        }
        return Optional.of(
                "cannot migrate the cluster from feature level %d, because it has a topic named %s, and that name is now reserved for the schema registry; start all nodes with the previous version, copy the topic's records to another topic, and delete it"
                        .formatted(image.featureLevel(), TopicNameValidator.SCHEMAS_TOPIC));
    }

    /// Stops a controller before it writes to metadata that it cannot migrate. A node normally
    /// finds the obstacle earlier, in its own log.
    ///
    /// @throws IllegalStateException if there is an [obstacle][#findObstacle]
    public static void requirePossible(ClusterImage image) {
        var obstacle = findObstacle(image);
        if (obstacle.isPresent()) {
            throw new IllegalStateException(obstacle.get());
        }
    }

    /// Returns the records of the migration. There are none if the metadata has reached the
    /// baseline, or belongs to a new cluster.
    public static List<MetadataRecord> records(ClusterImage image) {
        if (image.featureLevel() >= FeatureLevels.MIN_WEIR_VERSION_LEVEL) {
            return List.of();
        }
        var records = new ArrayList<MetadataRecord>();
        records.add(
                new FeatureLevelSet(
                        FeatureLevelSet.WEIR_VERSION, FeatureLevels.MIN_WEIR_VERSION_LEVEL));
        if (image.featureLevel() < REASSIGNMENT_LEVEL && image.topics().partitionCount() > 0) {
            for (var broker : image.brokers().all()) {
                if (isEmpty(broker, image)) {
                    records.add(
                            BrokerMembershipChanged.of(
                                    broker.registration(), BrokerMembership.JOINING));
                }
            }
        }
        return records;
    }

    private static boolean isEmpty(BrokerState broker, ClusterImage image) {
        return image.topics().all().stream()
                .flatMap(topic -> topic.partitions().stream())
                .noneMatch(state -> state.replicas().contains(broker.nodeId()));
    }
}
