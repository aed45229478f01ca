// SPDX-License-Identifier: Apache-2.0
package dev.weir.client;

/// Controls whether [Admin] applies or only validates a configuration change, and whether the
/// change may delete stored records, as a shorter retention would.
public enum AlterMode {
    /// Validates the change and reports which records it would delete, without applying it.
    VALIDATE_ONLY,
    /// Applies the change unless it would delete stored records, in which case it is rejected with
    /// `DELETION_NOT_CONFIRMED`.
    KEEP_RECORDS,
    /// Applies the change even if it deletes stored records.
    ALLOW_DELETION
}
