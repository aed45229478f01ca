// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.transaction.core;

/// Recognizes the requests of a legacy client that may have been delayed on an abandoned
/// connection.
///
/// Such a request does not name its transaction, and could end or open a later one. A client
/// continues only after it has repeated the request on a newer connection, so a request on the
/// newest connection is not outdated. Any other is refused once, and only a live client repeats it.
///
/// A new coordinator does not know the newest connection, and refuses the first request too. It
/// makes an exception for clients that would not repeat it, which then have Kafka's guarantee.
///
/// Not thread-safe: used only on the coordinator thread.
final class DelayedRequestFilter {

    private long lastNumber = Long.MIN_VALUE;
    private long newestNumber = Long.MIN_VALUE;

    /// Whether the client has used no other coordinator since a request that this one has seen.
    private boolean isNewestKnown;

    /// Records a request that would open or end a transaction, and returns whether it may do so.
    boolean admit(ProducerConnection connection) {
        boolean isAdmitted =
                connection.number() == lastNumber
                        || (connection.number() >= newestNumber
                                && (isNewestKnown || !connection.canRetry()));
        onRequest(connection, isAdmitted);
        return isAdmitted;
    }

    /// Records a request that needs no check.
    ///
    /// @param isCurrent whether the client cannot have got a response from another coordinator
    void onRequest(ProducerConnection connection, boolean isCurrent) {
        lastNumber = connection.number();
        newestNumber = Math.max(newestNumber, lastNumber);
        isNewestKnown |= isCurrent;
    }
}
