// SPDX-License-Identifier: Apache-2.0
package dev.weir.client.tls;

/// Thrown if certificates or a key cannot be read or used. The message names the file and the
/// remedy, and never contains key material.
public final class TlsException extends RuntimeException {
    public TlsException(String message) {
        super(message);
    }

    public TlsException(String message, Throwable cause) {
        super(message, cause);
    }
}
