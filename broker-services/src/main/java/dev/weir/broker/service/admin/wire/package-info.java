// SPDX-License-Identifier: Apache-2.0
/// The protobuf form of storage and salvage requests, and the calls that carry them to other nodes.
@NullMarked
package dev.weir.broker.service.admin.wire;

import org.jspecify.annotations.NullMarked;
