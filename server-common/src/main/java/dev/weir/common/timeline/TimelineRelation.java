// SPDX-License-Identifier: Apache-2.0
package dev.weir.common.timeline;

import dev.weir.common.StableConstants;

/// The result of comparing the current cluster metadata with a state of the metadata that was seen
/// earlier (a [TimelinePosition]). It tells whether the current metadata includes every change up
/// to that state. Changes can be missing if, for example, the metadata was restored from an older
/// copy.
@StableConstants
public enum TimelineRelation {
    /// The metadata contains every change up to the position.
    DESCENDS,

    /// The metadata has not reached the position's offset. It is either lagging or was rolled back.
    BEHIND,

    /// The metadata lacks changes up to the position and has continued without them. It was rolled
    /// back, or recovered from a voter that lacked them.
    DIVERGED,

    /// The cluster was formed again, or is another cluster.
    OTHER_FORMATION,

    /// The position is older than the retained timelines. This is evidence neither of descent nor
    /// of a mismatch.
    UNKNOWN;

    /// Returns the relation with this name, or [#UNKNOWN] if there is none.
    public static TimelineRelation parse(String name) {
        for (var relation : values()) {
            if (relation.name().equals(name)) {
                return relation;
            }
        }
        return UNKNOWN;
    }
}
