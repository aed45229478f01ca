// SPDX-License-Identifier: Apache-2.0
package dev.weir.log.producer;

/// Detects a client that makes up large numbers of producer ids, so that the memory for the state
/// of those producers can be charged to that client.
///
/// A producer id that a node assigns normally contains a *tag*: a hash that identifies the client
/// to charge ([ProducerOwner]). Untagged ids were either assigned by an older Weir version or made
/// up by a client. If one client writes with far more new untagged ids than all other clients
/// together, that client is charged for all untagged ids.
///
/// The client is found in constant memory with the algorithm from Boyer and Moore, "MJRTY: A Fast
/// Majority Vote Algorithm", 1981. Not thread-safe.
final class UntaggedIdWriter {

    /// The number of new ids by which a client must lead all others together.
    static final int MIN_LEAD = 1_000;

    private ProducerOwner candidate = ProducerOwner.UNKNOWN;
    private int lead;
    private long lastProducerId = -1;
    private long lastVoteMs;

    /// Counts a batch with an untagged id that its partition does not know.
    void onNewProducer(ProducerOwner writer, long producerId, long nowMs) {
        if (producerId == lastProducerId) {
            // One producer of an earlier version may write to many partitions.
            return;
        }
        lastProducerId = producerId;
        if (lead == 0 || isOutdated(nowMs)) {
            candidate = writer;
            lead = 0;
        }
        if (writer.tag() == candidate.tag()) {
            lead = Math.min(lead + 1, 2 * MIN_LEAD);
            lastVoteMs = nowMs;
        } else {
            lead--;
        }
    }

    /// Returns the client, or [ProducerOwner#UNKNOWN] if there is none.
    ProducerOwner get(long nowMs) {
        return lead >= MIN_LEAD && !isOutdated(nowMs) ? candidate : ProducerOwner.UNKNOWN;
    }

    private boolean isOutdated(long nowMs) {
        return Math.abs(nowMs - lastVoteMs) >= ProducerStates.RETRY_WINDOW_MS;
    }
}
