// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.copy;

import dev.weir.client.ClientException;
import dev.weir.client.ErrorReasons;
import dev.weir.client.RetryPolicy;

import java.util.Set;

/// Decides whether an error is permanent or worth retrying, for the commands that copy records to
/// or from a cluster.
public final class CopyErrors {
    private static final Set<String> PERMANENT_REASONS =
            Set.of(
                    ErrorReasons.ACL_DENIED,
                    ErrorReasons.CLIENT_UNUSABLE,
                    ErrorReasons.CORRUPT_BATCH,
                    ErrorReasons.DECOMPRESSED_SIZE_EXCEEDED,
                    ErrorReasons.FEATURE_LEVEL_TOO_LOW,
                    ErrorReasons.GROUP_FULL,
                    ErrorReasons.GROUP_NOT_EMPTY,
                    ErrorReasons.GROUP_TYPE_MISMATCH,
                    ErrorReasons.HANDSHAKE_FAILED,
                    ErrorReasons.INVALID_CONFIG,
                    ErrorReasons.INVALID_REPLICATION_FACTOR,
                    ErrorReasons.INVALID_REQUEST,
                    ErrorReasons.INVALID_TIMESTAMP,
                    ErrorReasons.MESSAGE_TOO_LARGE,
                    ErrorReasons.PARTITION_LIMIT,
                    ErrorReasons.SCHEMA_REGISTRY_FULL,
                    ErrorReasons.STORED_BATCH_CORRUPT,
                    ErrorReasons.UNSUPPORTED);

    private CopyErrors() {}

    /// Returns whether retrying the request cannot succeed.
    public static boolean isPermanent(ClientException failure) {
        // A status without a reason, such as a proxy's, has the name of its code instead.
        boolean hasNoReason =
                failure instanceof ClientException.Rejected rejected
                        && rejected.reason().equals(rejected.code().name());
        return hasNoReason
                ? !RetryPolicy.isRetriable(failure)
                : PERMANENT_REASONS.contains(failure.reason());
    }
}
