// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.schema.model;

import dev.weir.common.StableConstants;

/// The changes that a subject or the registry accepts.
@StableConstants
public enum SchemaMode {
    READWRITE,
    READONLY,
    /// As the mode of the registry, makes all subjects read-only, whatever their own modes are.
    READONLY_OVERRIDE,
    /// Accepts only registrations with an explicit id.
    IMPORT
}
