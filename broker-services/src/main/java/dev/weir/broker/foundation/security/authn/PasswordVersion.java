// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.security.authn;

import org.jspecify.annotations.Nullable;

import java.security.MessageDigest;

/// Identifies the stored password with which a user logged in, so that a change can be detected.
/// Immutable.
public final class PasswordVersion {

    private final Mechanism mechanism;
    private final byte[] storedKey;

    PasswordVersion(Mechanism mechanism, byte[] storedKey) {
        this.mechanism = mechanism;
        this.storedKey = storedKey.clone();
    }

    Mechanism mechanism() {
        return mechanism;
    }

    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof PasswordVersion that
                && mechanism == that.mechanism
                && MessageDigest.isEqual(storedKey, that.storedKey);
    }

    @Override
    public int hashCode() {
        return mechanism.hashCode();
    }

    @Override
    public String toString() {
        return mechanism.label();
    }
}
