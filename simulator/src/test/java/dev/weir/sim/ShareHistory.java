// SPDX-License-Identifier: Apache-2.0
package dev.weir.sim;

import dev.weir.broker.service.group.core.GroupEffect;
import dev.weir.broker.service.group.share.core.Acknowledgement;
import dev.weir.broker.service.group.share.core.ShareEvent;
import dev.weir.broker.service.group.share.core.ShareResult;
import dev.weir.broker.service.group.share.core.ShareTask;

import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;

/// Records what the coordinators of a share group were asked and what they responded, in the order
/// in which they decided it.
///
/// A response can leave a paused node long after another coordinator has taken over, so the history
/// is complete, and can be checked, only at the end of a run.
final class ShareHistory {

    /// Something that happened in the coordinator of the current leader epoch.
    sealed interface Entry {}

    /// A request. If it has no response, any part of it may have taken effect.
    record Request(long callId, ShareEvent event, long atMs) implements Entry {}

    /// The coordinator has learned which incarnations of nodes are unfenced.
    record Unfenced(Set<UUID> incarnations, long atMs) implements Entry {}

    /// The coordinator has started an append.
    ///
    /// @param copies receives the tasks that the coordinator issues once the append is committed
    record Drained(List<ShareTask.CopyDeadLetters> copies, long atMs) implements Entry {}

    private final List<Entry> entries = new ArrayList<>();
    private final List<List<Entry>> lostBranches = new ArrayList<>();
    private final Map<Long, GroupEffect> responses = new HashMap<>();
    private final Map<Long, ShareEvent.Poll> pollsOfDeposed = new HashMap<>();
    private final IdentityHashMap<Acknowledgement, Integer> readEpochs = new IdentityHashMap<>();

    /// Notes the leader epoch in which a member read the records that it is going to acknowledge.
    void addReadEpoch(Acknowledgement acknowledgement, int leaderEpoch) {
        readEpochs.put(acknowledgement, leaderEpoch);
    }

    @Nullable Integer readEpochOf(Acknowledgement acknowledgement) {
        return readEpochs.get(acknowledgement);
    }

    List<Entry> entries() {
        return entries;
    }

    /// Returns the entries as they were before each [#rollBack].
    List<List<Entry>> lostBranches() {
        return lostBranches;
    }

    /// Continues after the first `size` entries, because the effects of the others are lost.
    void rollBack(int size) {
        lostBranches.add(List.copyOf(entries));
        entries.subList(size, entries.size()).clear();
    }

    @Nullable GroupEffect responseTo(Request request) {
        return responses.get(request.callId());
    }

    void add(Entry entry) {
        entries.add(entry);
    }

    /// Notes a poll whose coordinator has been replaced, and therefore cannot commit anything.
    void addDeposed(long callId, ShareEvent.Poll poll) {
        pollsOfDeposed.put(callId, poll);
    }

    void onResponse(GroupEffect response) {
        responses.put(response.recipient(), response);
        var poll = pollsOfDeposed.get(response.recipient());
        if (poll != null
                && response instanceof GroupEffect.ShareReply(_, ShareResult.Polled polled)
                && (!polled.acquired().isEmpty()
                        || polled.refused().size() < poll.acknowledgements().size())) {
            throw new InvariantViolation("ACK", "a deposed coordinator confirmed " + poll);
        }
    }
}
