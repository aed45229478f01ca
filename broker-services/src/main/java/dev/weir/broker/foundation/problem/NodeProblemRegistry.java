// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.problem;

import dev.weir.broker.foundation.problem.core.HealthCode;
import dev.weir.broker.foundation.problem.core.NodeProblem;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Supplier;
import java.util.stream.Stream;

/// Collects the problems that this node's components have detected and that need an operator. The
/// node includes them in its status report, from which they appear in `weir cluster health`.
///
/// A component either raises and clears a problem when its state changes, or adds a source that is
/// polled. At most one raised problem per code is kept, which bounds the registry. Nothing is
/// persisted. Thread-safe; never blocks.
public final class NodeProblemRegistry {

    private final Map<HealthCode, NodeProblem> raised = new ConcurrentSkipListMap<>();
    private final List<Supplier<Optional<NodeProblem>>> sources = new CopyOnWriteArrayList<>();

    /// Reports a problem until it is cleared. Replaces an earlier problem with the same code.
    public void raise(NodeProblem problem) {
        raised.put(problem.code(), problem);
    }

    /// Withdraws the raised problem with this code, if there is one.
    public void clear(HealthCode code) {
        raised.remove(code);
    }

    /// Adds a source that is polled for each report, for as long as the node runs.
    ///
    /// @param source returns the current problem, if any; called on any thread and must not block
    public void addSource(Supplier<Optional<NodeProblem>> source) {
        sources.add(source);
    }

    /// Returns the raised problems in the order of their codes, followed by those of the sources.
    public List<NodeProblem> current() {
        return Stream.concat(
                        raised.values().stream(),
                        sources.stream().flatMap(source -> source.get().stream()))
                .toList();
    }
}
