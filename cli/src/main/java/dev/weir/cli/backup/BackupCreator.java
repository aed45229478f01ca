// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.backup;

import dev.weir.api.v1.ConfigSource;
import dev.weir.api.v1.ReplicaUsage;
import dev.weir.api.v1.TopicListing;
import dev.weir.cli.backup.core.BackupManifest;
import dev.weir.cli.backup.core.FormerVersion;
import dev.weir.cli.backup.core.GroupOffsetSelector;
import dev.weir.cli.backup.core.GroupOffsetSelector.Reading;
import dev.weir.cli.backup.core.Omissions;
import dev.weir.cli.backup.core.PartitionBackup;
import dev.weir.cli.backup.core.TopicBackup;
import dev.weir.cli.copy.CommittedOffset;
import dev.weir.cli.copy.TopicFilter;
import dev.weir.client.Admin;
import dev.weir.client.AdminResults;
import dev.weir.client.ClientException;
import dev.weir.client.ConfigResource;
import dev.weir.client.WeirClient;
import dev.weir.common.config.ConfigKeys;

import org.jspecify.annotations.Nullable;

import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/// One run of `weir backup create`, which brings a backup directory up to date with a cluster.
///
/// The run reads the consumer groups' committed offsets first, then the partitions' end offsets,
/// and then the records. The order matters for applications that consume input and produce results.
/// If a backup had the committed offset but not the results, the application would skip that input
/// after a restore. [GroupOffsetSelector] therefore stores the new group offsets only if all
/// records up to the end offsets were copied.
///
/// [BackupPruner] decides which records of earlier runs are deleted. Not thread-safe.
public final class BackupCreator {

    /// The minimum ratio of the time between checkpoints to the time that writing one takes.
    private static final int CHECKPOINT_PAUSE_FACTOR = 10;

    static final String GROUP_SCOPE = "group/";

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

    private final WeirClient client;
    private final Admin admin;
    private final BackupDirectory directory;
    private final BackupListener listener;
    private final ClusterRetrier retrier;
    private final long startedAtMs = System.currentTimeMillis();

    private final TopicDeletionCheck deletions;
    private final PartitionCopier copier;
    private final TransactionSplitCheck splits = new TransactionSplitCheck();

    /// The selected topics, by ID.
    private final Map<String, TopicCopy> copies = new HashMap<>();

    private long nextCheckpointNs = System.nanoTime();

    /// The cluster's timeline position after the run has read its metadata.
    private @Nullable String position;

    /// The result of a run.
    ///
    /// @param manifest the contents of the backup after the run
    /// @param copiedBytes the size of the batches that the run read from the cluster
    public record Result(BackupManifest manifest, long copiedBytes) {}

    /// The tasks of one topic.
    ///
    /// @param earlier the version that they continue, with the same number of partitions
    private record TopicCopy(TopicBackup earlier, List<PartitionBackupTask> tasks) {
        /// Returns the topic with the records that are flushed so far.
        TopicBackup progress() {
            return tasks.getFirst()
                    .topic()
                    .withPartitions(tasks.stream().map(PartitionBackupTask::state).toList());
        }

