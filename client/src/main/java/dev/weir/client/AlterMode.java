// SPDX-License-Identifier: Apache-2.0
package dev.weir.client;

/// Whether a configuration change is made, and whether it may delete stored records.
public enum AlterMode {
    /// Validates the change and returns its deletion plan. Changes nothing.
    VALIDATE_ONLY,
    /// Makes the change unless it would delete stored records; then it is refused with
    /// `DELETION_NOT_CONFIRMED`.
    KEEP_RECORDS,
    /// Makes the change even if it deletes stored records.
    ALLOW_DELETION
}
