// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.backup;

import dev.weir.cli.backup.core.BackupManifest;
import dev.weir.cli.backup.core.MissingRange;
import dev.weir.cli.backup.core.PartitionBackup;
import dev.weir.cli.backup.core.TopicBackup;
import dev.weir.cli.copy.TopicFilter;
import dev.weir.common.config.TieringConfigKeys;
import dev.weir.remote.format.RemoteRange;
import dev.weir.remote.store.ObjectStore;
import dev.weir.remote.store.ObjectStoreException;
import dev.weir.remote.store.StoreLocation;

import org.jspecify.annotations.Nullable;

import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/// Finds the tiered topics of a backup in the source cluster's bucket, which can have both more and
/// less than at the last run. The bucket is opened on first use. Not thread-safe.
final class TieredTopicFinder implements AutoCloseable {
    private final Optional<StoreLocation> tieredFrom;
    private final S3Service service;
    private final ClusterRetrier retrier;
    private final BackupListener listener;

    /// The contents that [#check] found in the bucket, by topic ID.
    private final Map<String, Contents> contents = new ConcurrentHashMap<>();

    private @Nullable ObjectStore store;
    private @Nullable SourceBucket bucket;

    /// The uploaded records of a topic.
    ///
    /// @param oldestTimestampMs the earliest time from which `retention.ms` counts for an object
    private record Contents(long sizeBytes, long maxPartitionBytes, long oldestTimestampMs) {
        static final Contents NONE = new Contents(0, 0, Long.MAX_VALUE);

        Contents plus(Contents other) {
            return new Contents(
                    sizeBytes + other.sizeBytes,
                    Math.max(maxPartitionBytes, other.maxPartitionBytes),
                    Math.min(oldestTimestampMs, other.oldestTimestampMs));
        }
    }

    /// @param tieredFrom replaces the location that the backup has
    TieredTopicFinder(
            Optional<StoreLocation> tieredFrom,
            S3Service service,
            ClusterRetrier retrier,
            BackupListener listener) {
        this.service = service;
        this.tieredFrom = tieredFrom;
        this.retrier =
                retrier.withRemedy(
                        "correct this and run the command again, name a copy of the bucket with"
                                + " --tiered-from, or skip the tiered topics with --exclude");
        this.listener = listener;
    }

    /// Returns the bucket in which topics were found.
    SourceBucket bucket() {
        return Objects.requireNonNull(bucket);
    }

    private SourceBucket open(BackupManifest manifest) {
        if (bucket == null) {
            var location =
                    tieredFrom.orElseGet(
                            () ->
                                    service.locationOf(
                                            Objects.requireNonNull(manifest.tieredSource())));
            store = location.open();
            bucket =
                    new SourceBucket(
                            location,
                            store,
                            ClusterBucket.formationOf(manifest.position()).orElseThrow(),
                            retrier);
        }
        return bucket;
    }

    /// Describes the topics below a `remote.storage.url` as if they were a backup.
    ///
    /// @param named that URL, optionally followed by the formation id of one cluster
    /// @param targetId the formation id of the target cluster
    /// @param liveIds the topics of the target cluster, which are restored only if they are named
    ///   with their id
    /// @param asOfMs as in [SourceBucket]
    /// @return empty if no cluster has objects there
    /// @throws BackupException unless exactly one cluster has a selected topic
    Optional<BackupManifest> findWithoutBackup(
            StoreLocation named,
            TopicFilter filter,
            Optional<UUID> targetId,
            Set<String> liveIds,
            long asOfMs) {
        var formationId =
                SourceBucket.parseId(named.url().substring(named.url().lastIndexOf('/') + 1));
        var location = formationId.isPresent() ? parentOf(named) : named;
        var opened = location.open();
        store = opened;
        var formationIds =
                formationId
                        .map(List::of)
                        .orElseGet(
                                () ->
                                        retrier
                                                .callFirst(
                                                        "list the clusters",
                                                        () -> opened.listDirectories(""))
                                                .stream()
                                                .flatMap(
                                                        name -> SourceBucket.parseId(name).stream())
                                                .toList());
        if (formationIds.isEmpty()) {
            return Optional.empty();
        }
        var choices = new ArrayList<String>();
        var manifest = BackupManifest.empty("");
        List<SourceBucket.Topic> topics = List.of();
        for (var id : formationIds) {
            var candidate = new SourceBucket(location, opened, id, retrier, asOfMs);
            var found =
                    candidate.topics(
                            topicId -> !liveIds.contains(topicId) || isNamedById(topicId, filter),
                            listener);
            var versions =
                    versionsOf(found, new HashSet<>(), each -> !isNamedById(each.id(), filter));
            if (versions.stream().anyMatch(each -> filter.test(each.label()))) {
                choices.add(
                        "%s (%slast upload: %s)"
                                .formatted(
                                        candidate.url(),
                                        targetId.equals(Optional.of(id)) ? "this cluster, " : "",
                                        Instant.ofEpochMilli(found.getFirst().writtenAtMs())));
                bucket = candidate;
                topics = found;
                manifest = manifest.withTopics(versions);
            }
        }
        if (choices.isEmpty()) {
            throw new BackupException(
                    "%s holds no backup, and no deleted or lost tiered topic that matches: check the names; the objects of a deleted topic are kept only for remote.log.delete.delay.ms, and an existing topic must be named as NAME@ID, with the first 8 digits of its id"
                            .formatted(named.url()));
        }
        if (choices.size() > 1) {
            throw new BackupException(
                    "%s has topics of several clusters: specify one of %s"
                            .formatted(named.url(), String.join(", ", choices)));
        }
        if (targetId.equals(Optional.of(bucket().formationId()))) {
            requireUniqueNames(topics, filter);
        }
        return Optional.of(manifest);
    }

