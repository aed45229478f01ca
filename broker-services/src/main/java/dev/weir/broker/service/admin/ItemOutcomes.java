// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.admin;

import dev.weir.broker.foundation.error.ApiError;
import dev.weir.broker.foundation.error.ApiException;

import java.util.List;
import java.util.Optional;

/// The result of a request whose items succeed or fail separately.
///
/// @param errors the error of each item, in request order; empty for an item that is now in effect
/// @param metadataOffset a metadata offset that includes the changes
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
