// SPDX-License-Identifier: Apache-2.0

/// The calls with which metadata reads query other nodes.
@NullMarked
package dev.weir.broker.service.catalog.wire;

import org.jspecify.annotations.NullMarked;
