// SPDX-License-Identifier: Apache-2.0

/// Connects share groups to their clients and to the logs that they read.
@NullMarked
package dev.weir.broker.service.share;

import org.jspecify.annotations.NullMarked;
