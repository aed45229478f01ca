// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.console;

import dev.weir.broker.foundation.error.ApiError;
import dev.weir.broker.foundation.error.ErrorReason;
import dev.weir.broker.foundation.security.RequestContext;

import org.jspecify.annotations.Nullable;

import java.util.function.BooleanSupplier;

/// The authenticated sender of a request to the console.
///
/// @param isAnonymous whether the sender presented no credentials, which is allowed if the client
///   listener does not require them
/// @param session the sender's session, or null if each of its requests carries credentials
/// @param isValid becomes false when the session ends or the credentials expire; never blocks
record ConsoleCaller(
        RequestContext context,
        boolean isAnonymous,
        SessionStore.@Nullable Session session,
        BooleanSupplier isValid) {

    /// The error for a caller whose login is no longer valid.
    static final ApiError EXPIRED =
            ApiError.of(
                    ErrorReason.CREDENTIALS_EXPIRED,
                    "the session has ended or the credentials have expired; sign in again");
}
