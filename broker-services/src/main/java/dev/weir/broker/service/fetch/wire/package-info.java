// SPDX-License-Identifier: Apache-2.0

/// The protobuf form of fetches, reads and searches, and the calls that carry them to other nodes.
@NullMarked
package dev.weir.broker.service.fetch.wire;

import org.jspecify.annotations.NullMarked;
