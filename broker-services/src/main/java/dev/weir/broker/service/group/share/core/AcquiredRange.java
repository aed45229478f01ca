// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.group.share.core;

/// Consecutive records that a session has locked.
///
/// @param lastOffset inclusive
/// @param deliveryCount 1 for the first delivery
public record AcquiredRange(long firstOffset, long lastOffset, int deliveryCount) {}
