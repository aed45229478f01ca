// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.backup.core;

import org.jspecify.annotations.Nullable;

/// The part of a backup's manifest that describes its copy of the schema registry. The schemas are
/// in a separate file, because they can exceed the size limit of a manifest.
///
/// @param sha256 the hash of that file in hexadecimal, which is also part of its name; null if no
///   run has found schemas
/// @param versions the number of schema versions in the file
/// @param failure why the last run could not read the registry and kept the earlier file; otherwise
///   null
/// @param isStale whether the cluster could not confirm that the last run read the latest schemas
public record SchemaBackup(
        @Nullable String sha256, int versions, @Nullable String failure, boolean isStale) {
    public SchemaBackup {
        if (sha256 != null && !sha256.matches("[0-9a-f]{64}")) {
            throw new IllegalArgumentException("invalid hash of the schema file: " + sha256);
        }
    }
}
