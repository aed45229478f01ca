// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.group.share.core;

/// The fixed limits of share groups.
public final class ShareLimits {

    /// The most members of a group.
    public static final int MAX_MEMBERS = 1_000;

    /// The most records that one poll acquires or one scan reports.
    public static final int MAX_RECORDS = 10_000;

    /// The length to which the reason for a rejection is truncated, in characters.
    public static final int MAX_REASON_LENGTH = 256;

    /// The longest retry delay: 12 hours.
    public static final int MAX_DELAY_MS = 43_200_000;

    /// The longest time that one call waits for records.
    public static final int MAX_WAIT_MS = 30_000;

    private ShareLimits() {}
}
