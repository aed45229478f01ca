// SPDX-License-Identifier: Apache-2.0
/// The record types of the metadata log and the values that they contain.
///
/// Each log entry is a [MetadataBatch] of [MetadataRecord]s. All types are immutable, and their
/// constructors throw `IllegalArgumentException` for invalid values. The package does not depend on
/// the image, the controller or Ratis. It does not use the generated Protocol Buffers classes
/// either; the codecs are in `dev.weir.metadata.codec`.
@NullMarked
package dev.weir.metadata.record;

import org.jspecify.annotations.NullMarked;
