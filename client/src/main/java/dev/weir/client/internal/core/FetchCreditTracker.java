// SPDX-License-Identifier: Apache-2.0
package dev.weir.client.internal.core;

/// Implements the client side of credit-based flow control on a fetch stream. Credit is the number
/// of bytes that the node may send; it is granted again in chunks as records are consumed.
///
/// Invariant: granted bytes minus consumed bytes never exceed the window, which therefore bounds
/// the data in flight or buffered. The exception is the first batch of a response, which may be
/// larger.
public final class FetchCreditTracker {

    private static final int GRANTS_PER_WINDOW = 4;

    private final long creditBytes;
    private long ungrantedBytes;

    /// Creates a tracker for a new stream.
    ///
    /// @param creditBytes the window: the maximum outstanding credit
    public FetchCreditTracker(long creditBytes) {
        this.creditBytes = creditBytes;
    }

    /// Returns the credit to grant when the stream opens, in bytes.
    public long initialBytes() {
        return creditBytes;
    }

    /// Records that received bytes were consumed.
    ///
    /// @return the credit to grant now, or 0 until a quarter of the window has accumulated
    public long onConsumed(long bytes) {
        ungrantedBytes += bytes;
        if (ungrantedBytes < creditBytes / GRANTS_PER_WINDOW) {
            return 0;
        }
        long granted = ungrantedBytes;
        ungrantedBytes = 0;
        return granted;
    }
}
