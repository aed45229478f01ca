// SPDX-License-Identifier: Apache-2.0
/// Implements Avro schemas. `docs/reference/schema-registry.md#avro` describes the behaviour.
@NullMarked
package dev.weir.schema.avro;

import org.jspecify.annotations.NullMarked;
