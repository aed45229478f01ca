// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.group.model;

import java.util.OptionalLong;

/// The change of a group's position in one partition by an offset reset.
///
/// @param previousOffset empty if the group had no position
public record OffsetChange(String topic, int partition, OptionalLong previousOffset, long offset) {}
