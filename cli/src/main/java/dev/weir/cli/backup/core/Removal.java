// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.backup.core;

import java.util.Collections;
import java.util.Map;
import java.util.TreeMap;

/// Records that DeleteRecords or a shortened retention removed from a topic, and that the backup
/// keeps until the same time.
///
/// @param keptUntilMs in milliseconds since the Unix epoch
/// @param startOffsets the first removed offset, by partition number
/// @param uncopiedOffsets how many offsets after them were removed before any run had copied them
public record Removal(long keptUntilMs, Map<Integer, Long> startOffsets, long uncopiedOffsets) {

    public Removal {
        startOffsets = Collections.unmodifiableMap(new TreeMap<>(startOffsets));
    }

    /// Returns this removal together with a later one.
    public Removal plus(Map<Integer, Long> laterStartOffsets, long laterUncopiedOffsets) {
        var merged = new TreeMap<>(laterStartOffsets);
        merged.putAll(startOffsets);
        return new Removal(keptUntilMs, merged, uncopiedOffsets + laterUncopiedOffsets);
    }
}
