// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.group.model;

import dev.weir.broker.group.core.CommittedOffset;
import dev.weir.broker.security.RequestedPartition;

/// An offset to commit for one partition.
public record OffsetToSet(RequestedPartition partition, CommittedOffset offset) {}
