// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.transaction.core;

import dev.weir.broker.service.transaction.core.TransactionalIdTable.Entry;

import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.NavigableMap;
import java.util.function.Consumer;
import java.util.function.Predicate;

/// Applies an action to the matching transactional ids in one partition of `__transaction_state`, a
/// limited number at a time.
///
/// Processing all ids at once would create records and messages that take several times the memory
/// of the ids themselves, and would delay the requests of other clients (KAFKA-13099). A scan
/// therefore pauses after [#MAX_IDS_PER_APPEND] ids, until their records have been passed to the
/// log.
///
/// Not thread-safe: used only on the coordinator thread.
final class IncrementalScan {
    static final int MAX_IDS_PER_APPEND = 500;

    private final NavigableMap<String, Entry> ids;
    private final Predicate<Entry> matches;
    private final Consumer<Entry> action;

    /// The last id that the current pass has handled; null if there is none.
    private @Nullable String lastId;

    /// Whether a pass must begin, after the current one if there is one.
    private boolean isRequested;

    private int remaining = MAX_IDS_PER_APPEND;

    /// @param action may change or remove only the id that it receives
    IncrementalScan(
            NavigableMap<String, Entry> ids, Predicate<Entry> matches, Consumer<Entry> action) {
        this.ids = ids;
        this.matches = matches;
        this.action = action;
    }

    /// Ensures that every id is visited from now on, and visits the first ones.
    void start() {
        isRequested = true;
        resume();
    }

    /// Returns whether [#resume] has ids left to visit.
    boolean isPending() {
        return isRequested || lastId != null;
    }

    void resume() {
        while (isPending() && remaining > 0) {
            var rest = (lastId == null ? ids : ids.tailMap(lastId, false)).values().iterator();
            isRequested = isRequested && lastId != null;
            var found = new ArrayList<Entry>();
            while (found.size() < remaining && rest.hasNext()) {
                var entry = rest.next();
                if (matches.test(entry)) {
                    found.add(entry);
                }
            }
            lastId = rest.hasNext() ? found.getLast().id() : null;
            remaining -= found.size();
            found.forEach(action);
        }
    }

    /// Called when the shard's records have been passed to the log.
    void onDrained() {
        remaining = MAX_IDS_PER_APPEND;
    }
}
