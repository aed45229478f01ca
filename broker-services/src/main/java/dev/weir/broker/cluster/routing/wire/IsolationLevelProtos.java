// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.cluster.routing.wire;

import dev.weir.broker.foundation.error.ApiError;
import dev.weir.broker.foundation.error.ApiException;
import dev.weir.replica.core.fetch.IsolationLevel;

/// Converts an [IsolationLevel] to and from its protobuf form.
public final class IsolationLevelProtos {

    private IsolationLevelProtos() {}

    /// Converts the field `isolation_level`, whose default is `READ_COMMITTED`.
    ///
    /// @throws ApiException `INVALID_REQUEST` for an unknown value
    public static IsolationLevel fromProto(int number) {
        return switch (dev.weir.api.v1.IsolationLevel.forNumber(number)) {
            case ISOLATION_LEVEL_UNSPECIFIED, ISOLATION_LEVEL_READ_COMMITTED ->
                    IsolationLevel.READ_COMMITTED;
            case ISOLATION_LEVEL_READ_UNCOMMITTED -> IsolationLevel.READ_UNCOMMITTED;
            case null, default ->
                    throw new ApiException(
                            ApiError.badField(
                                    "isolation_level",
                                    "must be READ_COMMITTED or READ_UNCOMMITTED, not " + number));
        };
    }

    public static dev.weir.api.v1.IsolationLevel toProto(IsolationLevel level) {
        return switch (level) {
            case READ_COMMITTED -> dev.weir.api.v1.IsolationLevel.ISOLATION_LEVEL_READ_COMMITTED;
            case READ_UNCOMMITTED ->
                    dev.weir.api.v1.IsolationLevel.ISOLATION_LEVEL_READ_UNCOMMITTED;
        };
    }
}
