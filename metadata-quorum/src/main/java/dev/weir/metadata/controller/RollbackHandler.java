// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.controller;

import java.util.List;
import java.util.SortedSet;

/// The callbacks that the controller needs to detect that its metadata was restored from an older
/// copy, and to stop its node in that case (ADR 0045). Called on the controller's thread.
public interface RollbackHandler {

    /// Returns the node ids of the current voters.
    List<Integer> voterIds();

    /// Returns whether a controller has registered this node's process. The quorum has then been
    /// running since that controller checked the metadata.
    boolean isNodeRegistered();

    /// Stops the node, whose metadata lacks changes that these observers have applied. Called at
    /// most once.
    void onRolledBack(SortedSet<Integer> observerIds);
}
