// SPDX-License-Identifier: Apache-2.0
/// Serializes metadata records with protobuf. `MetadataBatchCodec` handles one entry of the
/// metadata log, `MetadataRecordCodec` one record, and `MetadataProtoConverter` the values inside
/// records.
@NullMarked
package dev.weir.metadata.codec;

import org.jspecify.annotations.NullMarked;
