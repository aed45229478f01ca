// SPDX-License-Identifier: Apache-2.0
package dev.weir.client;

/// Whether [Admin#salvagePartition] only previews a salvage or carries it out. A salvage recovers a
/// partition that is offline because its replicas have lost files.
public enum SalvageMode {
    /// Reports the expected result without changing anything.
    PREVIEW,
    /// Salvages the partition if all of its replicas are available.
    EXECUTE,
    /// Salvages the partition even if replicas are unavailable. Records that only those replicas
    /// have are lost.
    EXECUTE_IGNORING_UNAVAILABLE
}
