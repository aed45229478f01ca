// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.transaction.core;

/// Keeps a delayed request from ending or opening the wrong transaction, for clients without
/// KIP-890 part 2.
///
/// These clients use one epoch for all their transactions, so a request that was delayed on an
/// abandoned connection looks like a current one. If a request arrives on a different connection
/// than the client's previous request, it is therefore refused once with a retriable error. A
/// client retries only a request that it is still waiting for, so a stale request is not sent
/// again.
///
/// Some clients do not retry that error. Their request is accepted if its connection is the newest
/// on which this coordinator has seen the client, because a client normally abandons a connection
/// for a newer one.
///
/// Not thread-safe: used only on the coordinator thread.
final class DelayedRequestFilter {

    private long lastNumber = Long.MIN_VALUE;
    private long newestNumber = Long.MIN_VALUE;

    /// Records a request that would open or end a transaction, and returns whether it may do so.
    boolean admit(ProducerConnection connection) {
        boolean isAdmitted =
                connection.number() == lastNumber
                        || (!connection.canRetry() && connection.number() > newestNumber);
        onRequest(connection);
        return isAdmitted;
    }

    /// Records a request that needs no check.
    void onRequest(ProducerConnection connection) {
        lastNumber = connection.number();
        newestNumber = Math.max(newestNumber, lastNumber);
    }

    void pack(PackedFields out) {
        out.writeLongOr(Long.MIN_VALUE, lastNumber);
        out.writeLongOr(lastNumber, newestNumber);
    }

    void unpack(PackedFields in) {
        lastNumber = in.readLongOr(Long.MIN_VALUE);
        newestNumber = in.readLongOr(lastNumber);
    }
}
