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
    /// @param endpoint `http[s]://HOST[:PORT]` of an S3 server. If it is empty, the SDK uses
    ///   `AWS_ENDPOINT_URL` or Amazon S3.
    /// @param region the bucket's region. If it is empty, the SDK's default or `us-east-1` applies.
    /// @throws IllegalArgumentException if a value is invalid. The message does not quote the
    ///   value, which might contain a secret.
    static StoreLocation parse(String url, String endpoint, String region) {
        return StoreLocationParser.parse(url, endpoint, region);
    }

    /// Returns the normalized URL, without a trailing slash.
    String url();

    /// Returns the location of the objects whose keys start with `path + "/"`.
    StoreLocation resolve(String path);

    /// Opens the store, without a request to it. The first call for S3 loads the SDK, which can
    /// take seconds. The caller closes the store.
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
    record S3(String bucket, String prefix, Optional<URI> endpoint, Optional<String> region)
            implements StoreLocation {

        @Override
        public String url() {
            return "s3://" + bucket + (prefix.isEmpty() ? "" : "/" + prefix);
        }

        @Override
        public S3 resolve(String path) {
            StoreKeys.checkKey(path);
            return new S3(bucket, prefix.isEmpty() ? path : prefix + "/" + path, endpoint, region);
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
