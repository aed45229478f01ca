// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.schema.model;

import dev.weir.broker.foundation.limits.memory.MemoryBudget;
import dev.weir.broker.foundation.limits.memory.ParentMemoryBudget;

/// Creates the memory for work on schemas in tests.
public final class TestWorkMemory {
    private TestWorkMemory() {}

    public static SchemaWorkMemory.Limits limits(long parentBytes, long overdraftBytes) {
        var heap = new ParentMemoryBudget(parentBytes);
        return new SchemaWorkMemory.Limits(
                heap, new MemoryBudget(parentBytes, heap), overdraftBytes, 2);
    }

    /// Returns about the memory of an idle node with the default settings.
    public static SchemaWorkMemory ofHeap(long heapBytes) {
        return new SchemaWorkMemory(
                limits(heapBytes * 28 / 100, Math.min(33 << 20, heapBytes / 12)), _ -> {});
    }
}
