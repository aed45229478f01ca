// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.operations.reassignment.core;

import dev.weir.common.TopicIdPartition;
import dev.weir.metadata.record.PartitionState;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.function.Consumer;

/// One partition in the reassignment planner's working model ([ReplicaLayout]). Changing its
/// replicas updates the load of their nodes. Not thread-safe.
final class LayoutPartition {
    private final TopicIdPartition id;
    private final int topic;
    private final PartitionState state;
    private final long sizeBytes;
    private final List<LayoutNode> initial;
    private List<LayoutNode> replicas;

    /// @param topic the index of the topic in the layout
    /// @param initial the nodes of the partition's final replicas
    LayoutPartition(
            TopicIdPartition id,
            int topic,
            PartitionState state,
            long sizeBytes,
            List<LayoutNode> initial) {
        this.id = id;
        this.topic = topic;
        this.state = state;
        this.sizeBytes = sizeBytes;
        this.initial = initial;
        replicas = initial;
        count(1);
    }

    TopicIdPartition id() {
        return id;
    }

    int topic() {
        return topic;
    }

    /// Returns the state in the metadata, which the layout does not change.
    PartitionState state() {
        return state;
    }

    long sizeBytes() {
        return sizeBytes;
    }

    /// Returns the planned replicas, with the preferred leader first.
    List<LayoutNode> replicas() {
        return replicas;
    }

    boolean isOn(LayoutNode node) {
        return replicas.contains(node);
    }

    boolean isChanged() {
        return !replicas.equals(initial);
    }

    /// Returns whether a replica on the node would be an additional copy that this plan causes.
    boolean isNewOn(LayoutNode node) {
        return !initial.contains(node) && !state.replicas().contains(node.id());
    }

    /// Returns the number of planned replicas on the other nodes of the node's rack.
    int rackNeighbors(LayoutNode node) {
        int count = 0;
        for (var replica : replicas) {
            if (replica.rack() == node.rack() && !replica.equals(node)) {
                count++;
            }
        }
        return count;
    }

    /// Returns a positive number if replacing `from` with `to` spreads the replicas more evenly
    /// over the racks, and a negative number if it spreads them less evenly.
    int rackGain(LayoutNode from, LayoutNode to) {
        return from.rack() == to.rack() ? 0 : rackNeighbors(from) - rackNeighbors(to);
    }

    /// Returns whether `to` can replace `from` without harming the rack spread or exceeding its
    /// disk.
    boolean canReplace(LayoutNode from, LayoutNode to) {
        return isOn(from) && !isOn(to) && rackGain(from, to) >= 0 && to.hasSpaceFor(this);
    }

    /// Puts `to` in the position of `from`.
    void replace(LayoutNode from, LayoutNode to) {
        update(next -> next.set(next.indexOf(from), to));
    }

    void add(LayoutNode node) {
        update(next -> next.add(node));
    }

    void remove(LayoutNode node) {
        update(next -> next.remove(node));
    }

    /// Makes a planned replica the preferred leader.
    void prefer(LayoutNode leader) {
        update(next -> Collections.swap(next, 0, next.indexOf(leader)));
    }

    private void update(Consumer<List<LayoutNode>> change) {
        var next = new ArrayList<>(replicas);
        change.accept(next);
        count(-1);
        replicas = List.copyOf(next);
        count(1);
    }

    private void count(int sign) {
        for (int i = 0; i < replicas.size(); i++) {
            replicas.get(i).count(this, i == 0, sign);
        }
    }
}
