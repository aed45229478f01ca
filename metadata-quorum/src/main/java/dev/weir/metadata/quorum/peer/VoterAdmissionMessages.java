// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.quorum.peer;

import dev.weir.metadata.quorum.peer.core.LogDivergenceChecker.Entry;
import dev.weir.metadata.quorum.peer.core.LogDivergenceChecker.Sample;
import dev.weir.metadata.quorum.peer.core.VoterAdmission.Blocker;

import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/// Formats the messages that explain to an operator why a voter is not taking part in the quorum,
/// such as a stale disk or a diverged log.
final class VoterAdmissionMessages {

    private static final int MAX_LISTED_TOPICS = 10;

    private VoterAdmissionMessages() {}

    /// Returns the node id in a peer id of the form `<nodeId>-<directoryId>`.
    static int nodeId(String voter) {
        return Integer.parseInt(voter.substring(0, voter.indexOf('-')));
    }

    /// Describes a divergence. `ownTopics` and `peerTopics` map topic ids to names.
    static String divergence(
            String self,
            String peer,
            Sample sample,
            Map<String, String> ownTopics,
            Map<String, String> peerTopics) {
        var other =
                sample.other() instanceof Entry.Present(var term, _)
                        ? "a different entry of term " + term
                        : "no entry";
        return "the metadata logs of nodes %d and %d have diverged: at offset %d, node %d has %s entry of term %d and node %d has %s. Topics only on node %d: %s. Topics only on node %d: %s"
                .formatted(
                        nodeId(self),
                        nodeId(peer),
                        sample.index(),
                        nodeId(self),
                        sample.isCommitted() ? "a committed" : "an",
                        sample.own().term(),
                        nodeId(peer),
                        other,
                        nodeId(self),
                        onlyIn(ownTopics, peerTopics),
                        nodeId(peer),
                        onlyIn(peerTopics, ownTopics));
    }

    private static String onlyIn(Map<String, String> topics, Map<String, String> others) {
        var names =
                topics.entrySet().stream()
                        .filter(topic -> !others.containsKey(topic.getKey()))
                        .map(Map.Entry::getValue)
                        .sorted()
                        .toList();
        if (names.size() > MAX_LISTED_TOPICS) {
            return String.join(", ", names.subList(0, MAX_LISTED_TOPICS))
                    + " and %d more".formatted(names.size() - MAX_LISTED_TOPICS);
        }
        return names.isEmpty() ? "none" : String.join(", ", names);
    }

    /// @param hasJustStarted whether the other voters may not have tried to reach this process yet
    static String blocker(Blocker blocker, boolean hasJustStarted) {
        return switch (blocker) {
            case Blocker.Stale(var awaited) when awaited.isEmpty() ->
                    "this voter's disk is stale, and it is catching up with the other voters";
            case Blocker.Stale(var awaited) ->
                    "this voter's disk is stale. It does not vote until it has a response from "
                            + nodes(awaited)
                            + ", which may have newer metadata; see"
                            + " docs/guides/recovery.md#a-voter-has-a-stale-disk";
            case Blocker.NotReached(var voters) when hasJustStarted ->
                    "waiting for " + nodes(voters) + " to connect to this voter";
            case Blocker.NotReached(var voters) ->
                    "this process does not vote, because "
                            + nodes(voters)
                            + " did not reach it at this voter's quorum address. This is normal for"
                            + " a few seconds after a start, or until cached DNS records expire. If"
                            + " it persists, stop this process if it runs on a copy of another"
                            + " node's disk; otherwise check quorum.voters and the firewall";
        };
    }

    static String duplicate(String self, String address) {
        return ("node.id=%d is in use by the voter that runs at %s, so this node does not join."
                        + " Stop this node; see"
                        + " docs/guides/recovery.md#a-node-is-refused-as-a-duplicate")
                .formatted(nodeId(self), address);
    }

    private static String nodes(List<String> voters) {
        return voters.stream()
                .map(voter -> "node " + nodeId(voter))
                .collect(Collectors.joining(" and "));
    }
}
