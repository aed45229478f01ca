// SPDX-License-Identifier: Apache-2.0

/// Connects `Consume` streams to the cluster through Weir's Java client.
@NullMarked
package dev.weir.broker.service.consume.wire;

import org.jspecify.annotations.NullMarked;
