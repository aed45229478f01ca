// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.backup;

import dev.weir.cli.backup.core.BackupManifest;
import dev.weir.cli.backup.core.FormerVersion;
import dev.weir.cli.backup.core.FormerVersion.Cause;
import dev.weir.cli.backup.core.MissingRange;
import dev.weir.cli.backup.core.PartitionBackup;
import dev.weir.cli.backup.core.TopicBackup;

import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/// Completes a run of `weir backup create`: decides which data from earlier runs the backup must
/// keep, and writes the new manifest (the list of the backup's contents). No other class replaces
/// the manifest, and [BackupDirectory] deletes only files that the manifest does not list.
///
/// A backup can hold several copies of a topic, called *versions*, for example after the topic was
/// deleted and created again. An old version may contain records that exist nowhere else. It is
/// therefore dropped only in one of these cases:
///
/// - A newer version contains all of its records. If both versions were copied from the same log,
///   records below that log's start offset are ignored. Unless they have expired,
///   [RemovedRecordsKeeper] keeps them in a version of their own for a grace period.
/// - A newer version lacks only records that compaction has removed.
/// - The cluster confirms that the topic is deleted, an earlier run has warned about the deletion,
///   and the operator passes `--prune`.
/// - The operator names the version with `--discard`.
///
/// Removed records get one version per topic, and not one for each run that finds some. Kafka
/// Streams deletes records every 30 seconds, so there would be thousands of versions, and none
/// would have all records.
///
/// Each run needs a new instance. Not thread-safe.
///
/// One partition that stays unreadable holds back the offsets of all groups, because any of them
/// may have written to it.
final class BackupPruner {
    /// How many former settings of each kind a backup keeps.
    static final int MAX_FORMER_SETTINGS = 10;

    private final BackupDirectory directory;
    private final BackupListener listener;
    private final Predicate<TopicBackup> isDeleted;
    private final Predicate<String> prunes;
    private final Set<String> discarded;
    private final RemovedRecordsKeeper keeper;

    /// The version that replaces a topic's current version of the previous backup, by topic ID.
    private final Map<String, TopicBackup> successors = new HashMap<>();

    /// The versions that are kept so far, newest first, by topic ID.
    private final Map<String, List<TopicBackup>> keptById = new HashMap<>();

    private final List<TopicBackup> alreadyFormer = new ArrayList<>();
    private final List<TopicBackup> newlyFormer = new ArrayList<>();

    /// @param isDeleted whether the cluster confirms that a version's topic no longer exists
    /// @param prunes whether `--prune` applies to a topic name
    /// @param discarded the labels of the versions that `--discard` names
    /// @param nowMs the end of the run, in milliseconds since the Unix epoch
    BackupPruner(
            BackupDirectory directory,
            BackupListener listener,
            Predicate<TopicBackup> isDeleted,
            Predicate<String> prunes,
            Set<String> discarded,
            long nowMs) {
        this.directory = directory;
        this.listener = listener;
        this.isDeleted = isDeleted;
        this.prunes = prunes;
        this.discarded = discarded;
        this.keeper = new RemovedRecordsKeeper(directory, nowMs);
    }

