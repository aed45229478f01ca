// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.backup;

import dev.weir.remote.store.ObjectStore;
import dev.weir.remote.store.StoreLocation;
import dev.weir.time.Clock;

import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

import java.nio.file.Path;
import java.util.Optional;
import java.util.function.Function;
import java.util.regex.Pattern;

/// The arguments that name the directory or bucket of a backup.
final class BackupLocationOptions {
    /// Matches any URL, so that an unsupported one is refused instead of becoming a directory.
    private static final Pattern URL = Pattern.compile("(?s)[A-Za-z][A-Za-z0-9+.-]+:/.*");

    @Parameters(
            paramLabel = "LOCATION",
            description = "The backup: a directory, or s3://BUCKET/PREFIX.")
    private String location = "";

    @Option(
            names = "--s3-endpoint",
            paramLabel = "URL",
            description =
                    "The address of an S3-compatible store. Default: AWS_ENDPOINT_URL, or Amazon"
                            + " S3.")
    private String endpoint = "";

    @Option(
            names = "--s3-region",
            paramLabel = "NAME",
            description = "The region of the bucket. Default: that of the AWS configuration.")
    private String region = "";

    BackupDirectory openForWriting(ClusterRetrier retrier) {
        return bucket().map(
                        each ->
                                open(
                                        each.create(),
                                        store ->
                                                BucketBackupStorage.openForWriting(
                                                        store, each.url(), retrier, Clock.SYSTEM)))
                .orElseGet(() -> BackupDirectory.openForWriting(Path.of(location)));
    }

    BackupDirectory openForReading(ClusterRetrier retrier) {
        return bucket().map(
                        each ->
                                open(
                                        each.open(),
                                        store ->
                                                BucketBackupStorage.openForReading(
                                                        store, each.url(), retrier)))
                .orElseGet(() -> BackupDirectory.openForReading(Path.of(location)));
    }

    private static BackupDirectory open(
            ObjectStore store, Function<ObjectStore, BackupStorage> opener) {
        try {
            return new BackupDirectory(opener.apply(store));
        } catch (RuntimeException e) {
            store.close();
            throw e;
        }
    }

    /// Returns the location, or empty if it is a plain directory.
    Optional<StoreLocation> bucket() {
        return Optional.of(location).filter(URL.asMatchPredicate()).map(this::parse);
    }

    /// Returns a location with the endpoint and region of these options.
    StoreLocation parse(String url) {
        try {
            return StoreLocation.parse(url, endpoint, region);
        } catch (IllegalArgumentException e) {
            throw new BackupException("the location is invalid: " + e.getMessage(), e);
        }
    }
}
