// SPDX-License-Identifier: Apache-2.0
package dev.weir.sim;

import static dev.weir.sim.Mutation.inClient;
import static dev.weir.sim.Mutation.inGroup;

import java.util.List;

/// Injected bugs in the group coordinator and the consumer, which [GroupSimulation] must detect.
final class GroupMutations {

    /// Mutations that are detected within a few seeds. [MutationTest] runs them by default.
    static final List<Mutation> QUICK =
            List.of(
                    inGroup(
                            "a partition is reassigned before its owner has released it",
                            "O",
                            "AssignmentReconciler",
                            "        boolean isSame = member.epoch() > 0",
                            "        ownership.values().removeIf(entry -> !entry.isAssigned());\n"
                                    + "        boolean isSame = member.epoch() > 0"),
                    inGroup(
                                    "a commit from an earlier assignment of the partition is"
                                            + " accepted",
                                    "K",
                                    "ConsumerGroup",
                                    "entry != null && entry.assignedEpoch() <= memberEpoch",
                                    "entry != null")
                            .withLikelySeed(14),
                    inGroup(
                            "a new coordinator does not wait for members to reconnect",
                            "P",
                            "ConsumerGroup",
                            "onDisconnected(time.nowMs() + settings.sessionTimeoutMs())",
                            "onDisconnected(time.nowMs())"),
                    inGroup(
                                    "a member's replaced stream is still accepted",
                                    "P",
                                    "MemberSessions",
                                    "            memberByStream.remove(session.stream());\n"
                                            + "        }\n"
                                            + "        session.onConnected(stream);",
                                    "        }\n        session.onConnected(stream);")
                            .withLikelySeed(14),
                    inGroup(
                            "a member's removal is not written to the log",
                            "O M",
                            "ConsumerGroup",
                            "result.write(new GroupStateRecord.MemberRemoved(name, memberId),"
                                    + " contents);",
                            "contents.apply(new GroupStateRecord.MemberRemoved(name, memberId));"),
                    inGroup(
                            "a released partition is not reassigned until the next change",
                            "L",
                            "ConsumerGroup",
                            "result.write(new GroupStateRecord.MemberSaved(name, updated),"
                                    + " contents);\n"
                                    + "            reconciliation.markPending();",
                            "result.write(new GroupStateRecord.MemberSaved(name, updated),"
                                    + " contents);"),
                    inGroup(
                                    "a partition is assigned and revoked between two heartbeats",
                                    "L",
                                    "AssignmentReconciler",
                                    "var updated = member.client().usesHeartbeats() ?"
                                            + " Optional.<MemberState>empty() :"
                                            + " nextAssignment(member);",
                                    // Uses up the request for a report, which would hide the stall.
                                    "var updated = nextAssignment(member);"
                                        + " session.reports().shouldRequestReport(updated.orElse(member));")
                            .withLikelySeed(7),
                    inGroup(
                                    "a partition is released while a heartbeat member reports it",
                                    "O",
                                    "HeartbeatMembers",
                                    "&& !owned.contains(partition)",
                                    "")
                            .withLikelySeed(233),
                    inClient(
                                    "a consumer acknowledges a revocation while its application"
                                            + " still reads the partition",
                                    "O K",
                                    "GroupMemberCore",
                                    "assigned.containsAll(owned) && ",
                                    "")
                            .withLikelySeed(27),
                    inClient(
                            "a consumer acknowledges before its last commit is stored",
                            "K",
                            "GroupMemberCore",
                            " && assigned.containsAll(commits.pending())",
                            ""),
                    inClient(
                            "a retried commit replaces a newer one",
                            "K",
                            "OffsetCommitManager",
                            "inFlight.offsets.putAll(queued.offsets);",
                            "queued.offsets.forEach(inFlight.offsets::putIfAbsent);"));

    /// Mutations that may need thousands of seeds. They run only with `-Dsim.mutations=all`.
    static final List<Mutation> RARE =
            List.of(
                    inGroup(
                            "a deposed coordinator sends members their old assignments",
                            "O K",
                            "ConsumerGroup",
                            "result.write(new GroupStateRecord.MemberSaved(name, known.get()),"
                                    + " contents);",
                            ""),
                    inGroup(
                            "an assignment is logged before the release that it depends on",
                            "O",
                            "CoordinatorResult",
                            "        assignmentRecords.put(member.key(), member);",
                            "        records.remove(member.key());\n"
                                    + "        records.put(member.key(), member);"),
                    inGroup(
                            "the revocation timeout starts before the member is notified",
                            "P",
                            "MemberSession",
                            "        revocationTimer = new RevocationTimer(timeoutMs);",
                            "        revocationTimer = new RevocationTimer(timeoutMs);\n"
                                    + "        revocationTimer.start(sessionDeadlineMs);"),
                    inGroup(
                            "an acknowledgement of an older epoch releases a partition",
                            "O",
                            "ConsumerGroup",
                            "entry.revokedEpoch() <= epoch",
                            "entry.revokedEpoch() <= epoch + 1"),
                    inGroup(
                            "a static member has no more time to reconnect than a dynamic one",
                            "P",
                            "ConsumerGroup",
                            "return member.isStatic() ? settings.sessionTimeoutMs() :"
                                    + " settings.reconnectTimeoutMs();",
                            "return Math.min(settings.sessionTimeoutMs(),"
                                    + " settings.reconnectTimeoutMs());"),
                    inGroup(
                            "an admin client alters the offsets of an owned partition",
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
                            "the offsets of a deleted topic are kept",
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
                            "a removed consumer sends its pending commits under a new member ID",
                            "K",
                            "GroupMemberCore",
                            "        commits.fail(cause);\n",
                            ""),
                    inClient(
                            "a consumer reuses its cached offsets when it gets a partition back",
                            "K",
                            "OffsetCommitManager",
                            "committed.keySet().retainAll(assigned);",
                            "committed.keySet().retainAll(committed.keySet());"));

    private GroupMutations() {}
}
