// SPDX-License-Identifier: Apache-2.0
package dev.weir.client.internal.producer;

import com.google.errorprone.annotations.concurrent.GuardedBy;

import dev.weir.client.ClientException;
import dev.weir.client.Receipt;
import dev.weir.client.SendCallback;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.util.Optional;

/// Passes the results of a producer's records to the application, and counts the failures that
/// closing the producer must report. These are the records that fail while it closes, and earlier
/// failures in a [ReceiptFuture] that the application has not used. Thread-safe.
final class SendResults {

    private static final Logger LOG = LoggerFactory.getLogger(SendResults.class);

    /// A callback of the producer itself, which passes its result on to [#complete].
    interface Forwarder extends SendCallback {}

    private volatile boolean isClosing;

    @GuardedBy("this")
    private long unreportedCount;

    /// The error of the latest record that was counted.
    @GuardedBy("this")
    private @Nullable ClientException lastFailure;

    /// Completes a record with either a receipt or a failure.
    void complete(
            SendCallback callback, @Nullable Receipt receipt, @Nullable ClientException failure) {
        if (failure != null && !(callback instanceof Forwarder)) {
            if (isClosing) {
                add(failure);
            } else if (callback instanceof ReceiptFuture future) {
                future.countUntilUsed(failure);
            }
        }
        try {
            callback.onCompletion(receipt, failure);
        } catch (RuntimeException e) {
            LOG.warn("A producer callback threw an exception", e);
        }
    }

    synchronized void add(ClientException failure) {
        unreportedCount++;
        lastFailure = failure;
    }

    /// Takes back an [#add], because the application has seen that failure after all.
    synchronized void remove() {
        unreportedCount--;
    }

    /// Makes all later failures count.
    void onClosing() {
        isClosing = true;
    }

    /// Returns the error for the counted records, or empty if there are none.
    synchronized Optional<ClientException> undelivered() {
        if (unreportedCount == 0 || lastFailure == null) {
            return Optional.empty();
        }
        return Optional.of(
                new ClientException.UndeliveredRecords(
                        "the producer is closed, but "
                                + unreportedCount
                                + " record(s) were not delivered; the last error was: "
                                + lastFailure.getMessage(),
                        lastFailure));
    }
}
