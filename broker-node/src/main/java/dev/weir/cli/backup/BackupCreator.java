// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.backup;

import dev.weir.cli.backup.core.BackupManifest;
import dev.weir.cli.backup.core.PartitionBackup;
import dev.weir.cli.backup.core.SecurityBackup;
import dev.weir.cli.backup.core.TopicBackup;
import dev.weir.cli.copy.CommittedOffset;
import dev.weir.cli.copy.GroupOffsets;
import dev.weir.cli.copy.TopicFilter;
import dev.weir.client.Admin;
import dev.weir.client.ClientException;
import dev.weir.client.ConfigResource;
import dev.weir.client.GroupListing;
import dev.weir.client.ReplicaUsage;
import dev.weir.client.TopicListing;
import dev.weir.client.WeirClient;
import dev.weir.metadata.config.ConfigKeys;

import org.jspecify.annotations.Nullable;

import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/// One run of `weir backup create`, which brings a backup directory up to date with a cluster.
///
/// It reads the group offsets first, then the partitions' end offsets, and then the records. The
/// backup therefore has every record that a group had consumed, and every record that the group's
/// application had produced from those. Not thread-safe.
public final class BackupCreator {
    private static final long CHECKPOINT_INTERVAL_NS = TimeUnit.MILLISECONDS.toNanos(250);

    /// The minimum ratio of the time between checkpoints to the time that writing one takes.
    private static final int CHECKPOINT_PAUSE_FACTOR = 10;

    private static final String GROUP_SCOPE = "group/";

    /// The keys whose cluster default is saved, because another default would make the restored
    /// topic delete or reject records that the source kept.
    private static final Set<String> INHERITED_KEYS =
            Set.of(
                    ConfigKeys.CLEANUP_POLICY.name(),
                    ConfigKeys.RETENTION_MS.name(),
                    ConfigKeys.RETENTION_BYTES.name(),
                    ConfigKeys.DELETE_RETENTION_MS.name(),
                    ConfigKeys.MIN_COMPACTION_LAG_MS.name(),
                    ConfigKeys.TIMESTAMP_TYPE.name(),
                    ConfigKeys.MAX_MESSAGE_BYTES.name());

    /// How long a run waits for the transactions that are open at its start, unless the retry
    /// timeout is shorter.
    private static final long MAX_TRANSACTION_WAIT_NS = 10_000_000_000L;

    private final long retryTimeoutNs;
    private final WeirClient client;
    private final Admin admin;
    private final BackupDirectory directory;
    private final BackupListener listener;
    private final ClusterRetrier retrier;
    private final long startedAtMs = System.currentTimeMillis();

    /// The tasks of each selected topic, by topic ID and then by partition. A topic is removed if
    /// it is deleted during the run.
    private final Map<String, List<PartitionBackupTask>> tasks = new ConcurrentHashMap<>();

    private long nextCheckpointNs = System.nanoTime();

    /// The result of a run.
    ///
    /// @param manifest the contents of the backup after the run
    /// @param copiedBytes the size of the batches that the run read from the cluster
    public record Result(BackupManifest manifest, long copiedBytes) {}

    /// Prepares a run.
    ///
    /// @param directory opened for writing, and closed by the caller
    /// @param retryTimeout how long the cluster may fail an operation before the run fails
    public BackupCreator(
            WeirClient client,
            BackupDirectory directory,
            Duration retryTimeout,
            BackupListener listener) {
        this.client = client;
        this.admin = client.admin();
        this.directory = directory;
        this.listener = listener;
        this.retryTimeoutNs = TimeUnit.NANOSECONDS.convert(retryTimeout);
        this.retrier = new ClusterRetrier(retryTimeout, listener);
    }

    /// Runs the backup. It is durable on return.
    ///
    /// @param prunes whether to drop the former versions of the selected topics
    /// @param skipsSecurity whether to leave the backup's ACLs and quotas as they are
    /// @throws BackupException if the run fails; the previous backup is then intact, and the next
    ///   run resumes
    public Result run(TopicFilter filter, boolean prunes, boolean skipsSecurity) {
        var clusterId = admin.serverInfo().clusterId();
        var previous = directory.manifest().orElse(BackupManifest.empty(clusterId));
        var resumed =
                directory
                        .checkpoint()
                        .filter(each -> each.run() > previous.run())
                        .orElse(
                                new BackupManifest(
                                        previous.clusterId(),
                                        previous.run() + 1,
                                        startedAtMs,
                                        List.of(),
                                        Map.of()));
        if (!resumed.clusterId().equals(clusterId)) {
            throw new BackupException(
                    "%s holds a backup of cluster %s, but this is cluster %s: specify another directory"
                            .formatted(directory.root(), resumed.clusterId(), clusterId));
        }
        var security = readSecurity(skipsSecurity);
        createTasks(select(filter, previous), previous, resumed);
        var groups = readGroupOffsets(previous);
        var groupConfigs = readGroupConfigs();
        directory.begin(previous, resumed);
        copy(resumed);

        var topics = progress().stream().map(topic -> withGroups(topic, groups)).toList();
        var manifest =
                previous.updatedBy(
                        new BackupManifest(
                                clusterId,
                                resumed.run(),
                                startedAtMs,
                                topics,
                                groupConfigs,
                                security),
                        filter,
                        prunes);
        directory.commit(manifest);
        for (var topic : manifest.topics()) {
            if (topic.isFormer() && !previous.topics().contains(topic)) {
                listener.onWarning(
                        "topic %s was deleted or has diverged: the backup keeps its last state as %s until you use --prune"
                                .formatted(topic.name(), topic.label()));
            }
        }
        return new Result(manifest, copiedBytes());
    }

