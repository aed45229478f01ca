// SPDX-License-Identifier: Apache-2.0
package dev.weir.remote.format;

import java.nio.ByteBuffer;
import java.util.List;

/// A data object that is ready for upload.
///
/// @param content the object's bytes, which share memory with the batches that were added
public record DataObject(DataEntry entry, List<ByteBuffer> content) {}
