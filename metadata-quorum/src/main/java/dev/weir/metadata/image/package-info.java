// SPDX-License-Identifier: Apache-2.0
/// The in-memory cluster metadata (topics, brokers and configuration) that results from replaying
/// the metadata log.
///
/// Applying a batch to an immutable [ClusterImage] yields a new image and an [ImageDelta] that
/// lists the changes. [ImageSnapshotCodec] serializes images. An image can be read from any thread
/// for any length of time. All maps are sorted, so iteration order is the same on every node. The
/// package depends on the metadata records, but not on the controller or Ratis.
@NullMarked
package dev.weir.metadata.image;

import org.jspecify.annotations.NullMarked;
