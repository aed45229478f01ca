// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.schema;

import dev.weir.broker.foundation.security.RequestContext;
import dev.weir.broker.service.schema.state.RegistryChange;
import dev.weir.broker.service.schema.state.RegistryState;

import java.util.concurrent.CompletableFuture;

/// Reads and writes the registry's state for a [LocalSchemaService]. Thread-safe; never blocks.
interface SchemaStore {

    /// A committed state.
    ///
    /// @param isConfirmed whether other nodes have confirmed this node's metadata
    /// @param isComplete false if that metadata shows a replica that may have further records
    record View(RegistryState state, boolean isConfirmed, boolean isComplete) {

        /// Returns whether the state has every change that was committed before it was requested.
        /// Otherwise it can prove that something exists, but not that it is absent.
        boolean isCurrent() {
            return isConfirmed && isComplete;
        }
    }

    CompletableFuture<View> read(RequestContext caller);

    /// Applies a change to the latest state, and returns its response after the commit.
    <T> CompletableFuture<T> write(RequestContext caller, RegistryChange<T> change);

    /// The registry before its topic exists. A request runs against this store first, so that only
    /// a valid change creates the topic.
    ///
    /// @param isConfirmed whether other nodes have confirmed that there is no topic
    record Empty(boolean isConfirmed) implements SchemaStore {
        @Override
        public CompletableFuture<View> read(RequestContext caller) {
            return CompletableFuture.completedFuture(
                    new View(RegistryState.EMPTY, isConfirmed, true));
        }

        @Override
        public <T> CompletableFuture<T> write(RequestContext caller, RegistryChange<T> change) {
            return CompletableFuture.failedFuture(new TopicRequiredException());
        }
    }

    /// Reports that a request must be repeated after the topic has been created.
    final class TopicRequiredException extends RuntimeException {
        private static final long serialVersionUID = 1L;

        TopicRequiredException() {
            super("the registry's topic does not exist", null, false, false);
        }
    }
}
