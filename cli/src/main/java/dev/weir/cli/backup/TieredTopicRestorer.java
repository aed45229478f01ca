// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.backup;

import com.google.protobuf.ByteString;

import dev.weir.api.v1.AttachRemoteLogRequest;
import dev.weir.api.v1.TopicDescription;
import dev.weir.cli.backup.core.BackupManifest;
import dev.weir.cli.backup.core.GroupOffsetSelector;
import dev.weir.cli.backup.core.PartitionBackup;
import dev.weir.cli.backup.core.TopicBackup;
import dev.weir.cli.copy.CommittedOffset;
import dev.weir.client.Admin;
import dev.weir.client.AdminResults;
import dev.weir.client.ClientException;
import dev.weir.client.ErrorReasons;
import dev.weir.client.TopicPartition;
import dev.weir.client.WeirClient;
import dev.weir.common.TopicIdPartition;
import dev.weir.common.config.TieringConfigKeys;
import dev.weir.remote.format.Manifest;
import dev.weir.remote.format.ManifestTopic;
import dev.weir.remote.format.PartitionKeys;
import dev.weir.remote.store.StoreLocation;

import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;

/// The part of a restore that concerns topics whose records are in the source cluster's bucket. It
/// copies each partition's objects, and attaches them to the empty partition of the target. Not
/// thread-safe.
final class TieredTopicRestorer implements AutoCloseable {
    private final WeirClient client;
    private final Admin admin;
    private final RestoreOptions options;
    private final BackupListener listener;
    private final ClusterRetrier retrier;
    private final ClusterBucket cluster;
    private final TieredTopicFinder finder;

    /// The planned offsets of each partition, until the restore replaces them by the actual ones.
    private final Map<TopicPartition, Range> ranges = new ConcurrentHashMap<>();

    /// The partitions that an interrupted restore has finished.
    private final Set<TopicPartition> attached = new HashSet<>();

    /// The target's location; null if it has none yet.
    private @Nullable StoreLocation location;

    /// The restored offsets of a partition.
    ///
    /// @param endOffset exclusive
    /// @param backupEndOffset the partition's end at the last backup; null if no backup has it
    record Range(
            TopicPartition partition,
            long startOffset,
            long endOffset,
            @Nullable Long backupEndOffset) {}

    TieredTopicRestorer(WeirClient client, RestoreOptions options, BackupListener listener) {
        this.client = client;
        this.admin = client.admin();
        this.options = options;
        this.listener = listener;
        this.retrier = new ClusterRetrier(options.retryTimeout(), listener);
        this.cluster = new ClusterBucket(admin, retrier);
        this.finder =
                new TieredTopicFinder(options.tieredFrom(), options.service(), retrier, listener);
    }

    TieredTopicFinder finder() {
        return finder;
    }

    /// Describes the deleted or lost topics below a `remote.storage.url` as if they were a backup.
    Optional<BackupManifest> findWithoutBackup(StoreLocation named) {
        var liveIds =
                admin.listTopics(false).getTopicsList().stream()
                        .map(each -> AdminResults.hex(each.getId()))
                        .collect(Collectors.toSet());
        return finder.findWithoutBackup(
                named,
                options.filter(),
                cluster.formationId(),
                liveIds,
                options.asOfMs().orElse(Long.MAX_VALUE));
    }

    /// Returns a backup whose selected tiered topics and group offsets match the bucket.
    ///
    /// @param versions the result of [TieredTopicFinder#withNewTopics]
    /// @param selected the labels of the versions to restore
    BackupManifest plan(BackupManifest stored, List<TopicBackup> versions, Set<String> selected) {
        var tiered =
                versions.stream()
                        .filter(each -> each.isTiered() && selected.contains(each.label()))
                        .toList();
        if (tiered.isEmpty()) {
            return stored;
        }
        requireSupport();
        tiered.forEach(
                each ->
                        retrier.run(
                                "attach objects to topic " + nameOf(each),
                                () -> checkPermission(nameOf(each))));
        location = cluster.settings().map(options.service()::locationOf).orElse(null);
        var resumed =
                retrier.call(
                        "look for an interrupted restore",
                        () ->
                                admin.listTopics(false).getTopicsCount() == 0
                                        ? Set.<String>of()
                                        : new RestoreMarkers(admin)
                                                .read(
                                                        tiered.stream()
                                                                .map(
                                                                        each ->
                                                                                each.renamed(
                                                                                        nameOf(
                                                                                                each)))
                                                                .toList())
                                                .keySet());
        var saved = stored.latestById();
        var checked = new HashMap<String, TopicBackup>();
        for (var topic : tiered) {
            var found =
                    finder.check(
                            stored,
                            topic,
                            resumed.contains(nameOf(topic)) ? findAttached(topic) : Map.of());
            checked.put(topic.label(), found);
            int savedCount =
                    topic.run() == TopicBackup.NO_RUN
                            ? 0
                            : saved.getOrDefault(topic.id(), topic).partitions().size();
            for (int i = 0; i < found.partitions().size(); i++) {
                var partition = new TopicPartition(nameOf(topic), i);
                var offsets = found.partitions().get(i);
                ranges.put(
                        partition,
                        new Range(
                                partition,
                                offsets.logStartOffset(),
                                offsets.endOffset(),
                                i < savedCount
                                        ? Long.valueOf(topic.partitions().get(i).endOffset())
                                        : null));
            }
        }
        return GroupOffsetSelector.selectForRestore(
                stored,
                versions.stream().map(each -> checked.getOrDefault(each.label(), each)).toList());
    }