    private @Nullable SecurityBackup readSecurity(boolean isSkipped) {
        var copier = new SecurityCopier(admin, retrier);
        var security = isSkipped ? null : copier.read();
        copier.restriction()
                .ifPresent(
                        cause ->
                                listener.onWarning(
                                        "%s: the backup has only the topics and groups that it may describe"
                                                .formatted(cause)));
        return security;
    }

    private List<TopicListing> select(TopicFilter filter, BackupManifest previous) {
        var all = retrier.call("list the topics", () -> admin.listTopics(false));
        var known =
                Stream.concat(
                                all.stream().map(TopicListing::name),
                                previous.topics().stream().map(TopicBackup::name))
                        .toList();
        var unmatched = filter.firstUnmatched(known);
        if (unmatched.isPresent()) {
            throw new BackupException(
                    "there is no topic %s: 'weir topic list' lists the topics"
                            .formatted(unmatched.get()));
        }
        filter.exclusionWarnings(known).forEach(listener::onWarning);
        return all.stream().filter(each -> filter.test(each.name())).toList();
    }

    private void createTasks(
            List<TopicListing> listings, BackupManifest previous, BackupManifest resumed) {
        var latest = new HashMap<>(previous.latestById());
        latest.putAll(resumed.latestById());
        for (var listing : listings) {
            var partitions = new ArrayList<PartitionBackup>();
            var earlier = latest.get(listing.id());
            for (int i = 0; i < listing.partitions(); i++) {
                partitions.add(
                        earlier != null && i < earlier.partitions().size()
                                ? earlier.partitions().get(i)
                                : PartitionBackup.empty(startedAtMs));
                partitions.getLast().segments().forEach(directory::requirePresent);
            }
            Runnable addTopic = () -> addTasks(describe(listing, resumed.run(), partitions));
            retrier.run(
                    "describe topic " + listing.name(),
                    () -> unlessDeleted(listing.id(), addTopic));
        }
    }

    private void addTasks(TopicBackup topic) {
        var oversized = oversizedPartitions(topic);
        var added = new ArrayList<PartitionBackupTask>();
        for (int i = 0; i < topic.partitions().size(); i++) {
            added.add(
                    new PartitionBackupTask(
                            client, directory, listener, topic, i, oversized.contains(i)));
        }
        tasks.put(topic.id(), added);
    }

    private TopicBackup describe(TopicListing listing, int run, List<PartitionBackup> partitions) {
        var overrides = new TreeMap<String, String>();
        var inherited = new TreeMap<String, String>();
        for (var config : admin.describeConfigs(new ConfigResource.Topic(listing.name()))) {
            if (config.source().equals("topic")) {
                overrides.put(config.name(), config.value());
            } else if (INHERITED_KEYS.contains(config.name())) {
                inherited.put(config.name(), config.value());
            }
        }
        return new TopicBackup(
                listing.name(),
                listing.id(),
                run,
                startedAtMs,
                false,
                listing.replicationFactor(),
                overrides,
                inherited,
                partitions,
                Map.of());
    }

    /// Returns the compacted partitions whose backup is much larger than their log.
    private Set<Integer> oversizedPartitions(TopicBackup topic) {
        if (!topic.isCompacted() || topic.sizeBytes() == 0) {
            return Set.of();
        }
        var sizes =
                admin.describeReplicas(topic.name()).stream()
                        .collect(
                                Collectors.toMap(
                                        ReplicaUsage::partition,
                                        ReplicaUsage::sizeBytes,
                                        Math::max));
        return IntStream.range(0, topic.partitions().size())
                .filter(
                        i ->
                                topic.partitions()
                                        .get(i)
                                        .isOversized(sizes.getOrDefault(i, Long.MAX_VALUE)))
                .boxed()
                .collect(Collectors.toSet());
    }

    /// Returns the committed offsets by topic name, group and partition.
    private Map<String, Map<String, Map<Integer, CommittedOffset>>> readGroupOffsets(
            BackupManifest previous) {
        // A listing can miss a group whose coordinator is changing, so known groups are always
        // read.
        var names = new TreeSet<>(previous.groups());
        retrier.call("list the groups", admin::listGroups).stream()
                .map(GroupListing::groupId)
                .forEach(names::add);
        var source = new GroupOffsets(admin);
        var byTopic = new HashMap<String, Map<String, Map<Integer, CommittedOffset>>>();
        for (var group : names) {
            retrier.call("read the offsets of group " + group, () -> source.committed(group))
                    .forEach(
                            (partition, committed) -> {
                                // A Kafka client can commit a negative offset, which means that
                                // there is none.
                                if (committed.offset() >= 0) {
                                    byTopic.computeIfAbsent(partition.topic(), _ -> new TreeMap<>())
                                            .computeIfAbsent(group, _ -> new TreeMap<>())
                                            .put(partition.partition(), committed);
                                }
                            });
        }
        return byTopic;
    }

