// SPDX-License-Identifier: Apache-2.0
package dev.weir.log.producer;

/// Guesses which client to charge for the state of producers whose ids do not identify their
/// [owner][ProducerOwner].
///
/// The producer ids that nodes assign contain a hash of the client, the *owner tag*, so that
/// followers and log recovery know whom to charge. A client that keeps presenting new ids without a
/// tag must be inventing them. If one client presents far more of them than all others together, it
/// is presumed to own the remaining untagged ids too.
///
/// Source: Boyer and Moore, "MJRTY: A Fast Majority Vote Algorithm", 1981. Not thread-safe.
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
