// SPDX-License-Identifier: Apache-2.0
/// The codecs of the transaction coordinator, and its calls to other nodes.
@NullMarked
package dev.weir.broker.service.transaction.wire;

import org.jspecify.annotations.NullMarked;
