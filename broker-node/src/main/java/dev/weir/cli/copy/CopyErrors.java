// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.copy;

import dev.weir.client.ClientException;

import java.util.Set;

/// Classifies the errors that a cluster returns while a log is copied to or from it.
public final class CopyErrors {
    private static final Set<String> PERMANENT_REASONS =
            Set.of(
                    "ACL_DENIED",
                    "CLIENT_UNUSABLE",
                    "CORRUPT_BATCH",
                    "DECOMPRESSED_SIZE_EXCEEDED",
                    "FEATURE_LEVEL_TOO_LOW",
                    "GROUP_FULL",
                    "GROUP_NOT_EMPTY",
                    "HANDSHAKE_FAILED",
                    "INVALID_CONFIG",
                    "INVALID_REPLICATION_FACTOR",
                    "INVALID_REQUEST",
                    "INVALID_TIMESTAMP",
                    "MESSAGE_TOO_LARGE",
                    "PARTITION_LIMIT",
                    "STORED_BATCH_CORRUPT",
                    "UNAUTHENTICATED",
                    "UNIMPLEMENTED",
                    "UNSUPPORTED");

    private CopyErrors() {}

    /// Returns whether retrying the request cannot succeed.
    public static boolean isPermanent(ClientException failure) {
        return PERMANENT_REASONS.contains(failure.reason());
    }
}
