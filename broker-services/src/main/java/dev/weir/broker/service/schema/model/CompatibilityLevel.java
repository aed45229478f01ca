// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.schema.model;

import dev.weir.common.StableConstants;

/// The rule that a new version of a subject must satisfy. A transitive level compares the schema
/// with all versions that are not deleted, and the other levels only with the latest.
@StableConstants
public enum CompatibilityLevel {
    NONE,
    /// The new schema can read the data of the old one.
    BACKWARD,
    BACKWARD_TRANSITIVE,
    /// The old schema can read the data of the new one.
    FORWARD,
    FORWARD_TRANSITIVE,
    /// Both backward and forward.
    FULL,
    FULL_TRANSITIVE
}
