// SPDX-License-Identifier: Apache-2.0
package dev.weir.outbound;

import java.io.IOException;

/// An environment variable for outbound connections has an unusable value. The message names the
/// variable and the remedy, and contains no credentials.
public final class OutboundConfigException extends IOException {
    OutboundConfigException(String message) {
        super(message);
    }
}
