// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.backup;

import dev.weir.cli.backup.core.TieredSource;
import dev.weir.remote.store.S3Options;
import dev.weir.remote.store.StoreLocation;

/// The values of the `--s3-*` options, each of which may be empty.
public record S3Service(String endpoint, String region, S3Options options) {
    /// Leaves everything to the AWS configuration.
    public static final S3Service DEFAULT = new S3Service("", "", S3Options.DEFAULT);

    /// @throws BackupException if a value is invalid
    StoreLocation locationOf(String url) {
        try {
            return StoreLocation.parse(url, endpoint, region, options);
        } catch (IllegalArgumentException e) {
            throw new BackupException("the location is invalid: " + e.getMessage(), e);
        }
    }

    /// Returns a cluster's location. Its nodes may take the endpoint from their environment, in
    /// which case this service applies. Otherwise, the command would send its requests to Amazon
    /// S3.
    StoreLocation locationOf(TieredSource source) {
        return of(source).orElse(this).locationOf(source.url());
    }

    static S3Service of(TieredSource source) {
        var access = source.access();
        return new S3Service(
                source.endpoint(),
                source.region(),
                access == null
                        ? S3Options.DEFAULT
                        : new S3Options(access.addressingStyle(), access.sse(), access.kmsKeyId()));
    }

    /// Fills in the empty values, unless `other` is another service. The encryption is never taken
    /// over: a cluster's nodes may be unable to use the KMS key of a backup.
    S3Service orElse(S3Service other) {
        if (!endpoint.isEmpty() && !endpoint.equals(other.endpoint)) {
            return this;
        }
        // Amazon S3 has buckets in many regions, and redirects a request that names none.
        return new S3Service(
                other.endpoint,
                region.isEmpty() && !other.endpoint.isEmpty() ? other.region : region,
                new S3Options(
                        options.addressingStyle().isEmpty()
                                ? other.options.addressingStyle()
                                : options.addressingStyle(),
                        options.sse(),
                        options.kmsKeyId()));
    }
}