    /// Durably replaces the backup by the result of a run and the versions that it must keep.
    ///
    /// @param uncommitted the versions that this run or an interrupted one has copied and that
    ///   `result` does not continue, oldest first
    /// @param resumed the versions of an interrupted run from which this one has continued
    /// @param result the current versions
    /// @return the new manifest
    BackupManifest commit(
            BackupManifest previous,
            List<TopicBackup> uncommitted,
            List<TopicBackup> resumed,
            BackupManifest result) {
        var before = previous.latestById();
        var topics = new ArrayList<TopicBackup>();
        for (var topic : result.topics()) {
            topics.add(keeper.rememberRetention(before.getOrDefault(topic.id(), topic), topic));
        }
        topics.forEach(each -> versionsOf(each).add(each));
        uncommitted.reversed().forEach(version -> keepIfNeeded(version, false));
        var retained =
                previous.topics().stream()
                        .filter(each -> !discarded.contains(each.label()))
                        .toList();
        for (var version : retained.reversed()) {
            if (!version.isRemoved()) {
                keepIfNeeded(version, version.isFormer());
            }
        }
        var extended = keepRemoved(retained, resumed);
        topics.addAll(alreadyFormer);
        var labels =
                topics.stream()
                        .map(TopicBackup::label)
                        .collect(Collectors.toCollection(HashSet::new));
        var reported = new ArrayList<TopicBackup>();
        for (var version : newlyFormer.reversed()) {
            reported.add(withUniqueLabel(version, labels));
        }
        topics.addAll(reported);
        extended.stream().filter(keeper::hasFoundRemoval).forEach(reported::add);
        var manifest = result.withTopics(topics);

        if (new FormerSettings(directory).saveReplaced(previous, manifest)) {
            listener.onWarning(
                    "ACLs, quotas or blocked users were removed or changed since run %d: 'weir backup restore --settings-of %d' restores the earlier ones"
                            .formatted(previous.run(), previous.run()));
        }
        directory.commit(manifest);
        for (var kind : List.of(FormerSettings.SECURITY, FormerSettings.GROUPS)) {
            directory.settingsRuns(kind).reversed().stream()
                    .skip(MAX_FORMER_SETTINGS)
                    .forEach(run -> directory.deleteSettings(kind, run));
        }
        reported.forEach(this::report);
        return manifest;
    }

    /// Brings the versions with removed records up to date, and adds those that are now needed.
    ///
    /// @param retained the versions of the previous backup that are not discarded
    /// @return the existing versions that were updated
    private List<TopicBackup> keepRemoved(List<TopicBackup> retained, List<TopicBackup> resumed) {
        var removed = new ArrayList<>(retained.stream().filter(TopicBackup::isRemoved).toList());
        var extended = new ArrayList<TopicBackup>();
        for (var states : histories(retained, resumed)) {
            var first = states.getFirst();
            // A version that has once fallen behind its topic is not extended again.
            var existing =
                    removed.stream()
                            .filter(each -> each.id().equals(first.id()))
                            .filter(each -> each.run() == first.run())
                            .filter(each -> each.capturedAtMs() == first.capturedAtMs())
                            .findFirst();
            existing.ifPresent(removed::remove);
            var kept = existing;
            for (int i = 1; i < states.size(); i++) {
                kept = keeper.follow(kept.orElse(null), states.get(i - 1), states.get(i));
            }
            kept.ifPresent((existing.isPresent() ? extended : newlyFormer)::add);
        }
        alreadyFormer.addAll(extended);
        removed.stream().filter(keeper::isNeeded).forEach(alreadyFormer::add);
        return extended;
    }

    /// Returns the states of each topic that this run has replaced, oldest first: that of the last
    /// completed run, that of an interrupted one, and the new one.
    private List<List<TopicBackup>> histories(
            List<TopicBackup> retained, List<TopicBackup> resumed) {
        var byId = new HashMap<String, List<TopicBackup>>();
        for (var version : retained) {
            var next = successors.get(version.id());
            if (!version.isFormer() && next != null) {
                byId.put(version.id(), List.of(version, next));
            }
        }
        for (var version : resumed) {
            var states = byId.get(version.id());
            if (states == null) {
                versionsOf(version).stream()
                        .filter(each -> !each.isFormer() && each.continues(version))
                        .forEach(next -> byId.put(version.id(), List.of(version, next)));
            } else if (version.continues(states.getFirst())
                    && states.getLast().continues(version)) {
                byId.put(version.id(), List.of(states.getFirst(), version, states.getLast()));
            }
        }
        return List.copyOf(byId.values());
    }

