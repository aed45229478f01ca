// SPDX-License-Identifier: Apache-2.0

/// The codecs of share groups, and their calls to other nodes.
@NullMarked
package dev.weir.broker.service.share.wire;

import org.jspecify.annotations.NullMarked;
