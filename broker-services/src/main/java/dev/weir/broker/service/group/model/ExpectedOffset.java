// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.group.model;

import dev.weir.broker.foundation.security.RequestedPartition;

import java.util.OptionalLong;

/// The committed offset that the sender of an offset reset has seen in one partition.
///
/// @param offset empty if there was none
public record ExpectedOffset(RequestedPartition partition, OptionalLong offset) {}
