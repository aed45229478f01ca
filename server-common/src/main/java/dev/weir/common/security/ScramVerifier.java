// SPDX-License-Identifier: Apache-2.0
package dev.weir.common.security;

import org.jspecify.annotations.Nullable;

import java.util.Arrays;

/// A user's stored SCRAM credential (RFC 5802), or *verifier*: a salt, an iteration count and two
/// keys derived from the password. It lets a node check a login without storing the password.
/// Immutable.
///
/// An attacker who obtains a verifier can guess passwords offline, so it must never be disclosed
/// outside the cluster's nodes. [#toString] shows only the iteration count.
public final class ScramVerifier {
    /// The lowest iteration count, as in Kafka. It is also the count of new passwords.
    public static final int MIN_ITERATIONS = 4_096;

    /// The highest iteration count, as in Kafka.
    public static final int MAX_ITERATIONS = 16_384;

    /// The size of the longest salt.
    public static final int MAX_SALT_BYTES = 256;

    private final byte[] salt;
    private final int iterations;
    private final byte[] storedKey;
    private final byte[] serverKey;

    public ScramVerifier(byte[] salt, int iterations, byte[] storedKey, byte[] serverKey) {
        this.salt = salt.clone();
        this.iterations = iterations;
        this.storedKey = storedKey.clone();
        this.serverKey = serverKey.clone();
    }

    public byte[] salt() {
        return salt.clone();
    }

    public int iterations() {
        return iterations;
    }

    public byte[] storedKey() {
        return storedKey.clone();
    }

    public byte[] serverKey() {
        return serverKey.clone();
    }

    /// Compares two stored verifiers. It does not take constant time, so it must not check a login.
    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof ScramVerifier that
                && iterations == that.iterations
                && Arrays.equals(salt, that.salt)
                && Arrays.equals(storedKey, that.storedKey)
                && Arrays.equals(serverKey, that.serverKey);
    }

    @Override
    public int hashCode() {
        return Arrays.hashCode(salt);
    }

    @Override
    public String toString() {
        return "ScramVerifier[iterations=" + iterations + "]";
    }
}
