// SPDX-License-Identifier: Apache-2.0
package dev.weir.common.security;

import dev.weir.common.StableConstants;

import java.util.Base64;
import java.util.Collections;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;

/// An atomic change to one user's SCRAM credentials. A user has at most one verifier (salted
/// password hash) per SCRAM mechanism, and exists as long as it has any verifier.
///
/// @param set the new verifiers
/// @param remove the mechanisms whose verifiers are removed; the user must have a verifier for each
///   of them
/// @param expectedSalt guards against a concurrent password change: this change succeeds only if
///   the user still has a verifier with this salt ([#saltOf]); empty to skip the check
public record UserChange(
        String user,
        Kind kind,
        SortedMap<ScramAlgorithm, ScramVerifier> set,
        SortedSet<ScramAlgorithm> remove,
        String expectedSalt) {
    /// The state that the user must be in, and what happens to mechanisms that the change omits.
    @StableConstants
    public enum Kind {
        /// The user must not exist.
        CREATE,
        /// The user must exist. Its other verifiers are removed, so an empty change deletes it.
        REPLACE,
        /// The user need not exist, and keeps its other verifiers, as in KIP-554.
        ALTER
    }

    public UserChange {
        set = Collections.unmodifiableSortedMap(new TreeMap<>(set));
        remove = Collections.unmodifiableSortedSet(new TreeSet<>(remove));
    }

    /// Creates a change that does not depend on the user's current password.
    public UserChange(
            String user,
            Kind kind,
            SortedMap<ScramAlgorithm, ScramVerifier> set,
            SortedSet<ScramAlgorithm> remove) {
        this(user, kind, set, remove, "");
    }

    /// Returns the salt in Base64. It is random, so it identifies a password without revealing it.
    public static String saltOf(ScramVerifier verifier) {
        return Base64.getEncoder().encodeToString(verifier.salt());
    }

    /// Returns the change that deletes a user with all of its verifiers.
    public static UserChange deletion(String user) {
        return new UserChange(user, Kind.REPLACE, new TreeMap<>(), new TreeSet<>());
    }

    /// Returns whether the change also succeeds if it has just been applied.
    public boolean isIdempotent() {
        return remove.isEmpty() && !set.isEmpty();
    }
}
