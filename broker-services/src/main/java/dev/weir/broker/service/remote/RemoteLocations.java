// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.remote;

import dev.weir.metadata.config.RemoteStorageConfig;
import dev.weir.remote.store.S3Options;
import dev.weir.remote.store.StoreLocation;

/// Converts the cluster's settings of tiered storage into the location of a store.
public final class RemoteLocations {

    private RemoteLocations() {}

    /// @throws IllegalArgumentException if a value is invalid, or contradicts another
    public static StoreLocation parse(RemoteStorageConfig config) {
        var options =
                new S3Options(
                        config.addressingStyle().orElse(""),
                        config.sse().orElse(""),
                        config.kmsKeyId().orElse(""));
        var location =
                StoreLocation.parse(
                        config.url(),
                        config.endpoint().orElse(""),
                        config.region().orElse(""),
                        options);
        if (location instanceof StoreLocation.Directory && !options.encryption().isEmpty()) {
            throw new IllegalArgumentException(
                    "a file: URL has no server-side encryption; remove remote.storage.sse and its"
                            + " key");
        }
        return location;
    }
}
