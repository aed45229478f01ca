// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.group.model;

import dev.weir.broker.foundation.security.RequestedPartition;
import dev.weir.broker.service.group.core.CommittedOffset;

/// An offset to commit for one partition.
public record OffsetToSet(RequestedPartition partition, CommittedOffset offset) {}
