// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka;

import dev.weir.broker.foundation.limits.memory.ResponseMemoryLimiter;
import dev.weir.broker.kafka.protocol.KafkaApi;

import org.apache.kafka.common.protocol.ApiMessage;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.util.concurrent.atomic.AtomicBoolean;

/// Charges the response to one Kafka request to the listener's [ResponseMemoryLimiter]. If it does
/// not fit, the connection is closed, because Kafka's protocol has no error code for that. Produce
/// responses are exempt because they are accounted for with their requests, and Fetch and
/// ShareFetch responses with their records.
///
/// Thread-safe.
final class ResponseMemoryTracker {

    private static final Logger LOG = LoggerFactory.getLogger(ResponseMemoryTracker.class);

    private final KafkaConnection host;
    private final KafkaApi api;
    private final ResponseMemoryLimiter.@Nullable Lease lease;
    private final AtomicBoolean isClosed = new AtomicBoolean();
    private volatile boolean isRejected;

    ResponseMemoryTracker(KafkaConnection host, KafkaApi api) {
        this.host = host;
        this.api = api;
        boolean isCounted =
                api != KafkaApi.PRODUCE && api != KafkaApi.FETCH && api != KafkaApi.SHARE_FETCH;
        this.lease = isCounted ? host.context().memory().responses().lease(host.owner()) : null;
    }

    /// Counts a part of the response by its serialized size, and returns whether it fits.
    boolean tryAdd(long bytes) {
        return lease == null || (bytes == 0 ? !isRejected : closeUnless(lease.tryAdd(bytes)));
    }

    /// Counts the complete response, and returns whether it fits.
    boolean trySet(ApiMessage response, short version) {
        return lease == null || closeUnless(lease.trySet(size(response, version)));
    }

    private static long size(ApiMessage response, short version) {
        try {
            return SerializedSize.of(response, version);
        } catch (RuntimeException _) {
            // Serialization will fail in the same way and report the error.
            return 0;
        }
    }

    private boolean closeUnless(boolean fits) {
        if (!fits && !isClosed.get()) {
            isRejected = true;
            closeConnection(
                    "The response does not fit into memory. Request less at a time, or increase"
                            + " WEIR_HEAP");
        }
        return fits;
    }

    /// Reports that the response has been serialized.
    ///
    /// @return the action to run once it has been sent or dropped, which also runs `onSent`
    Runnable onSerialized(Runnable onSent) {
        if (lease == null) {
            return onSent;
        }
        lease.onSerialized(
                () ->
                        closeConnection(
                                "The client does not read its response, and other clients need the"
                                        + " memory"));
        return () -> {
            close();
            onSent.run();
        };
    }

    private void closeConnection(String reason) {
        if (isClosed.compareAndSet(false, true)) {
            LOG.atWarn()
                    .addKeyValue("client", host.caller().address())
                    .addKeyValue("request", api)
                    .addKeyValue("cause", reason)
                    .log("Closing the connection of a Kafka client");
            var _ = host.handlerContext().close();
        }
    }

    /// Releases the memory. Later reservations fail.
    void close() {
        if (lease != null) {
            isClosed.set(true);
            lease.close();
        }
    }
}
