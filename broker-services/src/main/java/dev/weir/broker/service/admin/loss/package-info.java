// SPDX-License-Identifier: Apache-2.0

/// Handles partitions that may have lost records: previews unclean elections, salvages damaged
/// replicas, and lists and acknowledges possible losses.
@NullMarked
package dev.weir.broker.service.admin.loss;

import org.jspecify.annotations.NullMarked;
