// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.security.tls;

import io.netty.handler.ssl.SslHandler;

/// Configures the buffers of Netty's `SslHandler` so that the JDK's TLS engine copies each byte as
/// few times as possible.
final class RecordBuffers {
    /// The plaintext in one record. Netty's default is TLS's limit of 16 KiB, but the JDK takes up
    /// to 17 bytes less with TLS 1.3. Netty would then copy every record once more, to join it with
    /// the remainder of the previous one.
    static final int RECORD_BYTES = (16 << 10) - 64;

    private RecordBuffers() {}

    /// Must be called before the handler is added to a pipeline.
    static void configure(SslHandler ssl) {
        ssl.setWrapDataSize(RECORD_BYTES);
        ssl.setCumulator(HeapCumulator.INSTANCE);
    }
}
