// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka.transaction;

import dev.weir.broker.kafka.KafkaCall;

import java.util.concurrent.atomic.AtomicLong;

/// Identifies a Kafka connection within this process. The coordinator uses it to recognize an
/// EndTxn that was delayed on a connection that its client has abandoned.
record ConnectionNumber(long value) implements AutoCloseable {

    private static final AtomicLong LAST = new AtomicLong();

    /// Returns the number of the call's connection. Event loop only.
    static long of(KafkaCall call) {
        return call.connectionAttribute(
                        ConnectionNumber.class, () -> new ConnectionNumber(LAST.incrementAndGet()))
                .value;
    }

    @Override
    public void close() {}
}
