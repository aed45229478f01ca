// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.security.authn;

import dev.weir.broker.foundation.security.Principal;

import org.jspecify.annotations.Nullable;

/// The result of checking a client's credentials.
public sealed interface LoginResult {

    /// An authenticated client, or an anonymous one where that is allowed.
    ///
    /// @param expiresAtMs when its certificate or token expires, in milliseconds since the epoch,
    ///   or [#NEVER]
    /// @param password the password that was presented, if any; see [AuthenticationService#isValid]
    record Login(
            Principal principal,
            Mechanism mechanism,
            long expiresAtMs,
            @Nullable PasswordVersion password)
            implements LoginResult {

        /// The `expiresAtMs` of credentials that do not expire.
        public static final long NEVER = Long.MAX_VALUE;

        /// Returns whether the client presented no credentials.
        public boolean isAnonymous() {
            return mechanism == Mechanism.NONE;
        }
    }

    /// A refused login.
    ///
    /// @param user the name that the client claimed if such a user exists, and otherwise empty. It
    ///   is for the audit log, and must not reach the client
    record Rejected(LoginFailure failure, String user) implements LoginResult {

        Rejected(LoginFailure failure) {
            this(failure, "");
        }
    }
}
