// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.http;

import java.util.concurrent.TimeUnit;

/// The limits that apply to a request in both HTTP versions.
final class HttpLimits {

    /// The time for waiting for an HTTP/1 request's headers, and again for any request's body.
    static final long READ_TIMEOUT_NS = TimeUnit.SECONDS.toNanos(30);

    static final long WRITE_TIMEOUT_S = 60;
    static final int MAX_HEADER_BYTES = 32 << 10;
    static final int MAX_HEADERS = 200;

    /// The heap of a parsed header, apart from its text.
    static final int HEADER_OVERHEAD_BYTES = 128;

    /// The bytes of input that are already included in each connection's fixed memory charge.
    static final int UNCOUNTED_BYTES = 4 << 10;

    private HttpLimits() {}
}
