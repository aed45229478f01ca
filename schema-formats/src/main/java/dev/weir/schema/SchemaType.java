// SPDX-License-Identifier: Apache-2.0
package dev.weir.schema;

import dev.weir.common.StableConstants;

/// The language of a schema. The names are the values of `schemaType` in Confluent's REST API.
@StableConstants
public enum SchemaType {
    AVRO,
    PROTOBUF,
    JSON
}
