// SPDX-License-Identifier: Apache-2.0

/// Converts the protobuf messages that both `Transact` and `Consume` streams pass to a session.
@NullMarked
package dev.weir.broker.service.transaction.session.wire;

import org.jspecify.annotations.NullMarked;