    private String nameOf(TopicBackup topic) {
        return options.newName().orElse(topic.name());
    }

    private void requireSupport() {
        if (!Boolean.parseBoolean(
                options.configs().getOrDefault(TieringConfigKeys.ENABLE.name(), "true"))) {
            throw new BackupException(
                    "the records of tiered topics are only in the bucket, so they need"
                            + " remote.storage.enable=true: omit that --config, or skip them with"
                            + " --exclude");
        }
    }

    /// Finds a missing permission before the copying, which can take hours. A node authorizes a
    /// request before it validates it, and one without a manifest changes nothing.
    private void checkPermission(String topic) {
        var request = AttachRemoteLogRequest.newBuilder();
        request.getPartitionBuilder().getTopicBuilder().setName(topic);
        try {
            var _ = admin.attachRemoteLog(request.build());
        } catch (ClientException.Rejected e) {
            if (!e.reason().equals(ErrorReasons.UNKNOWN_TOPIC_OR_PARTITION)
                    && !e.reason().equals(ErrorReasons.INVALID_REQUEST)) {
                throw e;
            }
        }
    }

    private Map<Integer, PartitionBackup> findAttached(TopicBackup topic) {
        var target = describe(nameOf(topic));
        var found = new HashMap<Integer, PartitionBackup>();
        for (var each : target.getPartitionsList()) {
            int number = each.getPartition();
            if (each.getRemoteLog().getVersion() >= RemoteLogCopier.VERSION
                    && number < topic.partitions().size()) {
                var partition = new TopicPartition(nameOf(topic), number);
                try (var reader =
                        client.storedBatchReader(partition, AdminResults.hex(target.getId()))) {
                    var bounds = retrier.call("read the offsets of " + partition, reader::bounds);
                    found.put(
                            number,
                            topic.partitions()
                                    .get(number)
                                    .foundInBucket(
                                            bounds.logStartOffset(),
                                            each.getRemoteLog().getEndOffset(),
                                            List.of()));
                }
                attached.add(partition);
            }
        }
        return found;
    }

    private TopicDescription describe(String topic) {
        return retrier.call("describe topic " + topic, () -> admin.describeTopic(topic)).getTopic();
    }

    /// Returns whether the restore will give the cluster its `remote.storage.url`.
    boolean setsLocation() {
        return !ranges.isEmpty() && location == null;
    }

    /// Returns whether records are restored whose schemas another cluster's registry assigned.
    boolean isFromOtherCluster() {
        return !ranges.isEmpty()
                && !cluster.formationId().equals(Optional.of(finder.bucket().formationId()));
    }

    /// Returns what the operator should know about the plan.
    List<String> warnings() {
        var warnings = new ArrayList<String>();
        if (setsLocation()) {
            warnings.add(
                    "this cluster gets remote.storage.url=%s, because it has none"
                            .formatted(finder.bucket().location().url()));
        }
        // Only a backup can tell a partition without uploads from one whose objects are gone.
        var unknown =
                ranges().stream()
                        .filter(each -> each.backupEndOffset == null && each.endOffset == 0)
                        .toList();
        if (!unknown.isEmpty()) {
            warnings.add(
                    "%d tiered partition(s), such as %s, have no records in the bucket and are restored as empty: any records that they had were not uploaded, have expired or were deleted"
                            .formatted(unknown.size(), unknown.getFirst().partition));
        }
        if (isFromOtherCluster()) {
            warnings.add(
                    "tiered topics are copied from %s, and lack any records that were not uploaded; the objects there are not deleted"
                            .formatted(finder.bucket().url()));
            var newer =
                    ranges().stream()
                            .filter(
                                    each ->
                                            each.endOffset
                                                    > Objects.requireNonNullElse(
                                                            each.backupEndOffset, each.startOffset))
                            .toList();
            if (!newer.isEmpty()) {
                warnings.add(
                        "%d tiered partition(s), such as %s, have records that are newer than the last backup, and may lack their schema"
                                .formatted(newer.size(), newer.getFirst().partition));
            }
        } else if (!ranges.isEmpty()) {
            warnings.add(
                    "tiered topics lack any records that were not uploaded, and new records take"
                            + " their offsets");
        }
        if (!ranges.isEmpty()) {
            warnings.add(
                    "each tiered partition ends at its own last upload, so the last committed"
                            + " transactions may be restored in part");
        }
        return warnings;
    }

