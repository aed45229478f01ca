// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.net;

/// Reports that another node did not respond to a call: its address is unknown, the connection
/// failed, or the deadline passed. It has no stack trace, because nodes are expected to fail.
public final class PeerUnavailableException extends RuntimeException {

    private static final long serialVersionUID = 1L;

    private final boolean isSent;

    /// @param reason the cause, in words that may be shown to a client
    /// @param isSent whether the node may have received the request
    public PeerUnavailableException(int nodeId, String reason, boolean isSent) {
        super("node " + nodeId + " did not respond: " + reason, null, false, false);
        this.isSent = isSent;
    }

    /// Returns whether the node may have received, and therefore applied, the request.
    public boolean isSent() {
        return isSent;
    }
}
