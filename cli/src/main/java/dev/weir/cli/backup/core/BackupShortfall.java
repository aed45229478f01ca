// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.backup.core;

import org.jspecify.annotations.Nullable;

import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/// Describes which records and consumer group offsets a backup lacks, for a given set of topics.
/// `weir backup create`, `verify` and `restore` all use it for their reports.
///
/// @param missing the missing ranges of records. Ranges that could not be read come before those
///   that were only postponed because a transaction was open
/// @param heldOffsets why the last backup run kept older group offsets instead of storing the
///   current ones; null if it stored the current ones
/// @param offsetsAheadOf the names of incompletely copied topics whose copies may be older than the
///   stored group offsets. If an application writes its results to such a topic, a restore could
///   mark its input as consumed although the results are missing
/// @param schemaFailure why the last run could not read the schema registry; otherwise null
/// @param hasStaleSchemas whether the cluster could not confirm that it served the latest schemas
/// @param hidden why ACLs may have hidden topics or groups from the last run; otherwise null
/// @param maySplitTransactions whether the backup may have only part of a committed transaction
public record BackupShortfall(
        List<Entry> missing,
        @Nullable HeldOffsets heldOffsets,
        List<String> offsetsAheadOf,
        @Nullable String schemaFailure,
        boolean hasStaleSchemas,
        @Nullable String hidden,
        boolean maySplitTransactions) {
    private static final int MAX_DESCRIBED_RANGES = 20;

    /// A missing range of one partition.
    ///
    /// @param topic the label of the topic's version
    public record Entry(String topic, int partition, MissingRange range) {
        String describe() {
            return switch (range.cause()) {
                case CORRUPT ->
                        "%s-%d lacks offsets %d to %d, which are corrupt in the cluster"
                                .formatted(topic, partition, range.fromOffset(), range.limit() - 1);
                case OPEN_TRANSACTION ->
                        "%s-%d: a transaction is open at offset %d, so the records from there on are left to the next backup; see 'weir transaction list'"
                                .formatted(topic, partition, range.fromOffset());
                case NOT_UPLOADED ->
                        "%s-%d lacks offsets %d to %d, which the cluster has not uploaded to its bucket"
                                .formatted(topic, partition, range.fromOffset(), range.limit() - 1);
                case NOT_IN_BUCKET ->
                        "%s-%d lacks offsets %d to %d: %s"
                                .formatted(
                                        topic,
                                        partition,
                                        range.fromOffset(),
                                        range.limit() - 1,
                                        range.detail());
                case UNAVAILABLE ->
                        "%s-%d lacks any records from offset %d on: %s"
                                .formatted(topic, partition, range.fromOffset(), range.detail());
            };
        }
    }

    /// Returns what the current versions of a backup's topics lack.
    public static BackupShortfall of(BackupManifest manifest) {
        return of(manifest, manifest.currentTopics());
    }

    /// Returns what some versions of a backup's topics lack.
    public static BackupShortfall of(BackupManifest manifest, List<TopicBackup> topics) {
        var missing = new ArrayList<Entry>();
        for (var topic : topics) {
            for (int i = 0; i < topic.partitions().size(); i++) {
                for (var range : topic.partitions().get(i).missingRanges()) {
                    missing.add(new Entry(topic.label(), i, range));
                }
            }
        }
        missing.sort(Comparator.comparing(each -> !each.range.isFailure()));
        var held = manifest.heldOffsets();
        var schemas = manifest.schemas();
        return new BackupShortfall(
                List.copyOf(missing),
                topics.stream().allMatch(TopicBackup::isFormer) ? null : held,
                topics.stream()
                        .filter(each -> held != null && held.mayBeAheadOf(each))
                        .map(TopicBackup::name)
                        .toList(),
                schemas == null ? null : schemas.failure(),
                schemas != null && schemas.isStale(),
                manifest.hidden(),
                manifest.maySplitTransactions());
    }

    /// Returns a copy for an operator who has named the topics, and thus expects no others.
    public BackupShortfall ofNamedTopics() {
        return new BackupShortfall(
                missing,
                heldOffsets,
                offsetsAheadOf,
                schemaFailure,
                hasStaleSchemas,
                null,
                maySplitTransactions);
    }

    /// Returns whether a failure kept records, schemas or group offsets out of the backup, ACLs may
    /// have, or the group offsets may be ahead of its records.
    public boolean isIncomplete() {
        return missing.stream().anyMatch(each -> each.range.isFailure())
                || !offsetsAheadOf.isEmpty()
                || schemaFailure != null
                || hidden != null
                || (heldOffsets != null && heldOffsets.failure() != null);
    }

    /// Returns `incomplete` if [#isIncomplete], `behind` if open transactions or unselected topics
    /// have left something to a later run, a transaction may be split or the schemas may be stale,
    /// and otherwise `complete`.
    public String status() {
        if (isIncomplete()) {
            return "incomplete";
        }
        return missing.isEmpty() && heldOffsets == null && !hasStaleSchemas && !maySplitTransactions
                ? "complete"
                : "behind";
    }

    /// Returns one line for each of the first missing ranges, and the state of the group offsets.
    public List<String> describe() {
        var lines = new ArrayList<String>();
        if (hidden != null) {
            lines.add(
                    "topics or groups may be missing, because %s: back up as a super user, name the topics with --topic, or leave out the hidden ones with --exclude"
                            .formatted(hidden));
        }
        if (maySplitTransactions) {
            lines.add(
                    "the backup may have only part of a transaction, which consumers would receive"
                            + " as committed after a restore: a later run adds the rest; to avoid"
                            + " this, pause the transactional producers during a run");
        }
        if (schemaFailure != null) {
            lines.add(
                    "the schemas could not be read, so restored records may not decode: "
                            + schemaFailure);
        }
        if (hasStaleSchemas) {
            lines.add(
                    "the metadata quorum was unreachable: if other nodes still formed one, the"
                            + " backup lacks the schemas that they registered meanwhile");
        }
        if (heldOffsets != null && heldOffsets.failure() != null) {
            lines.add("the group offsets could not be read: " + heldOffsets.failure());
        }
        missing.stream().limit(MAX_DESCRIBED_RANGES).map(Entry::describe).forEach(lines::add);
        if (missing.size() > MAX_DESCRIBED_RANGES) {
            lines.add(
                    "%d more ranges are missing: 'weir backup verify --output json' lists them"
                            .formatted(missing.size() - MAX_DESCRIBED_RANGES));
        }
        if (!offsetsAheadOf.isEmpty()) {
            lines.add(
                    "the group offsets may be ahead of %d topic(s), such as %s, whose copy began after the offsets were read and is unfinished: after a restore, a group may skip records whose output is missing"
                            .formatted(offsetsAheadOf.size(), offsetsAheadOf.getFirst()));
        } else if (heldOffsets != null) {
            lines.add(
                    "the group offsets are held at %s, so that none is ahead of the records in the backup: after a restore, groups receive the later records again"
                            .formatted(
                                    heldOffsets.readAtMs() == 0
                                            ? "the start of their partitions"
                                            : "their values of "
                                                    + Instant.ofEpochMilli(heldOffsets.readAtMs())
                                                            .truncatedTo(ChronoUnit.SECONDS)));
        }
        return lines;
    }
}
