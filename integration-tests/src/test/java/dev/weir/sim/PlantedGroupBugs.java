// SPDX-License-Identifier: Apache-2.0
package dev.weir.sim;

import static dev.weir.sim.Plant.inClient;
import static dev.weir.sim.Plant.inGroup;

import java.util.List;

/// Rules of consumer groups of which the simulator must see that they are missing.
final class PlantedGroupBugs {

    /// Seen within a few seeds: part of every build.
    static final List<Plant> QUICK =
            List.of(
                    inGroup(
                            "a partition is free before its reader has let go",
                            "O",
                            "Reconciliation",
                            "        boolean isSame = member.epoch() > 0",
                            "        grants.values().removeIf(grant -> !grant.isAssigned());\n"
                                    + "        boolean isSame = member.epoch() > 0"),
                    inGroup(
                            "a commit of an earlier possession counts",
                            "K",
                            "ConsumerGroup",
                            "grant != null && grant.sinceEpoch() <= memberEpoch",
                            "grant != null"),
                    inGroup(
                            "members hear what is not committed yet",
                            "O K",
                            "GroupShard",
                            "        underWay = turn;\n"
                                    + "        return new Output(records, List.of());",
                            "        underWay = new GroupTurn();\n"
                                    + "        return new Output(records, turn.said(time));"),
                    inGroup(
                            "a new coordinator waits for nobody",
                            "P",
                            "ConsumerGroup",
                            "away(time.nowMs() + settings.sessionMs())",
                            "away(time.nowMs())"),
                    inGroup(
                            "a member's older stream still speaks for it",
                            "P",
                            "Presences",
                            "            memberByStream.remove(presence.stream());\n        }\n"
                                    + "        presence.connected(stream);",
                            "        }\n        presence.connected(stream);"),
                    inGroup(
                            "a member that is gone stays in the log",
                            "O M",
                            "ConsumerGroup",
                            "turn.write(new GroupRecord.MemberRemoved(name, memberId), contents);",
                            "contents.apply(new GroupRecord.MemberRemoved(name, memberId));"),
                    inGroup(
                            "what became free waits for the next change",
                            "L",
                            "ConsumerGroup",
                            "turn.write(new GroupRecord.MemberSaved(name, free), contents);\n"
                                    + "            reconciliation.due();",
                            "turn.write(new GroupRecord.MemberSaved(name, free), contents);"),
                    inGroup(
                            "a partition is assigned and revoked between two heartbeats",
                            "L",
                            "Reconciliation",
                            "var moved = member.client().isBeating() ?"
                                    + " Optional.<MemberState>empty() : moved(member);",
                            // Uses up the request for a report, which would hide the stall.
                            "var moved = moved(member);"
                                    + " presence.reports().requestsReport(moved.orElse(member));"),
                    inGroup(
                            "a partition is released while a heartbeat member reports it",
                            "O",
                            "Beats",
                            "&& !owned.contains(partition)",
                            ""),
                    inClient(
                            "a consumer acknowledges what its program still reads",
                            "O K",
                            "GroupMember",
                            "listed.containsAll(held) && ",
                            ""),
                    inClient(
                            "a consumer acknowledges before its last commit is stored",
                            "K",
                            "GroupMember",
                            " && listed.containsAll(commits.pending())",
                            ""),
                    inClient(
                            "a commit that is sent again replaces a newer one",
                            "K",
                            "GroupCommits",
                            "sent.offsets.putAll(waiting.offsets);",
                            "waiting.offsets.forEach(sent.offsets::putIfAbsent);"));

    /// May need thousands of seeds: `-Dsim.plants=all`.
    static final List<Plant> RARE =
            List.of(
                    inGroup(
                            "a coordinator that was replaced tells members what they had",
                            "O K",
                            "ConsumerGroup",
                            "turn.write(new GroupRecord.MemberSaved(name, known.get()), contents);",
                            ""),
                    inGroup(
                            "what is given stands before what was let go for it",
                            "O",
                            "GroupTurn",
                            "        given.put(member.key(), member);",
                            "        records.remove(member.key());\n"
                                    + "        records.put(member.key(), member);"),
                    inGroup(
                            "the time to let go runs before a member is told",
                            "P",
                            "Presence",
                            "        debt = new Debt(timeoutMs);",
                            "        debt = new Debt(timeoutMs);\n        debt.told(awayUntilMs);"),
                    inGroup(
                            "any acknowledgement lets go",
                            "O",
                            "ConsumerGroup",
                            "grant.untilEpoch() <= epoch",
                            "grant.untilEpoch() <= epoch + 1"),
                    inGroup(
                            "a static member has no more time to come back than others",
                            "P",
                            "ConsumerGroup",
                            "return member.isStatic() ? settings.sessionMs() :"
                                    + " settings.reconnectMs();",
                            "return Math.min(settings.sessionMs(), settings.reconnectMs());"),
                    inGroup(
                            "offsets are set under their reader",
                            "K",
                            "Group",
                            "        if (isOwned) {",
                            "        if (isOwned && set.offsets().isEmpty()) {"),
                    inGroup(
                            "a heartbeat member is not asked for a report that it will not send",
                            "L",
                            "OwnershipReports",
                            "        return isNeeded;",
                            "        return false;"),
                    inGroup(
                            "a deleted topic's last commit stays",
                            "L",
                            "ConsumerGroup",
                            "            forgetDeletedTopics(image, turn);\n",
                            ""),
                    inGroup(
                            "loads may differ by two",
                            "L",
                            "Assignments",
                            "candidate.load() - least.load() >= 2",
                            "candidate.load() - least.load() >= 3"),
                    inClient(
                            "a consumer that was removed commits as another member",
                            "K",
                            "GroupMember",
                            "        commits.fail(cause);\n",
                            ""),
                    inClient(
                            "a consumer believes its old offsets when a partition comes back",
                            "K",
                            "GroupCommits",
                            "stored.keySet().retainAll(listed);",
                            "stored.keySet().retainAll(stored.keySet());"));

    private PlantedGroupBugs() {}
}
