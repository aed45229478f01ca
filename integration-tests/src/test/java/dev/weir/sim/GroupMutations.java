// SPDX-License-Identifier: Apache-2.0
package dev.weir.sim;

import static dev.weir.sim.Mutation.inClient;
import static dev.weir.sim.Mutation.inGroup;

import java.util.List;

/// Rules of consumer groups of which the simulator must see that they are missing.
final class GroupMutations {

    /// Seen within a few seeds: part of every build.
    static final List<Mutation> QUICK =
            List.of(
                    inGroup(
                            "a partition is free before its reader has let go",
                            "O",
                            "AssignmentReconciler",
                            "        boolean isSame = member.epoch() > 0",
                            "        ownership.values().removeIf(entry -> !entry.isAssigned());\n"
                                    + "        boolean isSame = member.epoch() > 0"),
                    inGroup(
                            "a commit of an earlier possession counts",
                            "K",
                            "ConsumerGroup",
                            "entry != null && entry.assignedEpoch() <= memberEpoch",
                            "entry != null"),
                    inGroup(
                            "members hear what is not committed yet",
                            "O K",
                            "GroupCoordinatorShard",
                            "        inFlight = result;\n"
                                    + "        return new Output(records, List.of());",
                            "        inFlight = new CoordinatorResult();\n"
                                + "        return new Output(records, result.onCommitted(time));"),
                    inGroup(
                            "a new coordinator waits for nobody",
                            "P",
                            "ConsumerGroup",
                            "onDisconnected(time.nowMs() + settings.sessionTimeoutMs())",
                            "onDisconnected(time.nowMs())"),
                    inGroup(
                            "a member's older stream still speaks for it",
                            "P",
                            "MemberSessions",
                            "            memberByStream.remove(session.stream());\n"
                                    + "        }\n"
                                    + "        session.onConnected(stream);",
                            "        }\n        session.onConnected(stream);"),
                    inGroup(
                            "a member that is gone stays in the log",
                            "O M",
                            "ConsumerGroup",
                            "result.write(new GroupRecord.MemberRemoved(name, memberId),"
                                    + " contents);",
                            "contents.apply(new GroupRecord.MemberRemoved(name, memberId));"),
                    inGroup(
                            "what became free waits for the next change",
                            "L",
                            "ConsumerGroup",
                            "result.write(new GroupRecord.MemberSaved(name, updated), contents);\n"
                                    + "            reconciliation.markPending();",
                            "result.write(new GroupRecord.MemberSaved(name, updated), contents);"),
                    inGroup(
                            "a partition is assigned and revoked between two heartbeats",
                            "L",
                            "AssignmentReconciler",
                            "var updated = member.client().usesHeartbeats() ?"
                                    + " Optional.<MemberState>empty() : nextAssignment(member);",
                            // Uses up the request for a report, which would hide the stall.
                            "var updated = nextAssignment(member);"
                                    + " session.reports().requestsReport(updated.orElse(member));"),
                    inGroup(
                            "a partition is released while a heartbeat member reports it",
                            "O",
                            "HeartbeatMembers",
                            "&& !owned.contains(partition)",
                            ""),
                    inClient(
                            "a consumer acknowledges what its program still reads",
                            "O K",
                            "GroupMemberCore",
                            "assigned.containsAll(owned) && ",
                            ""),
                    inClient(
                            "a consumer acknowledges before its last commit is stored",
                            "K",
                            "GroupMemberCore",
                            " && assigned.containsAll(commits.pending())",
                            ""),
                    inClient(
                            "a commit that is sent again replaces a newer one",
                            "K",
                            "OffsetCommitManager",
                            "inFlight.offsets.putAll(queued.offsets);",
                            "queued.offsets.forEach(inFlight.offsets::putIfAbsent);"));

    /// May need thousands of seeds: `-Dsim.plants=all`.
    static final List<Mutation> RARE =
            List.of(
                    inGroup(
                            "a coordinator that was replaced tells members what they had",
                            "O K",
                            "ConsumerGroup",
                            "result.write(new GroupRecord.MemberSaved(name, known.get()),"
                                    + " contents);",
                            ""),
                    inGroup(
                            "what is given stands before what was let go for it",
                            "O",
                            "CoordinatorResult",
                            "        assignmentRecords.put(member.key(), member);",
                            "        records.remove(member.key());\n"
                                    + "        records.put(member.key(), member);"),
                    inGroup(
                            "the time to let go runs before a member is told",
                            "P",
                            "MemberSession",
                            "        revocationTimer = new RevocationTimer(timeoutMs);",
                            "        revocationTimer = new RevocationTimer(timeoutMs);\n"
                                    + "        revocationTimer.start(sessionDeadlineMs);"),
                    inGroup(
                            "any acknowledgement lets go",
                            "O",
                            "ConsumerGroup",
                            "entry.revokedEpoch() <= epoch",
                            "entry.revokedEpoch() <= epoch + 1"),
                    inGroup(
                            "a static member has no more time to come back than others",
                            "P",
                            "ConsumerGroup",
                            "return member.isStatic() ? settings.sessionTimeoutMs() :"
                                    + " settings.reconnectTimeoutMs();",
                            "return Math.min(settings.sessionTimeoutMs(),"
                                    + " settings.reconnectTimeoutMs());"),
                    inGroup(
                            "offsets are set under their reader",
                            "K",
                            "Group",
                            "        if (isOwned) {",
                            "        if (isOwned && request.offsets().isEmpty()) {"),
                    inGroup(
                            "a heartbeat member is not asked for a report that it will not send",
                            "L",
                            "OwnershipReportTracker",
                            "        return isNeeded;",
                            "        return false;"),
                    inGroup(
                            "a deleted topic's last commit stays",
                            "L",
                            "ConsumerGroup",
                            "            removeOffsetsOfDeletedTopics(image, result);\n",
                            ""),
                    inGroup(
                            "loads may differ by two",
                            "L",
                            "TargetAssignmentBuilder",
                            "candidate.load() - leastLoaded.load() >= 2",
                            "candidate.load() - leastLoaded.load() >= 3"),
                    inClient(
                            "a consumer that was removed commits as another member",
                            "K",
                            "GroupMemberCore",
                            "        commits.fail(cause);\n",
                            ""),
                    inClient(
                            "a consumer believes its old offsets when a partition comes back",
                            "K",
                            "OffsetCommitManager",
                            "committed.keySet().retainAll(assigned);",
                            "committed.keySet().retainAll(committed.keySet());"));

    private GroupMutations() {}
}
