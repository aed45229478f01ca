// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.admin.retention;

import com.google.errorprone.annotations.concurrent.GuardedBy;

import dev.weir.broker.foundation.config.BrokerConfig;
import dev.weir.broker.foundation.config.BrokerConfigKey;
import dev.weir.broker.foundation.problem.NodeProblemRegistry;
import dev.weir.broker.foundation.problem.core.HealthCode;
import dev.weir.broker.foundation.problem.core.NodeProblem;
import dev.weir.common.TopicIdPartition;
import dev.weir.common.config.ConfigKeys;
import dev.weir.common.config.ConfigUnit;
import dev.weir.metadata.config.ConfigResolver;
import dev.weir.metadata.config.TopicDefaults;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.record.PartitionState;
import dev.weir.replica.storage.DataDirectories;
import dev.weir.replica.storage.NodeQuarantine;
import dev.weir.replica.storage.OrphanedPartition;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/// Warns the operator when this node keeps or deletes records differently than they may expect (ADR
/// 0029). It reports four conditions in the log and as health problems: quarantined records,
/// partition directories that are unknown to the cluster metadata (orphans), topic defaults in the
/// configuration file that are ignored, and default retention that is suspended.
///
/// Thread-safe.
public final class RetentionWarningMonitor {

    private static final Logger LOG = LoggerFactory.getLogger(RetentionWarningMonitor.class);

    private static final String QUARANTINE_REMEDY =
            "List them with 'weir quarantine list'. Save the records that you need with 'weir"
                + " quarantine export' or 'weir quarantine restore', then delete them with 'weir"
                + " quarantine discard'.";

    private final BrokerConfig config;
    private final DataDirectories data;
    private final NodeProblemRegistry problems;
    private final Object quarantineCheck = new Object();

    @GuardedBy("this")
    private final Map<HealthCode, NodeProblem> raised = new EnumMap<>(HealthCode.class);

    public RetentionWarningMonitor(
            BrokerConfig config, DataDirectories data, NodeProblemRegistry problems) {
        this.config = config;
        this.data = data;
        this.problems = problems;
    }

    /// Evaluates a metadata image that this node's replicas have applied. Does not wait for the
    /// disk.
    public void onImage(ClusterImage image) {
        data.quarantine()
                .setUncleanEpochs(
                        id ->
                                image.topics().partition(id).stream()
                                        .mapToInt(PartitionState::uncleanEpoch)
                                        .findAny());
        data.onImageApplied(
                image.activation().timelines(),
                image.offset(),
                partition -> isReassigned(image, partition),
                this::checkQuarantine);
        var unreported = TopicDefaults.unreportedBrokers(image);
        // Ignore this node, whose own report is still in flight during startup.
        boolean isPending =
                !image.topics().idByName().isEmpty()
                        && unreported.stream().anyMatch(id -> id != config.nodeId());
        update(
                HealthCode.TOPIC_DEFAULTS_PENDING,
                isPending ? Optional.of(pending(unreported)) : Optional.empty());
        update(
                HealthCode.TOPIC_DEFAULTS_DIFFER,
                unreported.isEmpty() ? differences(image) : Optional.empty());
    }

    static NodeProblem pending(List<Integer> unreported) {
        return new NodeProblem(
                HealthCode.TOPIC_DEFAULTS_PENDING,
                "default retention is suspended until node(s) %s have reported the topic defaults from their configuration files"
                        .formatted(unreported),
                "Start these nodes. If one will not return, remove it with 'weir cluster"
                        + " remove-broker ID', which requires that it holds no replicas. Retention"
                        + " that is set for a topic or with 'weir cluster config' still applies.");
    }

    private Optional<NodeProblem> differences(ClusterImage image) {
        var file = config.dynamicDefaults();
        if (file.isEmpty()) {
            return Optional.empty();
        }
        var resolver = new ConfigResolver(image, config.nodeId(), file);
        var differences = new ArrayList<String>();
        var command = new StringBuilder("weir cluster config");
        for (var key : TopicDefaults.keys()) {
            var fileValue = file.get(key.name());
            var cluster = resolver.forCluster(key).value();
            if (fileValue != null && !TopicDefaults.isSame(key, fileValue, cluster)) {
                var line =
                        key.equals(ConfigKeys.MAX_MESSAGE_BYTES)
                                ? BrokerConfigKey.MESSAGE_MAX_BYTES.name()
                                : key.name();
                differences.add(
                        "%s is '%s' in the file and '%s' in the cluster"
                                .formatted(line, fileValue, cluster));
                command.append(" --config ").append(key.name()).append('=').append(fileValue);
            }
        }
        if (differences.isEmpty()) {
            return Optional.empty();
        }
        return Optional.of(
                new NodeProblem(
                        HealthCode.TOPIC_DEFAULTS_DIFFER,
                        "topic defaults in its configuration file are ignored: "
                                + String.join("; ", differences),
                        "Remove these lines from the file and restart the node, or give the cluster the file's values with '%s'."
                                .formatted(command)));
    }

    /// Evaluates the node's quarantine, including its orphaned partitions. May wait for the disk.
    public void checkQuarantine() {
        // Use a separate lock, because onImage needs this object's monitor and must not wait for
        // the disk.
        synchronized (quarantineCheck) {
            var orphans = data.orphans();
            update(
                    HealthCode.ORPHANED_PARTITIONS,
                    orphans.isEmpty() ? Optional.empty() : Optional.of(orphaned(orphans)));
            var usage = data.quarantine().usage();
            update(
                    HealthCode.RECORDS_QUARANTINED,
                    usage.entries() == 0 ? Optional.empty() : Optional.of(quarantined(usage)));
        }
    }

    private static NodeProblem quarantined(NodeQuarantine.Usage usage) {
        return new NodeProblem(
                HealthCode.RECORDS_QUARANTINED,
                "the quarantine holds %s (%s); its records are not served, and may be the last copy of committed records"
                        .formatted(
                                count(usage.entries(), "log"),
                                ConfigUnit.BYTES.format(usage.bytes())),
                QUARANTINE_REMEDY);
    }

    private NodeProblem orphaned(List<OrphanedPartition> orphans) {
        var directories =
                orphans.stream()
                        .map(orphan -> String.valueOf(orphan.path().getParent()))
                        .distinct()
                        .toList();
        return new NodeProblem(
                HealthCode.ORPHANED_PARTITIONS,
                "the cluster's metadata lacks %s in %s, whose records are kept but not served; the metadata may have been reformatted or rolled back"
                        .formatted(
                                count(orphans.size(), "partition"), String.join(", ", directories)),
                QUARANTINE_REMEDY);
    }

    private static String count(int number, String noun) {
        return number + " " + noun + (number == 1 ? "" : "s");
    }

    private synchronized void update(HealthCode code, Optional<NodeProblem> problem) {
        if (problem.isEmpty()) {
            if (raised.remove(code) != null) {
                problems.clear(code);
            }
        } else if (!problem.get().equals(raised.put(code, problem.get()))) {
            LOG.warn(
                    "Node {}: {}. {}",
                    config.nodeId(),
                    problem.get().message(),
                    problem.get().remedy());
            problems.raise(problem.get());
        }
    }

    private boolean isReassigned(ClusterImage image, TopicIdPartition id) {
        return image.topics()
                .partition(id)
                .filter(state -> !state.replicas().contains(config.nodeId()))
                .filter(state -> state.leader().isPresent() && !state.isUnderReplicated())
                .isPresent();
    }
}
