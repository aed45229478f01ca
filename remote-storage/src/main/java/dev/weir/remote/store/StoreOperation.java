// SPDX-License-Identifier: Apache-2.0
package dev.weir.remote.store;

/// A kind of request to an [ObjectStore].
public enum StoreOperation {
    PUT("write", "s3:PutObject"),
    GET("read", "s3:GetObject"),
    LIST("list", "s3:ListBucket"),
    DELETE("delete", "s3:DeleteObject"),
    COPY("copy to", "s3:PutObject, and s3:GetObject on the source");

    private final String verb;
    private final String permission;

    StoreOperation(String verb, String permission) {
        this.verb = verb;
        this.permission = permission;
    }

    String verb() {
        return verb;
    }

    /// Returns the IAM action that the operation needs.
    String permission() {
        return permission;
    }
}
