// SPDX-License-Identifier: Apache-2.0
package dev.weir.common.security;

import dev.weir.common.StableConstants;

import java.util.Arrays;
import java.util.Optional;

/// The SCRAM mechanisms that are supported for password authentication. Do not rename the
/// constants: the metadata log stores their names.
@StableConstants
public enum ScramAlgorithm {
    SHA_256("SCRAM-SHA-256", 32),
    SHA_512("SCRAM-SHA-512", 64);

    private final String mechanismName;
    private final int keyBytes;

    ScramAlgorithm(String mechanismName, int keyBytes) {
        this.mechanismName = mechanismName;
        this.keyBytes = keyBytes;
    }

    /// Returns the algorithm of a SASL mechanism, such as `SCRAM-SHA-256`.
    public static Optional<ScramAlgorithm> ofMechanism(String name) {
        return Arrays.stream(values()).filter(each -> each.mechanismName.equals(name)).findFirst();
    }

    /// Returns the name of the SASL mechanism.
    public String mechanismName() {
        return mechanismName;
    }

    /// Returns the size of a salted password, a stored key and a server key.
    public int keyBytes() {
        return keyBytes;
    }
}
