// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.transaction.core;

/// Keeps a delayed request from ending or opening the wrong transaction, for clients without
/// KIP-890 part 2.
///
/// These clients use one producer epoch for all their transactions. An old `EndTxn` that arrives
/// late, on a connection that the client has abandoned, could therefore end the client's next
/// transaction. To prevent this, a request is refused with a retriable error if it arrives on a
/// different connection than the client's previous request. If the request is current, the client
/// repeats it on the same connection, and it is accepted. A stale request is never repeated.
///
/// Some clients do not retry after that error. For them, the first request on a connection is also
/// accepted if the connection is newer than all others on which this coordinator has seen the
/// client. Such a connection is unlikely to have been abandoned.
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