    private Map<String, Map<String, String>> readGroupConfigs() {
        var byGroup = new TreeMap<String, Map<String, String>>();
        var image =
                retrier.call("read the metadata", () -> admin.metadata(OptionalLong.empty()))
                        .getImage();
        for (var config : image.getConfigsList()) {
            if (config.getScope().startsWith(GROUP_SCOPE)) {
                byGroup.computeIfAbsent(
                                config.getScope().substring(GROUP_SCOPE.length()),
                                _ -> new TreeMap<>())
                        .put(config.getName(), config.getValue());
            }
        }
        return byGroup;
    }

    private TopicBackup withGroups(
            TopicBackup topic, Map<String, Map<String, Map<Integer, CommittedOffset>>> byTopic) {
        var committed = new TreeMap<>(byTopic.getOrDefault(topic.name(), Map.of()));
        if (committed.remove(RestoreMarkers.GROUP) != null) {
            listener.onWarning(
                    "topic %s is being restored, so its records and configuration are incomplete"
                            .formatted(topic.name()));
        }
        // Partitions that were added during the run are left to the next one.
        committed
                .values()
                .forEach(
                        offsets ->
                                offsets.keySet()
                                        .removeIf(each -> each >= topic.partitions().size()));
        committed.values().removeIf(Map::isEmpty);
        var result = topic.withGroups(committed);
        committed.forEach(
                (group, offsets) -> {
                    if (!offsets.equals(result.groups().get(group))) {
                        listener.onWarning(
                                "group %s has committed offsets beyond the end of topic %s: the backup has the end offsets instead"
                                        .formatted(group, topic.name()));
                    }
                });
        return result;
    }

    private void copy(BackupManifest resumed) {
        var all = tasks.values().stream().flatMap(List::stream).toList();
        ParallelTasks.run(
                all,
                task -> runStep(task, task::captureEndOffset),
                finished ->
                        listener.onProgress(
                                "reading end offsets: %,d of %,d partitions"
                                        .formatted(finished, all.size())));
        long transactionDeadlineNs =
                System.nanoTime() + Math.min(MAX_TRANSACTION_WAIT_NS, retryTimeoutNs);
        try {
            ParallelTasks.run(
                    all,
                    task -> runStep(task, () -> task.copy(transactionDeadlineNs)),
                    finished -> {
                        if (System.nanoTime() - nextCheckpointNs >= 0) {
                            saveCheckpoint(resumed);
                        }
                        listener.onProgress(
                                "copied %,d MB, %,d of %,d partitions complete"
                                        .formatted(
                                                copiedBytes() / 1_000_000, finished, all.size()));
                    });
        } catch (BackupException e) {
            try {
                saveCheckpoint(resumed);
            } catch (BackupException alsoFailed) {
                e.addSuppressed(alsoFailed);
            }
            throw e;
        }
    }

    private void runStep(PartitionBackupTask task, Runnable step) {
        var topicId = task.topic().id();
        if (tasks.containsKey(topicId)) {
            retrier.run(
                    "back up " + task.partition(),
                    task::copiedBytes,
                    () -> unlessDeleted(topicId, step));
        }
    }

    /// Runs a step. If it fails because its topic has been deleted, leaves the topic out of this
    /// run.
    private void unlessDeleted(String topicId, Runnable step) {
        try {
            step.run();
        } catch (ClientException.Rejected e) {
            if (!e.reason().startsWith("UNKNOWN_TOPIC")
                    || admin.listTopics(false).stream()
                            .anyMatch(each -> each.id().equals(topicId))) {
                throw e;
            }
            var removed = tasks.remove(topicId);
            if (removed != null) {
                listener.onWarning(
                        "topic %s was deleted while it was being backed up"
                                .formatted(removed.getFirst().topic().name()));
            }
        }
    }

    private void saveCheckpoint(BackupManifest resumed) {
        long startNs = System.nanoTime();
        directory.saveCheckpoint(
                new BackupManifest(
                        resumed.clusterId(), resumed.run(), startedAtMs, progress(), Map.of()));
        long nowNs = System.nanoTime();
        nextCheckpointNs =
                nowNs
                        + Math.max(
                                CHECKPOINT_INTERVAL_NS,
                                CHECKPOINT_PAUSE_FACTOR * (nowNs - startNs));
    }

    /// Returns the selected topics with the records that are flushed so far.
    private List<TopicBackup> progress() {
        return tasks.values().stream()
                .map(
                        each ->
                                each.getFirst()
                                        .topic()
                                        .withPartitions(
                                                each.stream()
                                                        .map(PartitionBackupTask::state)
                                                        .toList()))
                .toList();
    }

    private long copiedBytes() {
        return tasks.values().stream()
                .flatMap(List::stream)
                .mapToLong(PartitionBackupTask::copiedBytes)
                .sum();
    }
}
