// SPDX-License-Identifier: Apache-2.0
package dev.weir.remote.store;

import java.util.List;
import java.util.Optional;

/// One response of [ObjectStore#list].
///
/// @param objects at most [ObjectStore#MAX_LISTED_OBJECTS]; can be empty although more follow
/// @param continuation the token for the next call, or empty if the listing is complete
public record ObjectListing(List<StoredObject> objects, Optional<String> continuation) {

    public ObjectListing {
        objects = List.copyOf(objects);
    }
}
