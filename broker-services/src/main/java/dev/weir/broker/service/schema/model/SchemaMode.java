// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.schema.model;

/// The changes that a subject or the registry accepts.
public enum SchemaMode {
    READWRITE,
    READONLY,
    /// As the mode of the registry, makes all subjects read-only, whatever their own modes are.
    READONLY_OVERRIDE,
    /// Accepts only registrations with an explicit id.
    IMPORT
}
