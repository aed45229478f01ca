// SPDX-License-Identifier: Apache-2.0
/// Attaches restored remote logs to empty partitions.
@NullMarked
package dev.weir.broker.service.remote.attach;

import org.jspecify.annotations.NullMarked;
