// SPDX-License-Identifier: Apache-2.0
package dev.weir.record;

/// Arithmetic on the sequence numbers of idempotent producers, which wrap around from 2^31-1 to 0
/// (KIP-98).
public final class ProducerSequences {

    private ProducerSequences() {}

    /// Returns the sequence number `count` steps after `sequence`. Neither argument may be
    /// negative.
    public static int plus(int sequence, int count) {
        return (sequence + count) & Integer.MAX_VALUE;
    }
}
