// SPDX-License-Identifier: Apache-2.0
package dev.weir.remote.store;

import dev.weir.common.ExpectedFailure;

/// A failed request to an [ObjectStore]. The message names the operation, the object's URL and the
/// reason. It contains no credentials. There is no cause, because a server's response can quote
/// them.
public abstract sealed class ObjectStoreException extends RuntimeException
        implements ExpectedFailure {

    private final StoreOperation operation;

    private ObjectStoreException(StoreOperation operation, String url, String reason) {
        super("cannot " + operation.verb() + " " + url + ": " + reason);
        this.operation = operation;
    }

    public final StoreOperation operation() {
        return operation;
    }

    /// The store confirmed that the object does not exist. A missing bucket or root directory is
    /// [Unavailable] instead, because it says nothing about the object.
    public static final class NotFound extends ObjectStoreException {
        public NotFound(StoreOperation operation, String url) {
            super(operation, url, "the object does not exist");
        }
    }

    /// The object exists, but is shorter or longer than the reader requires.
    public static final class WrongSize extends ObjectStoreException {
        private WrongSize(String url, String reason) {
            super(StoreOperation.GET, url, reason);
        }

        static WrongSize shorterThan(String url, long minBytes) {
            return new WrongSize(
                    url, "the object is shorter than the expected " + minBytes + " bytes");
        }

        static WrongSize longerThan(String url, long maxBytes) {
            return new WrongSize(
                    url, "the object is longer than the limit of " + maxBytes + " bytes");
        }
    }

    /// The credentials are missing, invalid or expired, or lack a permission.
    public static final class AccessDenied extends ObjectStoreException {
        public AccessDenied(StoreOperation operation, String url, String reason) {
            super(operation, url, reason);
        }
    }

    /// Any other failure, such as a timeout, throttling or a missing bucket. A retry may succeed.
    public static final class Unavailable extends ObjectStoreException {
        private final boolean isStoreMissing;

        public Unavailable(StoreOperation operation, String url, String reason) {
            this(operation, url, reason, false);
        }

        Unavailable(StoreOperation operation, String url, String reason, boolean isStoreMissing) {
            super(operation, url, reason);
            this.isStoreMissing = isStoreMissing;
        }

        /// Returns whether the bucket or the root directory does not exist.
        public boolean isStoreMissing() {
            return isStoreMissing;
        }
    }
}