        /// Returns the versions from which the cluster has diverged, oldest first.
        List<TopicBackup> diverged() {
            var states = tasks.stream().map(PartitionBackupTask::divergedStates).toList();
            var versions = new ArrayList<TopicBackup>();
            int count = states.stream().mapToInt(List::size).max().orElse(0);
            for (int version = 0; version < count; version++) {
                var partitions = new ArrayList<>(earlier.partitions());
                for (int i = 0; i < states.size(); i++) {
                    if (version < states.get(i).size()) {
                        partitions.set(i, states.get(i).get(version));
                    }
                }
                versions.add(
                        earlier.withPartitions(partitions)
                                .withGroups(earlier.groups())
                                .asFormer(new FormerVersion(FormerVersion.Cause.DIVERGED, 1)));
            }
            return versions;
        }
    }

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
        this.deletions = new TopicDeletionCheck(admin);
        this.copier = new PartitionCopier(admin, deletions, retryTimeout, listener);
        this.retrier = new ClusterRetrier(retryTimeout, listener);
    }

    /// Runs the backup. It is durable on return, and records what the cluster could not serve.
    ///
    /// @throws BackupException if the run fails; the previous backup is then intact, and the next
    ///   run resumes
    public Result run(CreateOptions options) {
        var clusterId = admin.serverInfo().getClusterId();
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
        var source = new BackupSourceCheck(admin, retrier, directory.root());
        position =
                source.requireDescent(
                        resumed.position() == null ? previous.position() : resumed.position());
        requireDiscardable(previous, options);
        var securityCopier = new SecurityCopier(admin, retrier);
        var security = options.skipsSecurity() ? previous.security() : securityCopier.read();
        var visibility = securityCopier.visibility();
        var hidden = checkVisibility(visibility, options.filter());
        // A topic that is created while the offsets are read may already have their output.
        var listedBefore = listTopics();
        var groups = new GroupOffsetReader(admin, retrier, listener);
        groups.read(previous);
        var listed = listTopics();
        var unfinished = withGroupsOf(previous, resumed);
        var tiered = new TieredTopicReferences(admin, retrier, listener, options, visibility);
        var selected = select(listed, options.filter(), previous, visibility);
        createTasks(selected, previous, unfinished, tiered);
        var groupConfigs = readGroupConfigs();
        position = source.requireDescent(position);
        directory.begin(previous, resumed.withPosition(position));
        copy(unfinished);
        boolean mayContinue =
                splits.hasCopiedTransactions()
                        && (hasGaps(progress()) || copier.mayContinueTransactions(tasks()));
        var schemas =
                options.skipsSchemas()
                        ? SchemaCopier.keep(previous, null)
                        : new SchemaCopier(client, directory, retrier).save(previous);
        // A cluster that was formed again during a long run would report every topic as deleted.
        position = source.requireDescent(position);

        var selection = selectOffsets(previous, options, groups.result(listedBefore, listed));
        // The rest of a transaction may also be in a topic that this run has not brought up to
        // date.
        boolean mayBeElsewhere =
                (splits.hasCopiedTransactions() || previous.maySplitTransactions())
                        && (hasGaps(selection.topics())
                                || selection.topics().stream()
                                        .anyMatch(each -> each.run() != resumed.run()));
        var result =
                new BackupManifest(
                        clusterId,
                        resumed.run(),
                        startedAtMs,
                        selection.topics().stream()
                                .map(each -> markIfBeingRestored(each, groups))
                                .toList(),
                        options.filter().included().isEmpty()
                                ? groupConfigs
                                : configsOfReaders(selection.topics(), groupConfigs, previous),
                        security,
                        selection.held(),
                        position,
                        schemas,
                        tiered.source(previous),
                        new Omissions(hidden, mayContinue || mayBeElsewhere));
        var uncommitted = new ArrayList<>(diverged(unfinished));
        unfinished.currentTopics().stream()
                .filter(each -> options.filter().test(each.name()) && isDeleted(each))
                .forEach(uncommitted::add);
        var pruner =
                new BackupPruner(
                        directory,
                        listener,
                        this::isDeleted,
                        name -> options.prunes() && options.filter().test(name),
                        options.discarded(),
                        System.currentTimeMillis());
        return new Result(
                pruner.commit(previous, uncommitted, unfinished.currentTopics(), result),
                copiedBytes());
    }

    private static boolean hasGaps(List<TopicBackup> topics) {
        return topics.stream()
                .flatMap(topic -> topic.partitions().stream())
                .anyMatch(each -> !each.missingRanges().isEmpty());
    }

    /// A topic that is being restored has only some of its records, and a temporary configuration.
    private TopicBackup markIfBeingRestored(TopicBackup topic, GroupOffsetReader groups) {
        if (!copies.containsKey(topic.id()) || !groups.isBeingRestored(topic.name())) {
            return topic;
        }
        var detail = "a restore of the topic is unfinished; finish it, or delete the topic";
        return topic.withPartitions(
                topic.partitions().stream().map(each -> each.unavailable(detail)).toList());
    }

    private static void requireDiscardable(BackupManifest previous, CreateOptions options) {
        for (var label : options.discarded()) {
            var version =
                    previous.topics().stream()
                            .filter(each -> each.label().equals(label))
                            .findFirst();
            if (version.isEmpty()) {
                throw new BackupException(
                        "cannot discard %s: the backup has no such version; 'weir backup verify' lists them"
                                .formatted(label));
            }
            if (!version.get().isFormer() && options.filter().test(label)) {
                throw new BackupException(
                        "cannot discard %s: this run backs it up; add --exclude %s"
                                .formatted(label, label));
            }
        }
    }

    /// Returns a checkpoint whose topics have the group offsets of the last completed run.
    private static BackupManifest withGroupsOf(BackupManifest previous, BackupManifest checkpoint) {
        var committed = previous.latestById();
        return checkpoint.withTopics(
                checkpoint.topics().stream()
                        .map(
                                each ->
                                        each.isFormer()
                                                ? each
                                                : each.withGroups(
                                                        committed
                                                                .getOrDefault(each.id(), each)
                                                                .groups()))
                        .toList());
    }

    private boolean isDeleted(TopicBackup topic) {
        if (copies.containsKey(topic.id())) {
            return copier.isDeleted(topic);
        }
        return retrier.call(
                "describe topic " + topic.name(),
                () -> deletions.isDeleted(topic.name(), topic.id()));
    }

    /// Returns all current versions after the run, with their group offsets.
    private GroupOffsetSelector.Selection selectOffsets(
            BackupManifest previous, CreateOptions options, Reading reading) {
        var topics = new ArrayList<>(progress());
        var deletedIds = new HashSet<String>();
        var skipped = new ArrayList<String>();
        for (var topic : previous.currentTopics()) {
            if (copies.containsKey(topic.id()) || options.discarded().contains(topic.label())) {
                continue;
            }
            if (!options.filter().test(topic.name())) {
                topics.add(topic);
                if (isDeleted(topic)) {
                    deletedIds.add(topic.id());
                } else {
                    skipped.add(topic.name());
                }
            } else if (!isDeleted(topic)) {
                topics.add(
                        topic.withPartitions(
                                topic.partitions().stream()
                                        .map(
                                                each ->
                                                        each.unavailable(
                                                                "this user may not describe the"
                                                                        + " topic"))
                                        .toList()));
            }
        }
        var selection =
                GroupOffsetSelector.select(
                        previous, topics, deletedIds, reading, endOffsets(), startedAtMs);
        if (selection.held() != null && !skipped.isEmpty()) {
            listener.onWarning(
                    "this run skipped %d topic(s) of the backup, such as %s, so the group offsets advance only after a run has copied them: to remove one from the backup, add --discard %s"
                            .formatted(skipped.size(), skipped.getFirst(), skipped.getFirst()));
        }
        if (selection.held() == null && reading instanceof Reading.Succeeded(var offsets)) {
            selection
                    .topics()
                    .forEach(
                            topic ->
                                    warnIfLowered(
                                            topic, offsets.getOrDefault(topic.id(), Map.of())));
        }
        return selection;
    }

    private void warnIfLowered(TopicBackup topic, Map<String, Map<Integer, CommittedOffset>> read) {
        topic.groups()
                .forEach(
                        (group, stored) -> {
                            if (!read.getOrDefault(group, stored)
                                    .entrySet()
                                    .containsAll(stored.entrySet())) {
                                listener.onWarning(
                                        "group %s has committed offsets beyond the end of topic %s: the backup has the end offsets instead"
                                                .formatted(group, topic.name()));
                            }
                        });
    }

    private Map<String, Map<Integer, Long>> endOffsets() {
        var byTopic = new TreeMap<String, Map<Integer, Long>>();
        for (var task : tasks()) {
            task.capturedEndOffset()
                    .ifPresent(
                            end ->
                                    byTopic.computeIfAbsent(task.topic().id(), _ -> new TreeMap<>())
                                            .put(task.partition().partition(), end));
        }
        return byTopic;
    }

    /// Returns why the run may leave out something that it was asked to back up, or null.
    private @Nullable String checkVisibility(CallerVisibility visibility, TopicFilter filter) {
        var hidden = visibility.hiddenFrom(filter);
        var restriction = visibility.restriction();
        if (hidden.isEmpty() && restriction.isPresent()) {
            listener.onWarning(
                    "%s: the backup has only the topics and groups that it may describe, and likewise for schemas"
                            .formatted(restriction.get()));
        }
        return hidden.orElse(null);
    }

    private List<TopicListing> listTopics() {
        return retrier.call("list the topics", () -> admin.listTopics(false).getTopicsList());
    }

    private List<TopicListing> select(
            List<TopicListing> all,
            TopicFilter filter,
            BackupManifest previous,
            CallerVisibility visibility) {
        var known =
                Stream.concat(
                                all.stream().map(TopicListing::getName),
                                previous.topics().stream().map(TopicBackup::name))
                        .toList();
        var unmatched = filter.firstUnmatched(known);
        if (unmatched.isPresent()) {
            throw new BackupException(
                    "there is no topic %s: 'weir topic list' lists the topics"
                            .formatted(unmatched.get()));
        }
        // An excluded topic may be a hidden one.
        if (visibility.restriction().isEmpty()) {
            filter.exclusionWarnings(known).forEach(listener::onWarning);
        }
        return all.stream().filter(each -> filter.test(each.getName())).toList();
    }

    private void createTasks(
            List<TopicListing> listings,
            BackupManifest previous,
            BackupManifest resumed,
            TieredTopicReferences tiered) {
        var committed = previous.latestById();
        var latest = new HashMap<>(committed);
        resumed.currentTopics().forEach(each -> latest.put(each.id(), each));
        var purgedIds =
                previous.topics().stream()
                        .filter(TopicBackup::isRemoved)
                        .map(TopicBackup::id)
                        .collect(Collectors.toSet());
        for (var listing : listings) {
            var earlier = latest.get(AdminResults.hex(listing.getId()));
            var partitions = partitions(earlier, listing.getPartitions());
            partitions.forEach(each -> each.segments().forEach(directory::requirePresent));
            Runnable addTopic =
                    () -> {
                        var topic =
                                tiered.referIfTiered(
                                        describe(listing, resumed.run(), partitions), earlier);
                        addTasks(
                                topic,
                                earlier == null ? topic : earlier.withPartitions(partitions),
                                partitions(
                                        committed.get(AdminResults.hex(listing.getId())),
                                        listing.getPartitions()),
                                purgedIds.contains(topic.id()));
                    };
            retrier.run(
                    "describe topic " + listing.getName(), () -> unlessDeleted(listing, addTopic));
        }
    }

    /// Returns the first `count` partitions of a version, and empty ones where it has no records.
    private List<PartitionBackup> partitions(@Nullable TopicBackup topic, int count) {
        return IntStream.range(0, count)
                .mapToObj(
                        i ->
                                topic != null && !topic.isTiered() && i < topic.partitions().size()
                                        ? topic.partitions().get(i)
                                        : PartitionBackup.empty(startedAtMs))
                .toList();
    }

    private void addTasks(
            TopicBackup topic,
            TopicBackup earlier,
            List<PartitionBackup> committed,
            boolean isPurged) {
        var oversized = oversizedPartitions(topic);
        var added = new ArrayList<PartitionBackupTask>();
        for (int i = 0; i < topic.partitions().size(); i++) {
            added.add(
                    new PartitionBackupTask(
                            client,
                            directory,
                            listener,
                            topic,
                            i,
                            committed.get(i),
                            oversized.contains(i),
                            isPurged,
                            splits));
        }
        copies.put(topic.id(), new TopicCopy(earlier, added));
    }

    private TopicBackup describe(TopicListing listing, int run, List<PartitionBackup> partitions) {
        var overrides = new TreeMap<String, String>();
        var inherited = new TreeMap<String, String>();
        for (var config :
                admin.describeConfigs(new ConfigResource.Topic(listing.getName()))
                        .getConfigsList()) {
            if (config.getSource() == ConfigSource.CONFIG_SOURCE_TOPIC) {
                overrides.put(config.getName(), config.getValue());
            } else if (INHERITED_KEYS.contains(config.getName())) {
                inherited.put(config.getName(), config.getValue());
            }
        }
        return new TopicBackup(
                listing.getName(),
                AdminResults.hex(listing.getId()),
                run,
                startedAtMs,
                false,
                listing.getReplicationFactor(),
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
                admin.describeReplicas(topic.name()).getReplicasList().stream()
                        .collect(
                                Collectors.toMap(
                                        ReplicaUsage::getPartition,
                                        ReplicaUsage::getSizeBytes,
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

    /// Updates only the settings of the groups that read the backup's topics. Restoring a backup of
    /// some topics would otherwise reset the settings of every group in the cluster.
    private static Map<String, Map<String, String>> configsOfReaders(
            List<TopicBackup> topics,
            Map<String, Map<String, String>> current,
            BackupManifest previous) {
        var configs = new TreeMap<>(previous.groupConfigs());
        for (var topic : topics) {
            topic.groups()
                    .keySet()
                    .forEach(group -> configs.compute(group, (_, _) -> current.get(group)));
        }
        return configs;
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

    private void copy(BackupManifest resumed) {
        try {
            copier.copy(
                    tasks(),
                    () -> {
                        if (System.nanoTime() - nextCheckpointNs >= 0) {
                            saveCheckpoint(resumed);
                        }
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

    /// Runs a step. If it fails because its topic has been deleted, leaves the topic out of this
    /// run.
    private void unlessDeleted(TopicListing topic, Runnable step) {
        try {
            step.run();
        } catch (ClientException.Rejected e) {
            if (!TopicDeletionCheck.isUnknownTopic(e)
                    || !deletions.isDeleted(topic.getName(), AdminResults.hex(topic.getId()))) {
                throw e;
            }
        }
    }

    private void saveCheckpoint(BackupManifest resumed) {
        long startNs = System.nanoTime();
        // In this order, a state that diverges meanwhile is in at least one of the two lists.
        var topics = new ArrayList<>(progress());
        topics.addAll(diverged(resumed));
        resumed.currentTopics().stream()
                .filter(each -> !copies.containsKey(each.id()) || copier.isDeleted(each))
                .forEach(topics::add);
        directory.saveCheckpoint(
                new BackupManifest(
                                resumed.clusterId(), resumed.run(), startedAtMs, topics, Map.of())
                        .withPosition(position));
        long nowNs = System.nanoTime();
        nextCheckpointNs =
                nowNs
                        + Math.max(
                                directory.tuning().checkpointInterval().toNanos(),
                                CHECKPOINT_PAUSE_FACTOR * (nowNs - startNs));
    }

    /// Returns the selected topics with the records that are flushed so far.
    private List<TopicBackup> progress() {
        return copies.values().stream()
                .map(TopicCopy::progress)
                .filter(each -> !copier.isDeleted(each))
                .toList();
    }

    /// Returns the versions from which an interrupted run or this one found the cluster diverged.
    private List<TopicBackup> diverged(BackupManifest resumed) {
        return Stream.concat(
                        resumed.topics().stream().filter(TopicBackup::isFormer),
                        copies.values().stream().flatMap(each -> each.diverged().stream()))
                .toList();
    }

    private List<PartitionBackupTask> tasks() {
        return copies.values().stream().flatMap(each -> each.tasks().stream()).toList();
    }

    private long copiedBytes() {
        return tasks().stream().mapToLong(PartitionBackupTask::copiedBytes).sum();
    }
}
