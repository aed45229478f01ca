// SPDX-License-Identifier: Apache-2.0
package dev.weir.remote.format;

/// A range that a [Manifest] lists.
public sealed interface ManifestRange extends RemoteRange permits PageSummary, DataEntry {

    /// Returns the total size of the record batches, which is what `retention.bytes` counts.
    long sizeBytes();

    /// Returns the time from which `retention.ms` counts for the whole range.
    long retentionTimestampMs();
}