    private static boolean isNamedById(String topicId, TopicFilter filter) {
        return filter.included().stream()
                .anyMatch(label -> label.endsWith("@" + topicId.substring(0, 8)));
    }

    /// Of several deleted topics, the latest is often not the wanted one: it may be an abandoned
    /// restore, or a topic that an application created again. The objects of the others expire, so
    /// a wrong guess would lose their records.
    private static void requireUniqueNames(List<SourceBucket.Topic> deleted, TopicFilter filter) {
        var byName =
                deleted.stream().collect(Collectors.groupingBy(each -> each.description().name()));
        byName.forEach(
                (name, topics) -> {
                    if (topics.size() > 1 && filter.test(name)) {
                        throw new BackupException(
                                "several deleted topics were named %s: select one with %s"
                                        .formatted(
                                                name,
                                                topics.stream()
                                                        .map(TieredTopicFinder::describeChoice)
                                                        .collect(Collectors.joining(" or "))));
                    }
                });
    }

    private static String describeChoice(SourceBucket.Topic topic) {
        return "--topic %s (offsets: %d, last upload: %s)"
                .formatted(
                        topic.label(),
                        topic.offsetCount(),
                        Instant.ofEpochMilli(topic.writtenAtMs()));
    }

    private static StoreLocation parentOf(StoreLocation location) {
        return switch (location) {
            case StoreLocation.S3 s3 ->
                    s3.withPrefix(
                            s3.prefix().substring(0, Math.max(0, s3.prefix().lastIndexOf('/'))));
            case StoreLocation.Directory(var root) ->
                    new StoreLocation.Directory(root.resolve(".."));
        };
    }

    /// Returns a backup's versions with the tiered topics and partitions that were added after its
    /// last run. A restore that names only untiered topics does not need the bucket.
    List<TopicBackup> withNewTopics(BackupManifest manifest, TopicFilter filter) {
        var source = manifest.tieredSource();
        var untiered =
                manifest.topics().stream()
                        .filter(each -> !each.isTiered())
                        .map(TopicBackup::label)
                        .collect(Collectors.toSet());
        if (source == null
                || (!filter.included().isEmpty() && untiered.containsAll(filter.included()))) {
            warnAboutNewerUploads(manifest, filter);
            return manifest.topics();
        }
        List<SourceBucket.Topic> found;
        try {
            found = open(manifest).topics(_ -> true, listener);
        } catch (BackupException | ObjectStoreException e) {
            // The loss of the bucket must not keep the operator from restoring everything else.
            if (manifest.currentTopics().stream()
                    .anyMatch(each -> each.isTiered() && filter.test(each.label()))) {
                throw e;
            }
            listener.onWarning(
                    "tiered topics that were created after the backup are not restored: "
                            + e.getMessage());
            return manifest.topics();
        }
        var foundById =
                found.stream().collect(Collectors.toMap(SourceBucket.Topic::id, each -> each));
        var versions = new ArrayList<TopicBackup>();
        for (var topic : manifest.topics()) {
            var uploaded = foundById.get(topic.id());
            if (uploaded != null
                    && !topic.isTiered()
                    && !topic.isFormer()
                    && uploaded.writtenAtMs() > topic.capturedAtMs()
                    && filter.test(topic.label())) {
                listener.onWarning(
                        "the bucket may have newer records of topic %s than the backup's copy: to read them, run 'weir backup restore %s --topic %s --as NAME'"
                                .formatted(topic.name(), bucket().url(), topic.name()));
            }
            versions.add(
                    uploaded != null && topic.isTiered()
                            ? topic.withPartitions(padded(topic.partitions(), uploaded))
                            : topic);
        }
        var knownIds = manifest.latestById().keySet();
        // A selected topic that the run did not see was created after it, or deleted before it.
        versions.addAll(
                versionsOf(
                        found.stream().filter(each -> !knownIds.contains(each.id())).toList(),
                        manifest.currentTopics().stream()
                                .map(TopicBackup::name)
                                .collect(Collectors.toCollection(HashSet::new)),
                        each ->
                                source.selects(each.description().name())
                                        && each.writtenAtMs() / 1000
                                                >= manifest.createdAtMs() / 1000));
        return versions;
    }

