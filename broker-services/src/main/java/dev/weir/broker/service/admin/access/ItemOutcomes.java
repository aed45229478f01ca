// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.admin.access;

import dev.weir.broker.foundation.error.ApiError;
import dev.weir.broker.foundation.error.ApiException;

import java.util.List;
import java.util.Optional;

/// The result of an admin request that contains several changes (items), each of which succeeds or
/// fails separately.
///
/// @param errors the error of each item, in request order; empty for an item that succeeded
/// @param metadataOffset an offset in the metadata log at which all successful items are in effect
public record ItemOutcomes(List<Optional<ApiError>> errors, long metadataOffset) {
    /// Returns the metadata offset.
    ///
    /// @throws ApiException with the first error, if an item failed
    public long requireSuccess() {
        var error = errors.stream().flatMap(Optional::stream).findFirst();
        if (error.isPresent()) {
            throw new ApiException(error.get());
        }
        return metadataOffset;
    }
}
