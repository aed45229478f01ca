// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.admin.access;

import dev.weir.common.security.ScramAlgorithm;
import dev.weir.common.security.ScramVerifier;

import org.apache.kafka.common.security.scram.internals.ScramFormatter;
import org.apache.kafka.common.security.scram.internals.ScramMechanism;

import java.security.GeneralSecurityException;
import java.security.MessageDigest;

/// Computes password verifiers with Kafka's implementation of SCRAM (RFC 5802). Thread-safe.
final class ScramVerifiers {
    private ScramVerifiers() {}

    /// Returns a verifier with a new random salt. Takes milliseconds, so it must not run on an
    /// event loop.
    static ScramVerifier ofPassword(ScramAlgorithm algorithm, String password) {
        try {
            var formatter = formatter(algorithm);
            // The salt has the form that Kafka's tools generate, so a login does not reveal the
            // tool.
            var salt = formatter.secureRandomBytes();
            int iterations = ScramVerifier.MIN_ITERATIONS;
            return verifier(
                    formatter,
                    salt,
                    iterations,
                    formatter.saltedPassword(password, salt, iterations));
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("cannot compute a verifier for " + algorithm, e);
        }
    }

    /// Returns the verifier for a password that the client has already salted (KIP-554).
    ///
    /// @param saltedPassword must not be empty
    static ScramVerifier ofSaltedPassword(
            ScramAlgorithm algorithm, byte[] salt, int iterations, byte[] saltedPassword) {
        try {
            return verifier(formatter(algorithm), salt, iterations, saltedPassword);
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("cannot compute a verifier for " + algorithm, e);
        }
    }

    /// Returns whether `verifier` was computed from `password`. Takes milliseconds.
    ///
    /// @param password must not be empty
    static boolean matches(ScramAlgorithm algorithm, ScramVerifier verifier, String password) {
        try {
            var formatter = formatter(algorithm);
            var salted = formatter.saltedPassword(password, verifier.salt(), verifier.iterations());
            return MessageDigest.isEqual(
                    formatter.storedKey(formatter.clientKey(salted)), verifier.storedKey());
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("cannot check a verifier for " + algorithm, e);
        }
    }

    private static ScramVerifier verifier(
            ScramFormatter formatter, byte[] salt, int iterations, byte[] saltedPassword)
            throws GeneralSecurityException {
        return new ScramVerifier(
                salt,
                iterations,
                formatter.storedKey(formatter.clientKey(saltedPassword)),
                formatter.serverKey(saltedPassword));
    }

    private static ScramFormatter formatter(ScramAlgorithm algorithm)
            throws GeneralSecurityException {
        return new ScramFormatter(ScramMechanism.forMechanismName(algorithm.mechanismName()));
    }
}
