// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.lifecycle;

/// This process can be no broker of the cluster; the message is one line with the cure.
public final class RegistrationException extends RuntimeException {

    private static final long serialVersionUID = 1L;

    private final boolean isDuplicate;

    /// @param message one line, cause and cure
    public RegistrationException(String message) {
        this(message, false);
    }

    RegistrationException(String message, boolean isDuplicate) {
        super(message);
        this.isDuplicate = isDuplicate;
    }

    /// Whether a running process has this node's id. See [DuplicateNodeMarker].
    public boolean isDuplicate() {
        return isDuplicate;
    }
}
