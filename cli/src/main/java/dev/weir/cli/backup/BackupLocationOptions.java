// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.backup;

import dev.weir.cli.backup.core.TieredSource;
import dev.weir.remote.store.ObjectStore;
import dev.weir.remote.store.S3Options;
import dev.weir.remote.store.StoreLocation;
import dev.weir.time.Clock;

import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

import java.nio.file.Files;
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
                    "The address of an S3-compatible store. Default: that of the AWS configuration,"
                            + " or Amazon S3.")
    private String endpoint = "";

    @Option(
            names = "--s3-region",
            paramLabel = "NAME",
            description =
                    "The region of the bucket. Default: that of the AWS configuration or of the EC2"
                            + " instance.")
    private String region = "";

    @Option(
            names = "--s3-addressing-style",
            paramLabel = "STYLE",
            description =
                    "Put the bucket in the path of each request (path) or in its host name"
                        + " (virtual). Default: virtual for Amazon S3, and path for other stores.")
    private String addressingStyle = "";

    @Option(
            names = "--s3-sse",
            paramLabel = "ALGORITHM",
            description =
                    "Request this server-side encryption for new objects: AES256, aws:kms or"
                            + " aws:kms:dsse. Default: that of the bucket.")
    private String sse = "";

    @Option(
            names = "--s3-sse-kms-key-id",
            paramLabel = "KEY",
            description = "Encrypt new objects with this KMS key. It implies --s3-sse aws:kms.")
    private String kmsKeyId = "";

    private S3Service inherited = S3Service.DEFAULT;

    BackupDirectory openForWriting(ClusterRetrier retrier) {
        if (named() instanceof StoreLocation.Directory
                && !service().options().encryption().isEmpty()) {
            throw new BackupException(
                    "a directory has no server-side encryption: remove --s3-sse and"
                            + " --s3-sse-kms-key-id, or back up to a bucket");
        }
        return bucket().map(
                        each ->
                                open(
                                        each.create(),
                                        store ->
                                                BucketBackupStorage.openForWriting(
                                                        store, each.url(), retrier, Clock.SYSTEM)))
                .orElseGet(() -> BackupDirectory.openForWriting(directory().orElseThrow()));
    }

    BackupDirectory openForReading(ClusterRetrier retrier) {
        return bucket().map(
                        each ->
                                open(
                                        each.open(),
                                        store ->
                                                BucketBackupStorage.openForReading(
                                                        store, each.url(), retrier)))
                .orElseGet(() -> BackupDirectory.openForReading(directory().orElseThrow()));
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

    /// Returns the location, or empty if it has the layout of a backup directory.
    ///
    /// The two layouts have different locks. An existing backup therefore keeps its layout, whether
    /// it is named by a path or by a `file:` URL.
    Optional<StoreLocation> bucket() {
        return directory().isPresent() ? Optional.empty() : Optional.of(named());
    }

    private Optional<Path> directory() {
        if (!(named() instanceof StoreLocation.Directory(var root))
                || Files.isDirectory(root.resolve(BucketBackupLock.DIRECTORY))) {
            return Optional.empty();
        }
        if (!isUrl()) {
            return Optional.of(Path.of(location));
        }
        return Files.exists(root.resolve(BackupStorage.LOCK))
                ? Optional.of(root)
                : Optional.empty();
    }

    private boolean isUrl() {
        return URL.matcher(location).matches();
    }

    private StoreLocation named() {
        return isUrl() ? parse(location) : new StoreLocation.Directory(Path.of(location));
    }

    /// Uses a cluster's endpoint, region and addressing style by default, if the location is in its
    /// tiered storage.
    void inheritFrom(TieredSource cluster) {
        if ((named().url() + "/").startsWith(parse(cluster.url()).url() + "/")) {
            inherited = S3Service.of(cluster);
        }
    }

    S3Service service() {
        return new S3Service(endpoint, region, new S3Options(addressingStyle, sse, kmsKeyId))
                .orElse(inherited);
    }

    /// Returns a location with these options.
    StoreLocation parse(String url) {
        return service().locationOf(url);
    }
}
