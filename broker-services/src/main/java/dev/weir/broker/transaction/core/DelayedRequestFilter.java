// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.transaction.core;

/// Recognizes the requests of a legacy client that may have been delayed on an abandoned
/// connection.
///
/// Such a request does not name its transaction, and could end or open a later one. A request on
/// another connection than the previous one is therefore refused once. Only a live client repeats
/// it.
///
/// Some clients never repeat it. Their request is accepted on a connection that is newer than all
/// that this coordinator has seen, because a client normally abandons a connection for a new one.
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