    /// A backup with its own copy of a tiered topic does not use the bucket, although uploads
    /// continued after its last run.
    private void warnAboutNewerUploads(BackupManifest manifest, TopicFilter filter) {
        manifest.topics().stream()
                .filter(each -> !each.isTiered() && filter.test(each.label()))
                .filter(
                        each ->
                                Boolean.parseBoolean(
                                        each.configs().get(TieringConfigKeys.ENABLE.name())))
                .findFirst()
                .ifPresent(
                        each ->
                                listener.onWarning(
                                        "the source cluster's remote.storage.url may have newer records of tiered topics than the backup: to read them, run a command such as 'weir backup restore URL --topic %s --as NAME'"
                                                .formatted(each.name())));
    }

    /// Converts topics into versions. The first one of a name that passes `mayBeCurrent` is
    /// restored by default, and the others are former versions.
    private static List<TopicBackup> versionsOf(
            List<SourceBucket.Topic> topics,
            Set<String> usedNames,
            Predicate<SourceBucket.Topic> mayBeCurrent) {
        var versions = new ArrayList<TopicBackup>();
        for (var topic : topics) {
            var name = topic.description().name();
            var configs = new HashMap<>(topic.description().configs());
            configs.put(TieringConfigKeys.ENABLE.name(), "true");
            boolean isFormer = !(mayBeCurrent.test(topic) && usedNames.add(name));
            versions.add(
                    new TopicBackup(
                                    name,
                                    topic.id(),
                                    TopicBackup.NO_RUN,
                                    0,
                                    isFormer,
                                    0,
                                    configs,
                                    Map.of(),
                                    List.of(),
                                    Map.of())
                            .asTiered(padded(List.of(), topic)));
        }
        return versions;
    }

    private static List<PartitionBackup> padded(
            List<PartitionBackup> partitions, SourceBucket.Topic topic) {
        var all = new ArrayList<>(partitions);
        while (all.size() < topic.description().partitionCount()) {
            all.add(PartitionBackup.empty(0));
        }
        return all;
    }

    /// Returns a tiered version with the offsets that the bucket has now.
    ///
    /// @param attached the partitions that an interrupted restore has finished, by number. They no
    ///   longer depend on the source
    TopicBackup check(
            BackupManifest manifest, TopicBackup topic, Map<Integer, PartitionBackup> attached) {
        var source = open(manifest);
        var checked = new ConcurrentSkipListMap<>(attached);
        ParallelTasks.run(
                IntStream.range(0, topic.partitions().size())
                        .filter(i -> !attached.containsKey(i))
                        .boxed()
                        .toList(),
                i -> checked.put(i, check(source, topic, i)),
                _ -> listener.onProgress("checking the objects of topic " + topic.label()));
        return topic.withPartitions(List.copyOf(checked.values()));
    }

    private PartitionBackup check(SourceBucket source, TopicBackup topic, int number) {
        var log = source.read(source.keys(topic.id(), number));
        var partition =
                topic.partitions()
                        .get(number)
                        .foundInBucket(log.startOffset(), log.endOffset(), log.damaged());
        var damagedStarts =
                log.damaged().stream().map(MissingRange::fromOffset).collect(Collectors.toSet());
        long partitionBytes = 0;
        for (var entry : RemoteRange.from(log.entries(), partition.logStartOffset())) {
            partitionBytes += entry.sizeBytes();
            contents.merge(
                    topic.id(),
                    new Contents(entry.sizeBytes(), partitionBytes, entry.retentionTimestampMs()),
                    Contents::plus);
            if (entry.isLost() && !damagedStarts.contains(entry.startOffset())) {
                listener.onWarning(
                        "%s-%d lacks offsets %d to %d, which the cluster had lost before it could upload them"
                                .formatted(
                                        topic.label(),
                                        number,
                                        entry.startOffset(),
                                        entry.endOffset() - 1));
            }
        }
        return log.failure().map(partition::unavailable).orElse(partition);
    }

    /// Adds what [#check] found to the result for a tiered topic. Its records are not read, so
    /// their number is that of the offsets, which includes aborted records and transaction markers.
    VerifiedTopic withContents(VerifiedTopic verified) {
        var topic = verified.topic();
        if (!topic.isTiered()) {
            return verified;
        }
        var found = contents.getOrDefault(topic.id(), Contents.NONE);
        return new VerifiedTopic(
                topic,
                topic.partitions().stream()
                        .mapToLong(each -> each.endOffset() - each.logStartOffset())
                        .sum(),
                found.sizeBytes,
                found.maxPartitionBytes,
                0,
                found.oldestTimestampMs);
    }

    @Override
    public void close() {
        if (store != null) {
            store.close();
        }
    }
}
