// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.quorum;

import dev.weir.metadata.HaltCallback;
import dev.weir.metadata.QuorumException;
import dev.weir.metadata.controller.RollbackHandler;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.nio.file.Path;
import java.util.List;
import java.util.SortedSet;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/// Halts the node when its controller finds that the metadata was restored from an older copy. It
/// first writes the [RollbackMarker], which keeps the node from starting again.
///
/// @param directory the metadata directory
record RollbackHalter(
        Path directory,
        Supplier<List<Integer>> voters,
        BooleanSupplier registration,
        HaltCallback halt)
        implements RollbackHandler {

    private static final Logger LOG = LoggerFactory.getLogger(RollbackHalter.class);

    @Override
    public List<Integer> voterIds() {
        return voters.get();
    }

    @Override
    public boolean isNodeRegistered() {
        return registration.getAsBoolean();
    }

    @Override
    public void onRolledBack(SortedSet<Integer> observerIds) {
        LOG.error("Node(s) {} have applied metadata that this voter lacks", observerIds);
        try {
            RollbackMarker.write(directory, observerIds);
        } catch (QuorumException e) {
            LOG.warn("Failed to record that the metadata was rolled back: {}", e.getMessage());
        }
        var reason = new QuorumException.RolledBack(directory.resolve(RollbackMarker.FILE));
        halt.halt(String.valueOf(reason.getMessage()), null);
    }
}
