// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.watch;

import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.image.ImageDelta;

/// Receives every change to the cluster metadata on this node.
///
/// Calls are made one at a time, in offset order. The first runs on the subscribing thread and the
/// rest on the metadata apply thread, so an implementation must only enqueue work. An exception on
/// the apply thread halts the node.
public interface ImageListener {

    /// Called with a complete image: once on subscription, and again whenever a snapshot replaces
    /// the state. Its offset is at least that of the previous image.
    void onSnapshot(ClusterImage image);

    /// Called after a batch has been applied.
    ///
    /// @param image the image after the batch
    /// @param delta the changes that the batch made
    void onDelta(ClusterImage image, ImageDelta delta);
}
