// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.record;

import java.util.UUID;

/// A metadata record about objects of tiered storage.
public sealed interface RemoteLogRecord extends MetadataRecord
        permits RemoteLogChanged, RemoteLogTombstone, RemoteLogTombstoneRemoved {

    /// Returns the id of the topic to which the objects belong, which may have been deleted.
    UUID topicId();
}
