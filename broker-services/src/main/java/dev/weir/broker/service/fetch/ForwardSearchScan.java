// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.fetch;

import dev.weir.broker.service.fetch.model.RecordCopies.Preview;

/// Searches from the oldest record to the newest. It has a single window, which ends at the record
/// at which the call reaches one of its limits.
final class ForwardSearchScan extends SearchScan {

    ForwardSearchScan(
            SearchPage page, DecodingSelector selection, long fromOffset, long beforeOffset) {
        super(page, selection, fromOffset, beforeOffset);
    }

    @Override
    boolean advance() {
        if (!isWindowOver()) {
            return true;
        }
        page.addScanned(windowTimestampsMs, selector.counts());
        fromOffset = position;
        return false;
    }

    @Override
    boolean isWindowAtLimit() {
        return page.isComplete() || selector.isExhausted();
    }

    @Override
    void onMatch(Preview match) {
        page.addMatch(match);
    }
}
