// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.schema.model;

import java.util.UUID;

/// A schema with its identifiers. Several subjects can share it.
public record RegisteredSchema(int id, UUID guid, SchemaDefinition definition) {}