    /// @param isReported whether an earlier run has committed `version` as a former version
    private void keepIfNeeded(TopicBackup version, boolean isReported) {
        var later = versionsOf(version);
        var successor = later.stream().filter(each -> replaces(each, version)).findFirst();
        if (successor.isPresent()) {
            if (!version.isFormer()) {
                successors.put(version.id(), successor.get());
            }
            return;
        }
        if (!version.isFormer()) {
            successors.remove(version.id());
        }
        var former = version.former();
        // The deletion of a topic says nothing about records that the cluster had lost before.
        boolean isDiverged =
                !later.isEmpty() || (former != null && former.cause() == Cause.DIVERGED);
        if (isReported && !isDiverged && prunes.test(version.name()) && isDeleted.test(version)) {
            return;
        }
        var kept =
                version.asFormer(
                        new FormerVersion(
                                isDiverged ? Cause.DIVERGED : Cause.DELETED,
                                former == null ? 1 : former.sequence()));
        later.add(kept);
        (isReported ? alreadyFormer : newlyFormer).add(kept);
    }

    private List<TopicBackup> versionsOf(TopicBackup topic) {
        return keptById.computeIfAbsent(topic.id(), _ -> new ArrayList<>());
    }

    private boolean replaces(TopicBackup next, TopicBackup old) {
        boolean mayBeCompacted = next.isCompacted() && !next.isFormer() && !old.isFormer();
        return old.partitions().size() <= next.partitions().size()
                && IntStream.range(0, old.partitions().size())
                        .allMatch(
                                i -> {
                                    var before = old.partitions().get(i);
                                    var after = next.partitions().get(i);
                                    // Records that the cluster has lost never expire.
                                    if (old.isDiverged()
                                            && !before.segments().isEmpty()
                                            && after.logStartOffset() > before.logStartOffset()) {
                                        return false;
                                    }
                                    return after.hasRecordsOf(before)
                                            || (mayBeCompacted && isCompactionOf(after, before));
                                });
    }

    /// A log loses records only with a change of leader, so within one leader epoch only compaction
    /// can have removed them. Otherwise the keys are compared.
    private boolean isCompactionOf(PartitionBackup next, PartitionBackup old) {
        if (next.divergences() != old.divergences()) {
            return false;
        }
        var epoch = old.leaderEpoch();
        return (epoch != null
                        && epoch.equals(next.leaderEpoch())
                        && next.endOffset() >= old.endOffset()
                        && next.missingRanges().stream().noneMatch(MissingRange::isFailure))
                || new CompactionCheck(directory).keepsEveryKey(old, next);
    }

    /// Numbers a version, and adds its label to `labels`.
    private static TopicBackup withUniqueLabel(TopicBackup version, Set<String> labels) {
        var former = Objects.requireNonNull(version.former());
        for (int sequence = 1; ; sequence++) {
            var numbered = version.asFormer(former.numbered(sequence));
            if (labels.add(numbered.label())) {
                return numbered;
            }
        }
    }

    private void report(TopicBackup version) {
        if (version.isRemoved()) {
            listener.onWarning(
                    "DeleteRecords or a shortened retention removed records of topic %1$s: the backup keeps them as %2$s until %3$s; to read them, run 'weir backup restore BACKUP --topic %2$s --as NAME'"
                            .formatted(
                                    version.name(),
                                    version.label(),
                                    Instant.ofEpochMilli(version.keptUntilMs())));
            return;
        }
        if (!version.isTiered() && versionsOf(version).getFirst().isTiered()) {
            listener.onWarning(
                    "the backup now refers to the cluster's bucket for topic %s, and keeps its own copy until you use --discard %s"
                            .formatted(version.name(), version.label()));
            return;
        }
        if (version.isTiered()) {
            listener.onWarning(
                    "tiered topic %s was deleted, and its records stay in the cluster's bucket only for remote.log.delete.delay.ms: to keep them, run 'weir backup restore BACKUP --topic %s' now"
                            .formatted(version.name(), version.label()));
            return;
        }
        var text =
                version.isDiverged()
                        ? "the cluster lacks records of topic %1$s that the backup has: the backup"
                                + " keeps them as %2$s until you use --discard %2$s; to read them,"
                                + " run 'weir backup restore BACKUP --topic %2$s --as NAME'"
                        : "topic %1$s was deleted: the backup keeps its last state as %2$s until"
                                + " you use --prune";
        listener.onWarning(text.formatted(version.name(), version.label()));
    }
}
