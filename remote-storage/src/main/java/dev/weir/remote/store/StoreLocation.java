// SPDX-License-Identifier: Apache-2.0
package dev.weir.remote.store;

import java.net.URI;
import java.nio.file.Path;
import java.util.Optional;

/// The address of an [ObjectStore]. It contains no credentials. Parsing does no I/O and loads no
/// class of the AWS SDK.
public sealed interface StoreLocation {

    /// Parses the settings of a location.
    ///
    /// @param url `s3://BUCKET[/PREFIX]` or `file:///DIRECTORY`
    /// @param endpoint `http[s]://HOST[:PORT]` of an S3 server. If it is empty, that of the AWS
    ///   configuration or Amazon S3 applies.
    /// @param region the bucket's region. If it is empty, that of the AWS configuration or of the
    ///   EC2 instance applies, or else `us-east-1`.
    /// @param options ignored for a directory
    /// @throws IllegalArgumentException if a value is invalid. The message does not quote the
    ///   value, which might contain a secret.
    static StoreLocation parse(String url, String endpoint, String region, S3Options options) {
        return StoreLocationParser.parse(url, endpoint, region, options);
    }

    /// Returns the normalized URL, without a trailing slash.
    String url();

    /// Returns the location of the objects whose keys start with `path + "/"`.
    StoreLocation resolve(String path);

    /// Opens the store, without a request to it. For S3, this can take seconds to load the SDK and
    /// to ask for the region of the EC2 instance. The caller closes the store.
    ///
    /// @throws ObjectStoreException if the SDK's configuration is invalid
    ObjectStore open();

    /// Like [#open], but creates a missing directory. It never creates a bucket.
    default ObjectStore create() {
        return open();
    }

    /// A prefix in a bucket.
    ///
    /// @param prefix without a leading or trailing slash; empty for the whole bucket
    record S3(
            String bucket,
            String prefix,
            Optional<URI> endpoint,
            Optional<String> region,
            S3Options options)
            implements StoreLocation {

        @Override
        public String url() {
            return "s3://" + bucket + (prefix.isEmpty() ? "" : "/" + prefix);
        }

        @Override
        public S3 resolve(String path) {
            StoreKeys.checkKey(path);
            return withPrefix(prefix.isEmpty() ? path : prefix + "/" + path);
        }

        /// Returns another prefix in the same bucket.
        public S3 withPrefix(String other) {
            return new S3(bucket, other, endpoint, region, options);
        }

        @Override
        public ObjectStore open() {
            return S3ObjectStore.open(this);
        }
    }

    /// A directory. In a cluster, all nodes must see the same files in it.
    record Directory(Path root) implements StoreLocation {

        public Directory {
            root = root.toAbsolutePath().normalize();
        }

        @Override
        public String url() {
            var url = root.toUri().toString();
            return url.endsWith("/") && root.getNameCount() > 0
                    ? url.substring(0, url.length() - 1)
                    : url;
        }

        @Override
        public Directory resolve(String path) {
            return new Directory(root.resolve(StoreKeys.checkKey(path)));
        }

        @Override
        public ObjectStore open() {
            return new DirectoryObjectStore(root);
        }

        @Override
        public ObjectStore create() {
            var store = new DirectoryObjectStore(root);
            store.createRoot();
            return store;
        }
    }
}
