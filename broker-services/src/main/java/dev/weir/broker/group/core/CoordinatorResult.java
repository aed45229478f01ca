// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.group.core;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.LongConsumer;

/// What came of one or more events: records to write down, and what may be said once they are
/// committed.
///
/// **Invariant:** a log that ends after any of the records gives no partition two owners: what
/// became free stands before what was given to others. A lot of records may be more than one batch,
/// and a coordinator may end between two.
final class CoordinatorResult {

    private final Map<GroupRecord.Key, GroupRecord> records = new LinkedHashMap<>();

    /// Members with what they were given. They stand last, even if an earlier record is about the
    /// same member.
    private final Map<GroupRecord.Key, GroupRecord> assignmentRecords = new LinkedHashMap<>();

    private final List<GroupEffect> effects = new ArrayList<>();
    private final List<LongConsumer> afterCommitTasks = new ArrayList<>();

    /// Decides a fact: it holds at once for what is decided next, and is written down. Of records
    /// about the same thing only the last is written.
    void write(GroupRecord record, PersistentGroupState contents) {
        contents.apply(record);
        records.remove(record.key());
        records.put(record.key(), record);
    }

    /// Decides what a member may read after all events of the turn.
    void writeAssignment(GroupRecord.MemberSaved member, PersistentGroupState contents) {
        contents.apply(member);
        assignmentRecords.put(member.key(), member);
    }

    void addEffect(GroupEffect effect) {
        effects.add(effect);
    }

    List<GroupRecord> records() {
        var all = new ArrayList<>(records.values());
        all.addAll(assignmentRecords.values());
        return all;
    }

    /// Does something when all effects are on their way.
    ///
    /// @param task hears when that is, monotonic, in milliseconds
    void afterCommit(LongConsumer task) {
        afterCommitTasks.add(task);
    }

    /// All records are committed: what is to be said now.
    List<GroupEffect> onCommitted(GroupTime time) {
        afterCommitTasks.forEach(task -> task.accept(time.nowMs()));
        return effects;
    }
}
