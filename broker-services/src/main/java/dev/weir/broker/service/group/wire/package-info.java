// SPDX-License-Identifier: Apache-2.0

/// The protobuf encodings of the group services, and their calls to other nodes.
@NullMarked
package dev.weir.broker.service.group.wire;

import org.jspecify.annotations.NullMarked;
