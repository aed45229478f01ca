// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.queue;

import dev.weir.api.v1.ShareGroupPartition;
import dev.weir.common.text.DisplayText;
import dev.weir.common.text.TextEscaper;

import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;

/// Derives the numbers and warnings that `weir queue describe` shows for one partition.
///
/// The group's coordinator counts only the records that it has examined. The rest of the backlog is
/// reported by the partition's leader. Without that report, the numbers that depend on it are
/// unknown, so that an offline partition does not look like an empty queue.
record PartitionProgress(ShareGroupPartition state) {

    /// Returns the offset below which all records are finished; empty if the group has not started.
    OptionalLong startOffset() {
        return state.hasStartOffset()
                ? OptionalLong.of(state.getStartOffset())
                : OptionalLong.empty();
    }

    /// Returns an upper bound on the records that wait for a worker or their key; empty if unknown.
    OptionalLong waiting() {
        long inProgress = (long) state.getAcquired() + state.getDelayed() + state.getArchiving();
        return state.hasBacklog()
                ? OptionalLong.of(state.getBacklog().getLag() - inProgress)
                : OptionalLong.empty();
    }

    /// Returns the number of records that were given up, with or without a dead letter.
    long dead() {
        return state.getTotalDeadLettered() + state.getTotalDiscarded();
    }

    /// Returns the number of records that are known to have been deleted while unfinished. The
    /// coordinator counts those that it never examined only when it next reads the partition.
    long removed() {
        long unexamined = state.getBacklog().getLogStartOffset() - state.getNextOffset();
        return state.getTotalRemoved() + Math.max(0, unexamined);
    }

    /// Returns the age of the oldest unfinished record; empty if there is none or it is unknown.
    OptionalLong oldestAgeMs(long nowMs) {
        var backlog = state.getBacklog();
        return backlog.hasOldestTimestampMs()
                ? OptionalLong.of(Math.max(0, nowMs - backlog.getOldestTimestampMs()))
                : OptionalLong.empty();
    }

    /// Returns one line for each condition that needs an operator's attention.
    List<String> warnings(String group) {
        var causes = new ArrayList<String>();
        if (state.hasStartOffset() && !state.hasBacklog()) {
            causes.add("the backlog is unknown: 'weir explain partition' checks the leader");
        }
        if (!state.getScanFailure().isEmpty()) {
            causes.add("records cannot be read: " + state.getScanFailure());
        }
        if (!state.getDeadLetterFailure().isEmpty()) {
            causes.add("dead letters cannot be written: " + state.getDeadLetterFailure());
        }
        if (state.getFailing() > 0) {
            long offset = state.getFirstFailingOffset();
            var position = "%s %d %d".formatted(state.getTopic(), state.getPartition(), offset);
            var giveUp = DisplayText.command("weir queue give-up", group) + " " + position;
            causes.add(
                    "%d record(s) keep failing, from offset %d: fix the worker, set a dead-letter topic, or run: %s"
                            .formatted(state.getFailing(), offset, giveUp));
        }
        if (!limit().isEmpty()) {
            causes.add("the delivery of new records is paused " + limit());
        }
        if (removed() > 0) {
            causes.add(removed() + " unfinished record(s) were deleted by retention or truncation");
        }
        if (state.getTotalDiscarded() > 0) {
            causes.add(
                    state.getTotalDiscarded()
                            + " record(s) were given up without a dead-letter topic");
        }
        var prefix = state.getTopic() + "-" + state.getPartition() + ": ";
        return causes.stream().map(cause -> prefix + TextEscaper.controls(cause)).toList();
    }

    private String limit() {
        return switch (state.getLimit()) {
            case SHARE_PARTITION_LIMIT_UNSPECIFIED -> "";
            case SHARE_PARTITION_LIMIT_LOCKS -> "at share.partition.max.record.locks";
            case SHARE_PARTITION_LIMIT_PENDING_RECORDS -> "at share.partition.max.pending.records";
            case SHARE_PARTITION_LIMIT_DISK -> "by a full disk on the coordinator";
            case SHARE_PARTITION_LIMIT_MEMORY -> "at its share of the coordinator's memory";
            case SHARE_PARTITION_LIMIT_ORDERING_CHANGE ->
                    "until the keys of the backlog are read for share.ordering=key";
            case UNRECOGNIZED -> "at a limit that 'weir explain group' names";
        };
    }
}
