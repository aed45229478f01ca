// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.schema.state;

/// Ensures that the registry assigns no id below `nextId`, and responds with that id.
public record NextIdIncrease(int nextId) implements RegistryChange<Integer> {

    @Override
    public Decision<Integer> decide(RegistryState state, IdBlock ids) {
        if (ids.nextId(state) < nextId) {
            return new NeedsIds<>(nextId - 1);
        }
        return new Accepted<>(ids.counterRecords(state), nextId, "raise the next id to " + nextId);
    }
}
