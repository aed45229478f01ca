// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.backup;

import dev.weir.remote.store.StoreLocation;

import org.jspecify.annotations.Nullable;

import picocli.CommandLine.Option;

import java.util.Optional;

/// The option of `weir backup restore` and `verify` that replaces the source cluster's bucket.
final class TieredFromOption {
    @Option(
            names = "--tiered-from",
            paramLabel = "URL",
            description =
                    "Read the objects of tiered topics from this copy of the source cluster's"
                            + " remote.storage.url.")
    private @Nullable String url;

    Optional<StoreLocation> location(BackupLocationOptions options) {
        return Optional.ofNullable(url).map(options::parse);
    }
}
