// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.security;

import dev.weir.broker.foundation.error.ApiError;
import dev.weir.broker.foundation.security.Authorizer.Resource;
import dev.weir.common.StableConstants;

import java.util.Arrays;
import java.util.Locale;
import java.util.Optional;

/// The type of the resource that caused an `ACL_DENIED` error. The error's metadata names it in
/// lower case, under the key `denied_resource`.
@StableConstants
public enum DeniedResource {
    CLUSTER,
    TOPIC,
    GROUP,
    TRANSACTIONAL_ID,
    USER;

    private static final String KEY = "denied_resource";

    /// Returns the type that an error names, if any.
    public static Optional<DeniedResource> of(ApiError error) {
        var label = error.metadata().get(KEY);
        return Arrays.stream(values()).filter(each -> each.label().equals(label)).findFirst();
    }

    static DeniedResource of(Resource resource) {
        return switch (resource) {
            case Resource.Cluster _ -> CLUSTER;
            case Resource.Topic _ -> TOPIC;
            case Resource.Group _ -> GROUP;
            case Resource.TransactionalId _ -> TRANSACTIONAL_ID;
            case Resource.User _ -> USER;
        };
    }

    ApiError addTo(ApiError error) {
        return error.with(KEY, label());
    }

    private String label() {
        return name().toLowerCase(Locale.ROOT);
    }
}