    /// Returns the offsets of all tiered partitions, sorted by topic and number.
    List<Range> ranges() {
        return ranges.values().stream()
                .sorted(
                        Comparator.<Range, String>comparing(each -> each.partition.topic())
                                .thenComparingInt(each -> each.partition.partition()))
                .toList();
    }

    /// Returns whether this class restores a partition. One without records needs no remote log.
    boolean restores(TopicPartition partition) {
        var range = ranges.get(partition);
        return attached.contains(partition)
                || (range != null && range.startOffset < range.endOffset);
    }

    /// Raises a group's offset to the start of the restored log, which can have advanced since the
    /// plan.
    CommittedOffset withinLog(TopicPartition partition, CommittedOffset committed) {
        var range = ranges.get(partition);
        return range != null && committed.offset() >= 0 && committed.offset() < range.startOffset
                ? committed.resetTo(range.startOffset)
                : committed;
    }

    /// Lets the cluster accept tiered topics.
    void prepare() {
        if (setsLocation()) {
            cluster.set(finder.bucket().location());
            // The cluster may already have had a setting for the encryption.
            location =
                    cluster.settings()
                            .map(options.service()::locationOf)
                            .orElse(finder.bucket().location());
        }
    }

    /// Restores the tiered ones of topics that exist in the cluster.
    ///
    /// @return the size of the batches that were copied, in bytes
    long restore(List<RestorePlan.Topic> topics) {
        if (ranges.isEmpty()) {
            return 0;
        }
        var formationId = cluster.formationId().orElseThrow();
        try (var copier =
                new RemoteLogCopier(finder.bucket(), Objects.requireNonNull(location), retrier)) {
            var tasks = new ArrayList<Runnable>();
            for (var topic : topics.stream().filter(each -> each.backup().isTiered()).toList()) {
                var topicId = describe(topic.backup().name()).getId();
                for (int i = 0; i < topic.backup().partitions().size(); i++) {
                    var partition = new TopicPartition(topic.backup().name(), i);
                    var keys =
                            new PartitionKeys(
                                    formationId,
                                    new TopicIdPartition(
                                            SourceBucket.uuidOf(AdminResults.hex(topicId)), i));
                    if (restores(partition) && !attached.contains(partition)) {
                        tasks.add(() -> attach(partition, topicId, copy(copier, topic, keys)));
                    }
                }
            }
            ParallelTasks.run(
                    tasks,
                    Runnable::run,
                    finished ->
                            listener.onProgress(
                                    "copied %,d MB of tiered topics, %,d of %,d partitions complete"
                                            .formatted(
                                                    copier.copiedBytes() / 1_000_000,
                                                    finished,
                                                    tasks.size())));
            return copier.copiedBytes();
        }
    }

    private Manifest copy(RemoteLogCopier copier, RestorePlan.Topic topic, PartitionKeys target) {
        var backup = topic.backup();
        int number = target.partition().partition();
        return copier.copy(
                finder.bucket().keys(backup.id(), number),
                target,
                new ManifestTopic(backup.name(), backup.partitions().size(), topic.configs()),
                backup.partitions().get(number));
    }

    private void attach(TopicPartition partition, ByteString topicId, Manifest manifest) {
        var request = AttachRemoteLogRequest.newBuilder().setManifest(manifest.id().toString());
        request.getPartitionBuilder()
                .setPartition(partition.partition())
                .getTopicBuilder()
                .setId(topicId);
        var response =
                retrier.call(
                        "attach the objects of " + partition,
                        () -> admin.attachRemoteLog(request.build()));
        // The group offsets were selected for the planned end, and could skip new records.
        if (response.getEndOffset() < Objects.requireNonNull(ranges.get(partition)).endOffset) {
            throw new BackupException(
                    "another restore has filled %s up to offset %d: wait until it has finished, or run this command again if it was interrupted"
                            .formatted(partition, response.getEndOffset()));
        }
        ranges.computeIfPresent(
                partition,
                (_, planned) ->
                        new Range(
                                partition,
                                response.getStartOffset(),
                                response.getEndOffset(),
                                planned.backupEndOffset));
    }

    @Override
    public void close() {
        finder.close();
    }
}
