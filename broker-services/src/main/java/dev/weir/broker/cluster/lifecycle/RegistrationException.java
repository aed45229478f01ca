// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.cluster.lifecycle;

/// Thrown when this process cannot join the cluster as a broker. The message is one line that
/// states the cause and the remedy.
public final class RegistrationException extends RuntimeException {

    private static final long serialVersionUID = 1L;

    private final boolean isDuplicate;

    public RegistrationException(String message) {
        this(message, false);
    }

    RegistrationException(String message, boolean isDuplicate) {
        super(message);
        this.isDuplicate = isDuplicate;
    }

    /// Returns whether another running process has this node's id. See [DuplicateNodeMarker].
    public boolean isDuplicate() {
        return isDuplicate;
    }
}
